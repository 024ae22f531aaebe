namespace ActorEtcd.Raft.Shell;

/// <summary>
/// The candidate role: persists its own vote, then waits for the others'.
/// <code>
/// ElectionTick                                   starts another election, once its own vote is durable
/// LogPersisted                                   counts its own vote and requests the others (Common)
/// Propose, ProposeConfigurationChange, ReadIndex   refused: no leader
/// TransferLeadership                             refused: not the leader
/// HeartbeatTick                                  ignored
/// PeerMessage                                    CandidateHandlers, after the term rules
/// others                                         Common
/// </code>
/// </summary>
internal sealed partial class RaftActor
{
    private State<RaftRole, RaftState> Campaign(Event<RaftState> e) => Follow(e);
}
