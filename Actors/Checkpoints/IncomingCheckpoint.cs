using ActorEtcd.Store;

namespace ActorEtcd.Checkpoints;

/// <summary>
/// Owns every segment that a fetched checkpoint needs until the store takes them over: the local ones that it reuses,
/// the received ones, and an unfinished one. They outlast a failed fetch, so that the next one continues with them. It
/// never holds the segments of more than one checkpoint.
/// </summary>
internal sealed class IncomingCheckpoint(ISegmentStorage storage)
{
    private StoreManifest _wanted = StoreManifest.Empty;

    /// <summary>The local segments, by the source's ids.</summary>
    private Dictionary<long, SegmentInfo> _held = [];
    private Queue<IncomingSegment> _lacking = [];

    /// <summary>In the order in which they are fetched.</summary>
    public IReadOnlyCollection<IncomingSegment> Lacking => _lacking;

    public IncomingSegment? Next => _lacking.TryPeek(out var next) ? next : null;

    /// <summary>The manifest with local segment ids. Nothing may be lacking.</summary>
    public StoreManifest Local => _wanted with
    {
        Segments = [.. _wanted.Segments.Select(LocalOf)],
        StateSegments = [.. _wanted.StateSegments.Select(LocalOf)],
    };

    /// <summary>Reserves what this disk has of the checkpoint, and releases what only the last one needed.</summary>
    public void Plan(StoreManifest wanted)
    {
        var (wereHeld, unfinished) = (_held.Values, _lacking.Where(static segment => segment.HasFile).ToList());
        (_wanted, _held, _lacking) = (wanted, [], []);
        foreach (var info in wanted.AllSegments)
        {
            if (storage.TryReserve(info, out var own))
            {
                _held[info.Id] = own;
                continue;
            }

            var segment = unfinished.Find(begun => begun.Info.HasSameContent(info)) ?? new(storage, info);
            unfinished.Remove(segment);
            segment.Info = info;
            _lacking.Enqueue(segment);
        }

        unfinished.ForEach(static segment => segment.Abandon());
        foreach (var id in wereHeld.Select(IdOf).Except(_held.Values.Select(IdOf)))
        {
            storage.Release(id);
        }
    }

    /// <summary>Completes <see cref="Next"/>. False if it must be fetched again from its beginning.</summary>
    public bool TryCompleteNext()
    {
        if (_lacking.Peek().Complete() is not { } own)
        {
            return false;
        }

        _held[_lacking.Dequeue().Info.Id] = own;
        return true;
    }

    /// <summary>Deletes the received segments that the store has not taken over.</summary>
    public void Release() => Plan(StoreManifest.Empty);

    private static long IdOf(SegmentInfo info) => info.Id;

    // A file that is sealed here must not grow again, even if the source still appends to its own.
    private SegmentInfo LocalOf(SegmentInfo info) =>
        info with { Id = _held[info.Id].Id, IsSealed = info.IsSealed || _held[info.Id].IsSealed };
}
