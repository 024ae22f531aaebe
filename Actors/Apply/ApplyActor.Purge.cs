using ActorEtcd.Store;
using Akka.Actor;

namespace ActorEtcd.Apply;

/// <content>Corrupt segments that no peer can repair, and the checkpoints that a purge needs.</content>
internal sealed partial class ApplyActor
{
    private static readonly TimeSpan CompactionCheckpointInterval = TimeSpan.FromMinutes(1);

    // At most one, because the scrubber waits for the response.
    private (PurgeSegment Request, IActorRef Requester)? _purge;
    private TimeSpan _nextCompactionCheckpointAt = TimeSpan.MinValue;

    private bool IsCheckpointDueForPurge => _applier.Store.Purged > _durableMark.Purged;

    /// <summary>
    /// A start can purge only what its checkpoint shows to be compacted, and a sole voter has no peer to recover from.
    /// </summary>
    private bool IsCheckpointDueForCompaction => _applier.Store.CompactRevision > _durableMark.CompactedTo
        && _applier.Configuration.Voters.Length == 1
        && _durableMark.LastSegment > 0
        && _stateBytes == 0
        && !_applier.Store.IsCompacting
        && Context.System.Scheduler.HighResMonotonicClock >= _nextCompactionCheckpointAt;

    private void Begin(PurgeSegment request)
    {
        _purge = (request, Sender);
        DecidePurge();
    }

    // A compaction that is under way may yet remove the corrupt records from the index, unless they block it.
    private void DecidePurge(bool isBlocked = false)
    {
        if (_purge is not var ((segment, gaps), requester) || (_applier.Store.IsCompacting && !isBlocked))
        {
            return;
        }

        _purge = null;

        // Without an index, the store is about to be replaced. If its successor has the segment, it is found again.
        if (!HasIndex || _applier.Store.TryPurge(segment.Id, gaps))
        {
            requester.Tell(new PurgeAccepted(segment.Id));
        }
        else
        {
            requester.Tell(new SegmentRepairFailed(segment, "no peer has its corrupt records, and they may be needed"));
        }
    }
}
