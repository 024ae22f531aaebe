using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using ActorEtcd.Store;

namespace ActorEtcd.Host.Server.Observability.Instruments;

/// <summary>Measures the fsync latency of a segment storage.</summary>
internal sealed class MeasuredSegmentStorage(ISegmentStorage inner, CommitMetrics commits) : ISegmentStorage
{
    bool ISegmentStorage.HasUnverified => inner.HasUnverified;

    long ISegmentStorage.NewestId => inner.NewestId;

    void ISegmentStorage.SkipIdsOf(StoreManifest manifest) => inner.SkipIdsOf(manifest);

    public StoreManifest Flush(StoreManifest manifest)
    {
        var start = Stopwatch.GetTimestamp();
        var flushed = inner.Flush(manifest);
        commits.SegmentsFlushed(Stopwatch.GetElapsedTime(start));
        return flushed;
    }

    public Segment Create(int capacity) => inner.Create(capacity);

    public Segment Open(SegmentInfo info, int capacity) => inner.Open(info, capacity);

    public bool TryGet(long id, [NotNullWhen(true)] out Segment? segment) => inner.TryGet(id, out segment);

    public bool TryFindSame(SegmentInfo info, [NotNullWhen(true)] out SegmentInfo? own) => inner.TryFindSame(info, out own);

    bool ISegmentStorage.TryReserve(SegmentInfo info, [NotNullWhen(true)] out SegmentInfo? own) =>
        inner.TryReserve(info, out own);

    void ISegmentStorage.Release(long id) => inner.Release(id);

    ReadOnlyMemory<byte> ISegmentStorage.FindPrefix(SegmentInfo remote) => inner.FindPrefix(remote);

    long? ISegmentStorage.FreeBytes(long wanted) => inner.FreeBytes(wanted);

    bool ISegmentStorage.TrySpill(IEnumerable<Segment> segments) => inner.TrySpill(segments);

    public void Drop(Segment segment) => inner.Drop(segment);

    void ISegmentStorage.DropUnopened(long id) => inner.DropUnopened(id);

    public void Discard(Segment segment) => inner.Discard(segment);

    public void Retain(StoreManifest manifest) => inner.Retain(manifest);

    public void DeleteOrphans(StoreManifest manifest) => inner.DeleteOrphans(manifest);

    public SegmentInfo? VerifyNext(long after) => inner.VerifyNext(after);

    public byte[]? ReadDamaged(SegmentInfo info) => inner.ReadDamaged(info);

    public void Mend(SegmentInfo info, ReadOnlyMemory<byte> content) => inner.Mend(info, content);

    public ISegmentReceiver Receive(SegmentInfo remote) => inner.Receive(remote);
}
