using System.Collections.Immutable;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Store;
using Google.Protobuf;
using LiveKey = ActorEtcd.Host.Protos.Mvccpb.KeyValue;

namespace ActorEtcd.Host.Tools.Restore.Undo;

/// <summary>
/// Compares a prefix of a restored store with that of a running cluster, and shows one line for each key that differs. A key that has
/// or had a lease is left alone: it stands for a lock, a session or a registration, and only its owner may write it.
/// </summary>
/// <param name="keepsNew">Whether keys that did not exist then are kept.</param>
/// <param name="show">Receives the lines. Every byte that is not printable is escaped.</param>
internal sealed class PrefixDifference(ByteString prefix, bool keepsNew, Action<string> show)
{
    private const int PageKeys = 256;
    private const int ExcerptBytes = 48;
    private const int ContextBytes = 12;

    public List<KeyChange> Changes { get; } = [];

    /// <summary>The keys that differ and have or had a lease.</summary>
    public int Leased { get; private set; }

    /// <summary>The new keys that are kept.</summary>
    public int Kept { get; private set; }

    /// <summary>The cluster's revision when the last keys were read.</summary>
    public long Revision { get; private set; }

    /// <summary>The line for a key whose value would change. Long values are shown from where they differ.</summary>
    public static string ChangeLine(ReadOnlySpan<byte> key, ReadOnlySpan<byte> old, ReadOnlySpan<byte> value)
    {
        var isShort = Math.Max(old.Length, value.Length) <= ExcerptBytes;
        var from = isShort ? 0 : Math.Max(0, old.CommonPrefixLength(value) - ContextBytes);
        return $"~ {GoText.Quote(key)} {Excerpt(old, from)} -> {Excerpt(value, from)}";
    }

    // The pages need not share a revision, which compaction could take away: each write is guarded by its own key's.
    public async Task CompareAsync(StoreView restored, RangeReader read, CancellationToken cancellation)
    {
        var request = new RangeRequest { Key = prefix, RangeEnd = KeyRange.PrefixEnd(prefix), Limit = PageKeys };
        var past = restored.Range(new Messages.RangeRequest { Key = prefix.ToByteArray(), RangeEnd = request.RangeEnd.ToByteArray() }).Kvs;
        var next = 0;
        RangeResponse page;
        do
        {
            cancellation.ThrowIfCancellationRequested();
            page = await read(request);
            Revision = page.Header.Revision;
            foreach (var live in page.Kvs)
            {
                next = Merge(past, next, live);
            }

            request.Key = page.More ? ByteString.CopyFrom([.. page.Kvs[^1].Key.Span, 0]) : request.Key;
        }
        while (page.More);

        for (; next < past.Length; next++)
        {
            Deleted(past[next]);
        }
    }

    private int Merge(ImmutableArray<ReadOnlyMemory<byte>> past, int next, LiveKey live)
    {
        for (; next < past.Length; next++)
        {
            var order = KeyValue.ParseKey(past[next].Span).SequenceCompareTo(live.Key.Span);
            if (order == 0)
            {
                Both(past[next], live);
                return next + 1;
            }

            if (order > 0)
            {
                break;
            }

            Deleted(past[next]);
        }

        Created(live);
        return next;
    }

    private void Deleted(ReadOnlyMemory<byte> record)
    {
        var was = KeyValue.Parse(record.Span);
        if (!was.Lease.IsNone)
        {
            SkipLeased(was.Key, "it had a lease");
            return;
        }

        show($"+ {GoText.Quote(was.Key)} {Excerpt(was.Value)}");
        Changes.Add(new KeyChange(ByteString.CopyFrom(was.Key), ValueOf(record), ModRevision: 0));
    }

    private void Both(ReadOnlyMemory<byte> record, LiveKey live)
    {
        var was = KeyValue.Parse(record.Span);
        if (was.Value.SequenceEqual(live.Value.Span) && was.Lease.Value == live.Lease)
        {
            return;
        }

        if (live.Lease != 0 || !was.Lease.IsNone)
        {
            SkipLeased(was.Key, live.Lease != 0 ? "it has a lease" : "it had a lease");
            return;
        }

        show(ChangeLine(was.Key, live.Value.Span, was.Value));
        Changes.Add(new KeyChange(live.Key, ValueOf(record), live.ModRevision, live.Value.Length));
    }

    private void Created(LiveKey live)
    {
        if (live.Lease != 0)
        {
            SkipLeased(live.Key.Span, "it has a lease");
        }
        else if (keepsNew)
        {
            Kept++;
        }
        else
        {
            show($"- {GoText.Quote(live.Key.Span)} {Excerpt(live.Value.Span)}");
            Changes.Add(new KeyChange(live.Key, Value: null, live.ModRevision, live.Value.Length));
        }
    }

    private void SkipLeased(ReadOnlySpan<byte> key, string reason)
    {
        show($"! {GoText.Quote(key)} is left alone: {reason}");
        Leased++;
    }

    // A slice of the mapped segment, so that the values of a large prefix need not fit in memory.
    private static ReadOnlyMemory<byte> ValueOf(ReadOnlyMemory<byte> record)
    {
        var bytes = record.Span;
        var value = KeyValue.Parse(bytes).Value;
        return bytes.Overlaps(value, out var offset) ? record.Slice(offset, value.Length) : ReadOnlyMemory<byte>.Empty;
    }

    private static string Excerpt(ReadOnlySpan<byte> value, int from = 0)
    {
        var shown = value[from..Math.Min(value.Length, from + ExcerptBytes)];
        return shown.Length == value.Length
            ? GoText.Quote(shown)
            : $"{(from > 0 ? "..." : "")}{GoText.Quote(shown)}{(from + shown.Length < value.Length ? "..." : "")} ({value.Length} bytes)";
    }
}
