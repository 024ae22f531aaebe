using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Members;
using ActorEtcd.Raft.Recovery;

namespace ActorEtcd.Host.Member.Lifecycle;

/// <summary>
/// Refuses <c>--force-new-cluster</c> where the cluster has not lost its quorum, or the flag was only left on. Forcing there would
/// start a second cluster that lacks the latest writes and grants the same locks.
/// </summary>
internal static class ForcedStartCheck
{
    /// <summary>Removed ids never return, so only adding a member raises this count. Forcing leaves it unchanged.</summary>
    public static int MemberIdsOf(MemberTable members) => members.Members.Count + members.Removed.Count;

    /// <returns>Null if the flag may take effect.</returns>
    public static StartDecision.Refuse? Refusal(
        StartupSettings settings,
        DirectoryState state,
        IEnumerable<PeerMemberList> responses,
        OwnAddresses addresses)
    {
        if (state.Condition == DirectoryCondition.Empty)
        {
            return settings.IsJoining || settings.InitialCluster.Count > 1 ? NoData(settings) : null;
        }

        // A member in log recovery neither votes nor leads, so it may keep running. A former peer's URL may lead to this member itself.
        var peers = responses.Where(peer => IsRelated(peer) && !peer.IsRecovering && !IsOwn(peer, state)).ToArray();
        if (peers.Where(static peer => !peer.Forced.IsNone).MinBy(static peer => peer.Forced) is { } rival)
        {
            return AlsoForced(rival);
        }

        var urls = peers.Select(static peer => peer.Url).ToHashSet();
        if (peers.Any(peer => peer.HasLeader || IsQuorum(peer, urls, state.Self)))
        {
            var areRemoved = state.Known is { } known && peers.All(peer => peer.Members.Any(member => known.IsRemoved(member.Id) && member.PeerUrls.Contains(peer.Url)));
            var running = string.Join(", ", urls.Order(StringComparer.Ordinal));
            var isOtherCluster = peers.All(peer => peer.ClusterId != state.ClusterId);
            return isOtherCluster ? OtherClusterRuns(settings, running)
                : areRemoved ? RemovedPeersRun(settings, running)
                : QuorumRuns(running);
        }

        // It may be the holder that has just restarted, or be about to claim the record.
        if (state.MemberIdsWhenForced == 0 && peers.FirstOrDefault(static peer => peer.HasArbiter) is { } other)
        {
            return PairRuns(other);
        }

        var hasGrown = state.Known is { Members.Count: > 1 } members && MemberIdsOf(members) > state.MemberIdsWhenForced;
        return state.MemberIdsWhenForced > 0 && hasGrown ? LeftOn(settings) : null;

        bool IsRelated(PeerMemberList peer) => peer.ClusterId == state.ClusterId || addresses.AreListedBy(peer);
    }

    private static bool IsOwn(PeerMemberList peer, DirectoryState state) => !peer.Forced.IsNone && peer.Forced == state.Self;

    private static bool IsQuorum(PeerMemberList peer, HashSet<string> urls, MemberId self)
        => peer.Members.HasQuorum(voter => voter.Id != self && urls.Overlaps(voter.PeerUrls));

    private static StartDecision.Refuse NoData(StartupSettings settings) => new(
        $"--force-new-cluster needs a member's data, but data directory {settings.DataDirectory} is empty; check --data-dir, or start without the flag");

    private static StartDecision.Refuse AlsoForced(PeerMemberList peer) => new(
        $"--force-new-cluster was also given to member {peer.Forced} at {peer.Url}, and each would become a cluster of its own. "
        + $"Remove the flag from all of them. If a quorum is gone for good, {Remedies.Recover}");

    private static StartDecision.Refuse QuorumRuns(string urls) => new(
        $"--force-new-cluster would split a running cluster: the members at {urls} have a leader or a quorum without this one. "
        + "Start without the flag; if they have removed this member, it then says how to add it again. "
        + "To give up the writes that only they have, stop them first. "
        + "If this is a copy, do not start it: make a new cluster from it with `etcdutl snapshot restore DIRECTORY`");

    private static StartDecision.Refuse PairRuns(PeerMemberList peer) => new(
        $"--force-new-cluster could split a pair with an arbiter: the member at {peer.Url} is running, and may have "
        + "continued alone. Start without the flag. To give up the writes that only it has, stop it first");

    private static StartDecision.Refuse OtherClusterRuns(StartupSettings settings, string urls) => new(
        $"--force-new-cluster would split a running cluster: the members at {urls} list this one, but its data belongs "
        + $"to another cluster, as after a restore. To rejoin them, {Refusals.MoveDataAway(settings)}, "
        + "and start without the flag, with --initial-cluster-state=existing. "
        + "To keep this data and give up theirs, stop them first. "
        + "To run a copy beside them, give it other --initial-advertise-peer-urls");

    private static StartDecision.Refuse RemovedPeersRun(StartupSettings settings, string urls) => new(
        $"--force-new-cluster would split a running cluster: the members at {urls} have a leader or a quorum, although this one has removed them. "
        + $"To rejoin them, {Refusals.MoveDataAway(settings)} and start without the flag, "
        + "with --initial-cluster-state=existing. "
        + "To give up the writes that only they have, stop them first");

    private static StartDecision.Refuse LeftOn(StartupSettings settings) => new(
        $"--force-new-cluster was left on: the previous start from {settings.DataDirectory} had it too, and members have been added since. "
        + $"Start without the flag. If a quorum is gone for good again, {Remedies.Recover}");
}
