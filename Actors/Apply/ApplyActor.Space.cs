using ActorEtcd.Dispatch;
using ActorEtcd.Log;
using Akka.Actor;

namespace ActorEtcd.Apply;

/// <content>
/// Disk space. A rewrite frees its sources only at the next checkpoint, so rewrites and checkpoints alternate: the extra space that
/// they need is bounded, and the reserve covers it.
/// </content>
internal sealed partial class ApplyActor
{
    private const long ReserveStepBytes = 1 << 20;

    // The store's size when the reserve was last filled.
    private long _reservedForBytes;

    // The compact revision for which a full member has last defragmented itself.
    private long? _reclaimedRevision;

    private long NewlyRewrittenBytes => _applier.Store.RewrittenBytes - _durableMark.RewrittenBytes;

    /// <summary>Rewritten records count against the window, and must leave most of it to the clients.</summary>
    private long RewriteBudgetBytes => Math.Min(
        Math.Max(_settings.CheckpointBytes / 2, _policy.StateBytes), _settings.WindowBytes / Window.CheckpointDivisor);

    private bool IsRewriteBudgetSpent => _settings.Space.IsFull
        ? NewlyRewrittenBytes > 0
        : NewlyRewrittenBytes > RewriteBudgetBytes || IsDownToReserve;

    /// <summary>After a failed checkpoint, only rewrites that make the next one smaller go ahead.</summary>
    private long UncopyableUpTo => _policy.HasFailed ? _durableMark.LastSegment : 0;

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
}
