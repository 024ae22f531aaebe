using ActorEtcd.Log;
using ActorEtcd.Store;
using Akka.Actor;
using Akka.Event;

namespace ActorEtcd.Apply;

/// <content>Begins and ends checkpoints. <see cref="CheckpointPolicy"/> decides when one is due.</content>
internal sealed partial class ApplyActor
{
    private CheckpointPolicy _policy;

    // The bytes of the entries after the last durable checkpoint, and those of them that the one in progress covers.
    private long _bytesSinceCheckpoint;
    private long _bytesInProgress;

    // The store's counters at the last durable checkpoint, and at the last one that has begun.
    private RewriteMark _durableMark;
    private RewriteMark _markInProgress;

    private static TimeSpan Now => Context.System.Scheduler.HighResMonotonicClock;

    private CheckpointLag Lag => new(
        Entries: _index - _policy.Index,
        _bytesSinceCheckpoint,
        HeldBytes,
        ReclaimedBytes: _applier.Store.ReclaimedBytes - _durableMark.ReclaimedBytes,
        HasPurged: _applier.Store.Purged > _durableMark.Purged,
        HasCompacted: _applier.Store.CompactRevision > _durableMark.CompactedTo
            && !_applier.Store.IsCompacting
            && _durableMark.LastSegment > 0,
        _applier.Configuration.Voters.Length,
        _settings.Space.IsLogShort,
        _settings.Space.IsLogLow);

    private void RequireCheckpoint(long index)
    {
        _policy = _policy with { NeededIndex = index };
        TakeCheckpointWhenDue();
    }

    private void TakeCheckpointWhenDue()
    {
        if (_policy.IsDue(Lag, Now))
        {
            TakeCheckpoint();
        }
    }

    private void TakeCheckpoint()
    {
        if (_policy.IsInProgress)
        {
            return;
        }

        _settings.Progress.Begin(Now);
        _bytesInProgress = _bytesSinceCheckpoint;
        CountOnCheckpoint();
        var store = _applier.Store.Capture();
        _markInProgress = MarkOf(store);
        _policy = _policy.Begun(Now, _markInProgress.CompactedTo > Math.Max(0, _durableMark.CompactedTo));
        var manifest = new CheckpointManifest(_index, _term, _applier.Configuration, store, Bytes.Empty);
        _listeners.Checkpoint.Tell(new TakeCheckpoint(manifest with { Terms = _terms }, _applier.CaptureState()));
    }

    private void EndCheckpoint(CheckpointTaken taken)
    {
        _policy = _policy.Taken(taken.Index, taken.StateBytes);
        _bytesSinceCheckpoint -= _bytesInProgress;
        _settings.Space.IsCheckpointOverdue = false;
        if (_markInProgress.Purged > _durableMark.Purged)
        {
            _log.Info("purged a corrupt segment; the next start does not need it");
        }

        _durableMark = _markInProgress;
        _settings.Progress.End(Now);
        EndDefragment();
        ResumeAfterCheckpoint();
    }

    // The WAL keeps all entries after the last checkpoint. It must not grow without bound while checkpoints fail.
    private void FailCheckpoint()
    {
        _policy = _policy.Failed(Now);
        _settings.Space.IsCheckpointOverdue = _policy.IsBehindBy(ApplySettings.CheckpointsMissedMax, Lag)
            || Math.Max(BacklogBytes, ValueBytes) >= _settings.WindowBytes / 2;
        EndDefragment();
        ResumeAfterCheckpoint();
    }

    private RewriteMark MarkOf(StoreManifest manifest) =>
        new(_applier.Store.RewrittenBytes, manifest.Segments.Select(static segment => segment.Id).DefaultIfEmpty().Max())
        {
            ReclaimedBytes = _applier.Store.ReclaimedBytes,
            AppendedBytes = _applier.Store.AppendedBytes,
            PutBytes = _applier.Store.PutBytes,
            Purged = _applier.Store.Purged,
            CompactedTo = _applier.Store.IsCompacting ? 0 : manifest.CompactRevision,
        };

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
