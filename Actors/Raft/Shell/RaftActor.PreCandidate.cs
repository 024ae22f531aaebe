namespace ActorEtcd.Raft.Shell;

/// <summary>
/// Pre-candidate, asking whether a campaign could succeed:
/// <code>
/// ElectionTick               -> asks again
/// Propose                    -> refused: no leader
/// ReadIndex                  -> refused: no leader
/// TransferLeadership         -> refused: not the leader
/// ProposeConfigurationChange -> refused: no leader
/// HeartbeatTick              -> ignored: not the leader any more
/// PeerMessage                -> CandidateHandlers, after the term rules
/// others                     -> Common
/// </code>
/// </summary>
internal sealed partial class RaftActor
{
    private State<RaftRole, RaftState> PreCampaign(Event<RaftState> e) => Follow(e);
}
