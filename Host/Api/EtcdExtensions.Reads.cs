using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorEtcd.Host.Api.Json;
using ActorEtcd.Messages;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

// Reads with their revision, scans and caches.
public static partial class EtcdExtensions
{
    internal const int DefaultPageSize = 500;

    /// <summary>Reads a key or a range like <see cref="Etcd.RangeAsync"/>, and the store's revision with it.</summary>
    /// <param name="limit">The maximum number of entries; 0 for no limit.</param>
    /// <inheritdoc cref="Etcd.GetAsync" path="/exception"/>
    public static async Task<EtcdPage> ReadAsync(
        this IEtcd etcd, EtcdRange range, long limit = 0, CancellationToken cancellationToken = default)
    {
        var read = await etcd.Transaction()
            .Then(new RangeRequest { Key = range.Start, RangeEnd = range.End, Limit = limit })
            .CommitAsync(cancellationToken).ConfigureAwait(false);
        return new EtcdPage(read.Revision, [.. read.Entries]);
    }

    /// <summary>Streams a range in key order. It is read in pages, all at the revision of the first.</summary>
    /// <inheritdoc cref="ScanPagesAsync" path="/exception"/>
    public static IAsyncEnumerable<EtcdEntry> ScanAsync(
        this IEtcd etcd, EtcdRange range, CancellationToken cancellationToken = default)
        => etcd.ScanPagesAsync(range, cancellationToken: cancellationToken).SelectMany(static page => page.Entries);

    /// <summary>Streams a range in pages of one revision. An empty range has one page, without entries.</summary>
    /// <param name="pageSize">The maximum number of entries in a page.</param>
    /// <param name="revision">The revision to read at; 0 for the latest when the enumeration begins.</param>
    /// <exception cref="EtcdException">
    /// Thrown during enumeration. <see cref="EtcdError.Compacted"/>: the revision is gone; start over without one.
    /// Otherwise as for <see cref="Etcd.RangeAsync"/>.
    /// </exception>
    public static IAsyncEnumerable<EtcdPage> ScanPagesAsync(
        this IEtcd etcd,
        EtcdRange range,
        int pageSize = DefaultPageSize,
        long revision = 0,
        CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(pageSize);
        ArgumentOutOfRangeException.ThrowIfNegative(revision);
        return PagesAsync(cancellationToken);

        async IAsyncEnumerable<EtcdPage> PagesAsync([EnumeratorCancellation] CancellationToken stop)
        {
            var page = revision == 0
                ? await etcd.ReadAsync(range, pageSize, stop).ConfigureAwait(false)
                : new(revision, await etcd.RangeAsync(range, pageSize, revision, stop).ConfigureAwait(false));
            do
            {
                yield return page;
                if (page.Entries.Length < pageSize || range.End.IsEmpty)
                {
                    yield break;
                }

                var rest = EtcdRange.Between((byte[])[.. page.Entries[^1].Key.Span, 0], range.End);
                page = page with
                {
                    Entries = await etcd.RangeAsync(rest, pageSize, page.Revision, stop).ConfigureAwait(false),
                };
            }
            while (!page.Entries.IsEmpty);
        }
    }

    /// <summary>Reads the JSON values of a prefix, and keeps that copy up to date until it is disposed.</summary>
    /// <param name="cancellationToken">Cancels the wait for the first listing, which lasts through an outage.</param>
    /// <inheritdoc cref="Etcd.ListAndWatchAsync" path="/exception"/>
    public static Task<EtcdCache<T>> CacheAsync<T>(
        this IEtcd etcd,
        Bytes prefix,
        JsonSerializerOptions? options = null,
        CancellationToken cancellationToken = default)
        => EtcdCache<T>.StartAsync(
            etcd, EtcdRange.Prefix(prefix), JsonDefaults.TypeOf<T>(options ?? JsonDefaults.Lenient), cancellationToken);
}
