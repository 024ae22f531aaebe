using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Raft.Recovery;

namespace ActorEtcd.Host.Member.Lifecycle;

/// <summary>The reasons not to start, each with the next command. Where etcd has a message that scripts look for, it comes first.</summary>
internal static class Refusals
{
    public static StartDecision AlreadyBootstrapped(MemberId id) => new StartDecision.Refuse(
        $"member {id} has already been bootstrapped, but its data directory is empty; check --data-dir, or start it with "
        + "--initial-cluster-state=existing to get the data from its peers");

    public static StartDecision NoPeer() => new StartDecision.Refuse(
        "cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs; "
        + "start the other members, and compare the initial cluster with `etcdctl member list`");

    public static StartDecision NotAdded(StartupSettings settings) => new StartDecision.Refuse(
        $"the cluster has no member at {string.Join(',', settings.PeerUrls)}; add it first with "
        + $"`etcdctl member add {settings.Name} --peer-urls {string.Join(',', settings.PeerUrls)}`");

    public static StartDecision Incompatible(string version) => new StartDecision.Refuse(
        $"incompatible with current running cluster; start this member with --compat-version={version}");

    public static StartDecision InvalidInitialCluster(PeerMemberList peer, string reason)
    {
        var members = peer.Members.Select(static member =>
            $"&{{ID:{member.Id} RaftAttributes:{{PeerURLs:[{string.Join(' ', member.PeerUrls)}] "
            + $"IsLearner:{(member.IsLearner ? "true" : "false")}}} "
            + $"Attributes:{{Name:{member.Name} ClientURLs:[{string.Join(' ', member.ClientUrls)}]}}}}");
        return new StartDecision.Refuse(
            $"error validating peerURLs {{ClusterID:{peer.ClusterId:x} Members:[{string.Join(' ', members)}] RemovedMemberIDs:[]}}: {reason}; "
            + "use the --initial-cluster that `etcdctl member add` prints");
    }

    public static StartDecision NoOtherVoter(MemberId id, PeerMemberList peer) => new StartDecision.Refuse(
        $"member {id} has lost its data, and according to the peer at {peer.Url} there is no other voter to recover "
        + "it from. If a voter was added that this peer has missed, start that voter, and list it in "
        + $"--initial-cluster. Never start a former voter for this. Otherwise {Remedies.Recover}");

    public static StartDecision NothingLeft(StartupSettings settings, DirectoryState state) => new StartDecision.Refuse(
        $"data directory {settings.DataDirectory} is incomplete: {state.Fault}, and no peer lists this member. Start the other members, "
        + "restore a backup with `etcdutl snapshot restore FILE --data-dir NEW_DIR`, or delete the directory to start empty");

    /// <summary>Of one or two <paramref name="voters"/>, this member included, the others are never a quorum. 0 means unknown.</summary>
    public static StartDecision NoQuorum(
        StartupSettings settings,
        DirectoryState state,
        bool awaitsQuorum,
        int voters,
        bool hasArbiter,
        bool othersElectNoLeader)
    {
        if (state.RenamedByEtcd.Count > 0)
        {
            return new StartDecision.Refuse(
                $"data directory {settings.DataDirectory} cannot be used: etcd was started on it and has renamed files, whose data is intact. Remove "
                + $"the suffix {EtcdRepairs.Suffix} from each, replacing the empty WAL file, and start again: {string.Join(", ", state.RenamedByEtcd)}",
                awaitsQuorum);
        }

        var cause = state.MayHaveWalElsewhere
            ? $"cannot be used: {state.Fault}. Start the member with the --wal-dir of its last run, or without one if it had none. If its WAL is lost"
            : $"is corrupt: {state.Fault}. To get its data back";
        var remedy = voters switch
        {
            _ when !awaitsQuorum => "restore a backup, or",
            1 => $"{Remedies.Recover}: there is no other voter to recover it from. Otherwise",
            2 when hasArbiter => "start it again once the other member continues alone. If that member's log says "
                + "that it waits for this one, this directory may have the only copy of some writes: give both "
                + "directories to `actor-etcd recover`, or",
            2 => $"{MoveDataAway(settings)}, and start with --initial-cluster-state=existing "
                + "while the other voter runs: one of two voters recovers only into an empty directory. If the other has lost its data too,",

            // A voter that has not applied the latest membership change can still need this member's vote.
            > 2 when othersElectNoLeader && !hasArbiter => "try again: there is no quorum of other members to recover "
                + "from, because the other voters run but have no leader. If that lasts although they reach each "
                + $"other, {MoveDataAway(settings)}, and start with --initial-cluster-state=existing. Otherwise",
            _ => "start the other members and try again: there is no quorum of other members to recover from. Otherwise",
        };
        var salvage = Salvage(state.MayHaveWalElsewhere ? settings with { WalDirectory = null } : settings);
        return new StartDecision.Refuse($"data directory {settings.DataDirectory} {cause}, {remedy} salvage what is intact with {salvage}", awaitsQuorum);
    }

    public static StartDecision ForcedDuringRecovery(StartupSettings settings) => new StartDecision.Refuse(
        $"data directory {settings.DataDirectory} is incomplete: its log recovery has not finished. Start without "
        + $"the flag. If a quorum is gone for good, {Remedies.Recover}, "
        + $"or salvage what is here with {Salvage(settings)}");

    public static StartDecision ForcedBeforeCatchUp(StartupSettings settings) => new StartDecision.Refuse(
        $"--force-new-cluster needs a log in which this member belongs to the cluster, but that in {settings.DataDirectory} ends before it was added, "
        + $"or after it was removed. Start without the flag. If a quorum is gone for good, {Remedies.Recover}, "
        + $"or salvage what is here with {Salvage(settings)}");

    public static StartDecision OtherMember(StartupSettings settings, DirectoryState state) => Foreign(
        settings,
        $"its files belong to member {state.Self}, not to {settings.Name}; check --data-dir and --wal-dir, or start with "
        + "empty directories and --initial-cluster-state=existing");

    public static StartDecision Foreign(StartupSettings settings, string fault) => new StartDecision.Refuse(
        $"data directory {settings.DataDirectory} cannot be used: {fault}. To salvage its data, run {Salvage(settings)}");

    public static string MoveDataAway(StartupSettings settings) =>
        $"move the data directory{(settings.WalDirectory is null ? "" : " and the --wal-dir")} away";

    public static string Salvage(StartupSettings settings) =>
        $"`etcdutl snapshot restore {settings.DataDirectory}{(settings.WalDirectory is { } wal ? $" --source-wal-dir {wal}" : "")} --data-dir NEW_DIR`";
}
