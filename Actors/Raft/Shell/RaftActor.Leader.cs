using ActorEtcd.Problems;
using Akka.Event;

namespace ActorEtcd.Raft.Shell;

/// <summary>
/// Leader:
/// <code>
/// HeartbeatTick              -> heartbeats to all; steps down when no quorum responds
/// Propose                    -> appended and sent; refused during a transfer or when overloaded
/// ReadIndex                  -> joins a round of heartbeats (Common)
/// TransferLeadership         -> the target catches up and then campaigns
/// ProposeConfigurationChange -> appended, one at a time
/// ElectionTick               -> ignored: a leader does not wait for one
/// PeerMessage                -> LeaderHandlers, after the term rules
/// others                     -> Common
/// </code>
/// </summary>
internal sealed partial class RaftActor
{
    private State<RaftRole, RaftState> Lead(Event<RaftState> e)
    {
        switch (e.FsmEvent)
        {
            case HeartbeatTick:
                NoteHeartbeat(StateAtNow());
                _status.PublishMatches(StateData.Leading!.Members);
                _status.IsSendingCheckpoint = Checkpointing.IsSending(StateData);
                RaftCore.HeartbeatTimeout(StateData, _effects);
                return ExecuteEffects();
            case Propose m:
                return Propose(m);
            case TransferLeadership m:
                return Transfer(m);
            case ProposeConfigurationChange m:
                return ChangeConfiguration(m);
            case ElectionTick:
                return OnElectionTick();
            default:
                return Common(e);
        }
    }

    // Only the leader can tell that a heartbeat was delayed by CPU starvation rather than by the network.
    private void NoteHeartbeat(RaftState state)
    {
        var since = state.Now - _heartbeatAt;
        _heartbeatAt = state.Now;
        if (since > 2 * _settings.HeartbeatInterval && !state.Configuration.IsSoleVoter(state.Id))
        {
            RaftCore.HeartbeatLate(state);
            _status.CountLateHeartbeat(since - _settings.HeartbeatInterval);
            _log.Warning(ResourceProblems.LateHeartbeat(
                (long)since.TotalMilliseconds, (long)_settings.HeartbeatInterval.TotalMilliseconds).Line);
        }
    }
}
