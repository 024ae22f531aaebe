using ActorEtcd.Host.Member.Transport;

namespace ActorEtcd.Host.Member.Lifecycle;

/// <summary>
/// Refuses an older copy in which the member is the only voter. Every other older copy needs a peer's vote, and learns
/// of its loss from that peer. This one would elect itself and serve until a peer connects.
/// <para>
/// No membership change commits without the only voter. A peer that has applied one which this log lacks therefore
/// proves the loss.
/// </para>
/// </summary>
internal static class SoleVoterCheck
{
    /// <param name="settings">The member's settings.</param>
    /// <param name="state">Its data directory.</param>
    /// <param name="peers">The responses from its cluster.</param>
    /// <returns>Null if no peer contradicts the directory.</returns>
    public static StartDecision? Refusal(StartupSettings settings, DirectoryState state, IEnumerable<PeerMemberList> peers)
    {
        if (!state.ServesAlone || state is not { SoleVoter: { } log, Known: { } known })
        {
            return null;
        }

        var witness = peers.FirstOrDefault(peer => !IsLeftBehind(peer) && peer.Members.Any(IsNewer));
        return witness is null ? null : Outdated(settings, witness);

        // It lags, or belongs to the cluster that a forced start gave up. As for a running member, a dismissed peer
        // counts again once it has a leader.
        bool IsLeftBehind(PeerMemberList peer) => peer.Members.Any(member =>
            known.IsRemoved(member.Id)
            || log.Removed.Contains(member.Id)
            || (state.Dismissed.Contains(member.Id) && !peer.HasLeader));

        bool IsNewer(ActorEtcd.Members.Member member) => member.IsLearner
            ? !log.Learners.Contains(member.Id) && known.Find(member.Id) is null
            : member.Id != state.Self && known.Find(member.Id) is not { IsLearner: false };
    }

    private static StartDecision.Refuse Outdated(StartupSettings settings, PeerMemberList witness) => new(
        $"data directory {settings.DataDirectory} is older than its cluster: this member is the only voter in it, but "
        + $"the peer at {witness.Url} has a later member list. To rejoin the cluster, "
        + $"{Refusals.MoveDataAway(settings)}, and start with --initial-cluster-state=existing and all members in "
        + "--initial-cluster, without --force-new-cluster. If the other members are all learners, first start the one "
        + "with the newest data once with --force-new-cluster, and add this member there with `etcdctl member add`. "
        + "To keep this data and give up theirs, stop the other members and move their data away");
}
