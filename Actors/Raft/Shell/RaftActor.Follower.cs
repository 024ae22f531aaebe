using ActorEtcd.Members;

namespace ActorEtcd.Raft.Shell;

/// <summary>
/// The follower role, which learners have too.
/// <code>
/// ElectionTick                                   starts an election if the leader is overdue
/// LeaderSuspected                                starts a pre-vote if the leader is silent here too
/// Propose, ProposeConfigurationChange, ReadIndex   forwarded to the leader; refused if there is none
/// TransferLeadership                             refused: not the leader
/// HeartbeatTick                                  ignored
/// PeerMessage                                    FollowerHandlers, after the term rules
/// others                                         Common
/// </code>
/// </summary>
internal sealed partial class RaftActor
{
    private State<RaftRole, RaftState> Follow(Event<RaftState> e)
    {
        switch (e.FsmEvent)
        {
            case ElectionTick:
                return OnElectionTick();
            case Propose m:
                return Propose(m);
            case TransferLeadership m:
                return Transfer(m);
            case ProposeConfigurationChange m:
                return ChangeConfiguration(m);
            case LeaderSuspected m:
                RaftCore.LeaderSuspected(StateAtNow(), m.Leader, _effects);
                return ExecuteEffects();
            case HeartbeatTick:
                return Stay();
            default:
                return Common(e);
        }
    }
}
