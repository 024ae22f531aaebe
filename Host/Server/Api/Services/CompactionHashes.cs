using System.Collections.Immutable;
using ActorEtcd.Store;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>
/// The hashes at the latest compact revisions, as they were before each compaction. etcd remembers them too, so that a hash that was
/// noted earlier can still be compared. They are computed one at a time, in the background.
/// </summary>
internal sealed class CompactionHashes(HeldViews held)
{
    private const int CountMax = 10;

    private volatile ImmutableList<(long Revision, Task<KvHash?> Hash)> _hashes = [];

    /// <summary>Until a client has asked for a hash, none was noted, and a compaction need not read the store.</summary>
    private volatile bool _isAsked;

    /// <summary>A larger store is not hashed: that reads all of it, while a compaction costs only as much as it removes.</summary>
    public long LiveBytesMax { get; init; } = 256L << 20;

    /// <summary>A hash walks the old index while the compaction builds a new one, so it must fit in this.</summary>
    public Func<long> SpareBytes { get; init; } = static () => long.MaxValue;

    public static CompactionHashes Of(ViewSource views, Func<long> spareBytes)
    {
        var hashes = new CompactionHashes(views.Held) { SpareBytes = spareBytes };
        views.Compacted = hashes.Add;
        return hashes;
    }

    /// <summary>For one thread at a time. Does not block.</summary>
    public void Add(StoreView view)
    {
        foreach (var compaction in _isAsked ? view.NewCompactions : [])
        {
            // A waiting hash keeps its view's files, so the backlog is bounded.
            var hashes = _hashes;
            var isTooLarge = view.Size.LiveBytes > LiveBytesMax || view.IndexBytes > SpareBytes();
            if (isTooLarge || (hashes.Count == CountMax && !hashes[0].Hash.IsCompleted))
            {
                return;
            }

            var hold = new ViewHold(held);
            hold.Keep(view);
            var hash = (hashes.IsEmpty ? Task.CompletedTask : hashes[^1].Hash).ContinueWith(
                _ => TryHash(hold, compaction), CancellationToken.None, TaskContinuationOptions.LongRunning, TaskScheduler.Default);
            _hashes = (hashes.Count == CountMax ? hashes.RemoveAt(0) : hashes).Add((compaction.Revision, hash));
        }
    }

    /// <summary>Null if no hash is remembered for the revision.</summary>
    public ValueTask<KvHash?> FindAsync(long revision)
    {
        _isAsked = true;
        return revision > 0 && _hashes.Find(known => known.Revision == revision).Hash is { } hash ? new(hash) : default;
    }

    // Finding and repairing corruption is the scrubber's job.
    private static KvHash? TryHash(ViewHold hold, (long Previous, long Revision) compaction)
    {
        try
        {
            return HasherOf(hold, compaction)?.Run();
        }
        catch (Exception unreadable) when (unreadable is CorruptedDataException or SegmentUnreadableException or IOException)
        {
            return null;
        }
    }

    private static KvHasher? HasherOf(ViewHold hold, (long Previous, long Revision) compaction)
    {
        using (hold)
        {
            return hold.Kept?.HasherBefore(compaction);
        }
    }
}
