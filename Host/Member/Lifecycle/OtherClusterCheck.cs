using ActorEtcd.Host.Member.Transport;

namespace ActorEtcd.Host.Member.Lifecycle;

/// <summary>
/// Refusals for a member that another cluster lists, typically after a restore that was skipped on some members or used different
/// snapshots. Members of different clusters reject each other, so this member could only add its vote to the wrong one, or wait.
/// </summary>
/// <param name="claimants">The peers, of any cluster, that list an address of this member.</param>
internal sealed class OtherClusterCheck(PeerMemberList[] claimants)
{
    /// <summary>For a member that would found the cluster <paramref name="clusterId"/> without data.</summary>
    public StartDecision? BeforeBootstrap(ulong clusterId) => claimants.FirstOrDefault(peer => peer.ClusterId != clusterId) is { } other
        ? Mismatch(
            $"the data directory is empty, but {Describe(other)} lists this member: it was restored from a snapshot, or started with other "
            + "flags. Check --data-dir, and restore the same snapshot here or start with --initial-cluster-state=existing to get its data. "
            + "To found an empty cluster instead, stop that peer")
        : null;

    /// <summary>For a member whose files name no cluster, so that it cannot choose between several.</summary>
    public StartDecision? BeforeJoin() => claimants.DistinctBy(static peer => peer.ClusterId).OrderBy(static peer => peer.ClusterId).ToArray() is [var one, var other, ..]
        ? new StartDecision.Refuse(
            $"peers of different clusters list this member: {Describe(one)} and {Describe(other)}; stop the one whose data is not wanted, and start again")
        : null;

    /// <summary>For a member that has data, but has never served it.</summary>
    public StartDecision? BeforeFirstLaunch(StartupSettings settings, DirectoryState state)
    {
        // A cluster of one that never served has no peers, even if a repeated restore gave it their cluster id.
        // They can elect a leader at any time.
        var rival = state.IsNewClusterOfOne ? claimants.FirstOrDefault()
            : claimants.Any(peer => peer.ClusterId == state.Known!.ClusterId) ? null
            : claimants.FirstOrDefault(static peer => peer.HasLeader);
        return rival is null ? null : Mismatch(
            $"this data directory has not served yet, but its peers run another cluster: {Describe(rival)} lists this "
            + $"member. If they have the data that you want, {Refusals.MoveDataAway(settings)} and start with "
            + "--initial-cluster-state=existing. To keep this data instead, stop all members, and restore the same "
            + "snapshot on each, with its own --name and --initial-advertise-peer-urls, all members in "
            + "--initial-cluster, and --bump-revision 1000000000 --mark-compacted. To serve it alone, stop and "
            + "disable the others, and move their data away");
    }

    private static StartDecision.Refuse Mismatch(string reason) => new(reason) { IsOtherCluster = true };

    private static string Describe(PeerMemberList peer) => $"cluster {peer.ClusterId:x} at {peer.Url}";
}
