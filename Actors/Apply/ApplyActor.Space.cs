using ActorEtcd.Dispatch;
using ActorEtcd.Log;
using ActorEtcd.Store;
using Akka.Actor;

namespace ActorEtcd.Apply;

/// <content>
/// Disk space. A rewrite frees its sources only at the next checkpoint, so rewrites and checkpoints alternate: the extra space that
/// they need is bounded, and the reserve covers it.
/// </content>
internal sealed partial class ApplyActor
{
    private const long ReserveStepBytes = 1 << 20;

    /// <summary>How much more often checkpoints are taken while the WAL is short of space.</summary>
    private const int ShortLogSpeedup = 8;

    private RewriteMark _durableMark;
    private RewriteMark _markInProgress;
    private long _reservedForBytes;
    private long? _reclaimedRevision;
    private bool _hasCheckpointFailed;
    private TimeSpan _nextTrimAt = TimeSpan.MinValue;

    private long NewlyRewrittenBytes => _applier.Store.RewrittenBytes - _durableMark.RewrittenBytes;

    /// <summary>Rewritten records count against the window, and must leave most of it to the clients.</summary>
    private long RewriteBudgetBytes => Math.Min(
        Math.Max(_settings.CheckpointBytes / 2, _stateBytes), _settings.WindowBytes / Window.CheckpointDivisor);

    private bool IsRewriteBudgetSpent => _settings.Space.IsFull
        ? NewlyRewrittenBytes > 0
        : NewlyRewrittenBytes > RewriteBudgetBytes || IsDownToReserve;

    /// <summary>After a failed checkpoint, only rewrites that make the next one smaller go ahead.</summary>
    private long UncopyableUpTo => _hasCheckpointFailed ? _durableMark.LastSegment : 0;

    /// <summary>Dropping a segment copies nothing, and a quiet member has no other reason for a checkpoint.</summary>
    private bool HoldsMuchGarbage =>
        _applier.Store.ReclaimedBytes - _durableMark.ReclaimedBytes >= Math.Max(_settings.CheckpointBytes, _stateBytes);

    private bool IsCheckpointDueForSpace => _hasCheckpointFailed
        || HoldsMuchGarbage
        || (_settings.Space.IsLogShort && _bytesSinceCheckpoint >= Math.Max(_settings.CheckpointBytes / ShortLogSpeedup, _stateBytes))
        || (_settings.Space.IsLogLow && Context.System.Scheduler.HighResMonotonicClock >= _nextTrimAt);

    private RewriteMark MarkOf(StoreManifest manifest) =>
        new(_applier.Store.RewrittenBytes, manifest.Segments.Select(static segment => segment.Id).DefaultIfEmpty().Max())
        {
            ReclaimedBytes = _applier.Store.ReclaimedBytes,
            AppendedBytes = _applier.Store.AppendedBytes,
            PutBytes = _applier.Store.PutBytes,
            Purged = _applier.Store.Purged,
            CompactedTo = _applier.Store.IsCompacting ? 0 : manifest.CompactRevision,
        };

    private void RequestReserve(long afterGrowthOf)
    {
        var bytes = _views.Current.Size.TotalBytes;
        if (_settings.Space.Reserve is not null && Math.Abs(bytes - _reservedForBytes) >= afterGrowthOf)
        {
            _reservedForBytes = bytes;
            _listeners.Checkpoint.Tell(FillReserve.Instance);
        }
    }

    // A compaction reaches every member, a defragmentation only the one that is asked: so a full member defragments itself.
    private void ReclaimWhenFull()
    {
        var store = _applier.Store;
        if (_settings.Space.IsFull && !store.IsCompacting && store.CompactRevision > 0 && _reclaimedRevision != store.CompactRevision)
        {
            _reclaimedRevision = store.CompactRevision;
            Begin(new Defragment(new Pending<bool>()));
        }
    }

    /// <summary>How far rewrites had got at a checkpoint, and the newest segment that it names.</summary>
    private readonly record struct RewriteMark(long RewrittenBytes, long LastSegment)
    {
        public long ReclaimedBytes { get; init; }

        public long AppendedBytes { get; init; }

        public long PutBytes { get; init; }

        public long Purged { get; init; }

        /// <summary>The compact revision, if that compaction had finished.</summary>
        public long CompactedTo { get; init; }
    }
}
