using ActorEtcd.Store;
using Akka.Actor;

namespace ActorEtcd.Apply;

/// <content>Corrupt segments that no peer can repair.</content>
internal sealed partial class ApplyActor
{
    // At most one, because the scrubber waits for the response.
    private (PurgeSegment Request, IActorRef Requester)? _purge;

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
