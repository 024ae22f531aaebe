using ActorEtcd.Host.Member.Transport;

namespace ActorEtcd.Host.Member.Lifecycle;

/// <summary>
/// Refuses log recovery while one peer takes itself for a voter and another knows it as removed. Either the first runs
/// on an old copy, or the operator has gone back to such copies and the second is left over. The member lists are the
/// same in both cases, and the wrong peer's log lacks acknowledged writes.
/// </summary>
internal static class FormerVoterCheck
{
    public const string Finding = "runs as a voter although another peer knows it as removed";

    /// <param name="self">The member that has lost its data.</param>
    /// <param name="peers">The responses from its cluster.</param>
    /// <returns>Null if there is no such peer, or if only the one that knows of the removal has a leader.</returns>
    public static StartDecision? Refusal(MemberId self, IEnumerable<PeerMemberList> peers)
    {
        var sources = peers.Where(peer => peer.Members.Any(member => member.Id == self)).ToArray();
        return (from peer in sources
                from voter in peer.Table.Voters.Where(voter => voter.PeerUrls.Contains(peer.Url))
                from witness in sources
                where witness.Table.IsRemoved(voter.Id) && (peer.HasLeader || !witness.HasLeader)
                select Undecided(self, peer, witness)).FirstOrDefault();
    }

    private static StartDecision.Refuse Undecided(MemberId self, PeerMemberList peer, PeerMemberList witness) => new(
        $"member {self} has lost its data, and the peer at {peer.Url} {Finding}. Stop that voter, and start this "
        + "member again. Only if you have put back copies of the members from before that removal, stop "
        + $"the peer at {witness.Url} instead");
}
