using System.Collections.Immutable;
using ActorEtcd.Client;
using ActorEtcd.Concurrency;
using ActorEtcd.Host.Api.Backends;

namespace ActorEtcd.Host.Api;

/// <summary>Reads a range in pages, all at one revision. It starts over if that revision is compacted meanwhile.</summary>
/// <param name="terminated">Cancelled when the store has stopped permanently. Until then an unavailable store is retried.</param>
internal sealed class PagedListing(IEtcd etcd, EtcdRange range, CancellationToken terminated)
{
    /// <summary>The number of keys in one response.</summary>
    public int PageSize { get; init; } = EtcdExtensions.DefaultPageSize;

    public async Task<EtcdUpdate> ReadAsync(CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, terminated);
        while (!terminated.IsCancellationRequested)
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                return await ReadPagesAsync(stop.Token).ConfigureAwait(false);
            }
            catch (Exception failure) when (terminated.IsCancellationRequested || BackendStore.IsTransient(failure) || failure is EtcdException { Error: EtcdError.Compacted })
            {
                await Task.Delay(Delays.Retry, stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        throw new EtcdException(EtcdError.Stopped);
    }

    private async Task<EtcdUpdate> ReadPagesAsync(CancellationToken cancellationToken)
    {
        var events = ImmutableArray.CreateBuilder<EtcdEvent>();
        var revision = 0L;
        await foreach (var page in etcd.ScanPagesAsync(range, PageSize, 0, cancellationToken).ConfigureAwait(false))
        {
            revision = page.Revision;
            events.AddRange(page.Entries.Select(static entry => new EtcdEvent(IsDelete: false, entry)));
        }

        return new EtcdUpdate(revision, IsListing: true, events.DrainToImmutable());
    }
}
