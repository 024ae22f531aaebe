namespace ActorEtcd.Raft;

/// <summary>
/// How a candidate or pre-candidate handles a message of its term:
/// <code>
/// AppendEntries, Heartbeat, CommitNotice, InstallSnapshot   follows the sender, which has won
/// VoteReply                                      counted by a candidate, also during its next pre-vote
/// PreVoteReply                                   counted by a pre-candidate
/// others                                         ignored
/// </code>
/// </summary>
internal static class CandidateHandlers
{
    public static void Receive(RaftState s, PeerMessage message, List<RaftEffect> fx)
    {
        switch (message)
        {
            case PeerMessage.AppendEntries or PeerMessage.Heartbeat
                or PeerMessage.CommitNotice or PeerMessage.InstallSnapshot:
                Elections.BecomeFollower(s, message.From, fx);
                FollowerHandlers.Receive(s, message, fx);
                break;
            case PeerMessage.VoteReply m when s.Votes.ContainsKey(s.Id):
                Elections.OnVote(s, m.From, m.Granted, fx);
                break;
            case PeerMessage.PreVoteReply m when s.Role == RaftRole.PreCandidate && (!m.Granted || m.Term > s.Term):
                Elections.OnPreVote(s, m.From, m.Granted, fx);
                break;
            default:
                fx.Add(new RaftEffect.Ignore(message, "a candidate does not use it"));
                break;
        }
    }
}
