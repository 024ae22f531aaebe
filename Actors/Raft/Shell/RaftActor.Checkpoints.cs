namespace ActorEtcd.Raft.Shell;

/// <summary>Reports checkpoint transfers to the observer.</summary>
internal sealed partial class RaftActor
{
    /// <summary>Followers with a checkpoint transfer in progress.</summary>
    private readonly List<MemberId> _sentTo = [];

    private MemberId _receivesFrom = MemberId.None;

    private void CheckpointSent(MemberId to)
    {
        // A resent checkpoint does not count as a new transfer.
        if (!_sentTo.Contains(to))
        {
            _sentTo.Add(to);
            _settings.Checkpoints.SendBegins(to);
        }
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
        // A newer checkpoint replaces the fetch in progress, which reports no result.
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
