using ActorEtcd.Checkpoints;
using Akka.Actor;
using Akka.Event;

namespace ActorEtcd.Raft.Shell;

/// <summary>Passes checkpoint transfers to the segments actor, and reports them to the observer.</summary>
internal sealed partial class RaftActor
{
    /// <summary>Followers with a checkpoint transfer in progress.</summary>
    private readonly List<MemberId> _sentTo = [];

    private MemberId _receivesFrom = MemberId.None;

    /// <summary>The only fetch whose result counts.</summary>
    private long _fetchNumber;

    private void CheckpointSent(PeerMessage.InstallSnapshot offer)
    {
        // The next checkpoint could delete some of the segments while the offer is under way.
        if (_peers.SegmentsOf(offer.To) is { } peer)
        {
            _segments.Tell(new SegmentsOffered(peer.Path.Address, offer.Manifest.Store));
        }

        // A resent checkpoint does not count as a new transfer.
        if (!_sentTo.Contains(offer.To))
        {
            _sentTo.Add(offer.To);
            _settings.Checkpoints.SendBegins(offer.To);
        }
    }

    private void Fetch(RaftEffect.FetchCheckpoint fetch)
    {
        ReceiveBegins(fetch.Source);
        _fetchNumber++;
        if (_peers.SegmentsOf(fetch.Source) is not { } source)
        {
            var reason = $"the address of member {fetch.Source} is not known";
            Self.Tell(new CheckpointFetchFailed(_fetchNumber, fetch.Manifest, FetchFailure.Unavailable, reason));
            return;
        }

        _log.Info("fetching the checkpoint at {0} from member {1}", fetch.Manifest.Index, fetch.Source);
        _segments.Tell(new FetchCheckpoint(fetch.Manifest, source) { Number = _fetchNumber });
    }

    private void StopFetching()
    {
        ReceiveEnded(isSuccess: false);
        _fetchNumber++;
        _segments.Tell(EndFetch.Instance);
    }

    /// <summary>Reports finished transfers. Called after each message while any is in progress.</summary>
    private void EndSending()
    {
        for (var i = _sentTo.Count - 1; i >= 0; i--)
        {
            var progress = StateData.Leading?.Find(_sentTo[i]);
            if (progress?.State != ProgressState.Checkpoint)
            {
                _settings.Checkpoints.SendEnded(_sentTo[i], progress?.State == ProgressState.Replicate);
                _sentTo.RemoveAt(i);
            }
        }
    }

    private void ReceiveBegins(MemberId from)
    {
        // Another leader's checkpoint replaces the fetch in progress, which reports no result.
        ReceiveEnded(isSuccess: false);
        _receivesFrom = from;
        _settings.Checkpoints.ReceiveBegins(from);
    }

    private void ReceiveEnded(bool isSuccess)
    {
        if (!_receivesFrom.IsNone)
        {
            _settings.Checkpoints.ReceiveEnded(_receivesFrom, isSuccess);
            _receivesFrom = MemberId.None;
        }
    }
}
