using ActorEtcd.Host.Member.Transport;

namespace ActorEtcd.Host.Member.Lifecycle;

/// <summary>
/// Whose member list a start believes if the peers disagree. Peers with a leader come first. Beyond that, a list does
/// not say how old it is.
/// <para>
/// A list with a single voter rules out that voter's log recovery. It stands unless another voter proves it old.
/// Otherwise a former voter that came back would hand over a log without the writes since its removal.
/// </para>
/// </summary>
internal static class MemberListOrder
{
    public static PeerMemberList[] BestFirst(PeerMemberList[] responses) =>
    [
        .. responses.OrderByDescending(static peer => peer.HasLeader)
            .ThenBy(peer => HasOneVoter(peer) && responses.Any(other => Overrules(other, peer)))
            .ThenByDescending(HasOneVoter),
    ];

    private static bool HasOneVoter(PeerMemberList peer) => peer.Members.Count(static member => !member.IsLearner) == 1;

    // Ids are compared, because a learner that is added again keeps its URL.
    private static bool Overrules(PeerMemberList other, PeerMemberList peer)
    {
        var isFromVoter = other.Members.Any(member => !member.IsLearner && member.PeerUrls.Contains(other.Url));
        var knowsAllMembers = peer.Members.All(member => other.Members.Any(known => known.Id == member.Id));
        return isFromVoter && !HasOneVoter(other) && (other.HasLeader || knowsAllMembers);
    }
}
