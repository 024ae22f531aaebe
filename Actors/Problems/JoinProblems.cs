namespace ActorEtcd.Problems;

/// <summary>Starts that the peers contradict. Where etcd has a message that scripts look for, it comes first.</summary>
internal static class JoinProblems
{
    public const string FormerVoterPhrase = "runs as a voter although another peer knows it as removed";

    public const string AddAgain = "to use this member again, run `etcdctl member add NAME --peer-urls URLS` on the "
        + "cluster, and start it with an empty data directory and the settings that the command prints. "
        + "Keep the old directory if you did not remove this member";

    public static Problem AlreadyBootstrapped(object id) => new(
        $"member {id} has already been bootstrapped, but its data directory is empty",
        "check --data-dir, or start it with --initial-cluster-state=existing to get the data from its peers")
    {
        Cause = "The member ran before. [Replacing its disk](../operating/cluster.md#replace-a-disk) needs no "
            + "`member remove` or `add`",
    };

    public static Problem NoPeer() => new(
        "cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs",
        "start the other members, and compare the initial cluster with `etcdctl member list`")
    { Cause = "No peer responds to a joining member" };

    public static Problem NotAdded(string name, string urls) => new(
        $"the cluster has no member at {urls}",
        $"add it first with `etcdctl member add {ShellWord.Of(name)} --peer-urls {ShellWord.Of(urls)}`");

    public static Problem InvalidInitialCluster(string members, string reason) => new(
        $"error validating peerURLs {members}: {reason}", "use the --initial-cluster that `etcdctl member add` prints")
    { Cause = "The flags do not match the membership" };

    public static Problem Incompatible(string version)
        => new("incompatible with current running cluster", $"start this member with --compat-version={version}");

    public static Problem RemovedForGood()
        => Problem.Brief("the member has been permanently removed from the cluster", AddAgain);

    public static Problem Removed() => Problem.Brief("data-dir used by this member must be removed", AddAgain) with
    { Cause = "The member was removed from the cluster" };

    public static Problem IdInUse(object id, string reason) => new(
        $"member {id} refuses this process: {reason}",
        "This data directory is a copy, or the member was moved while it still runs. Stop one of the two; "
            + "to run a copy as a cluster of its own, use `etcdutl snapshot restore`")
    { Cause = "The reason begins with `member ID in use`" };

    public static Problem NoOtherVoter(object id, string url) => new(
        $"member {id} has lost its data, and according to the peer at {url} there is no other voter to recover it from",
        "If a voter was added that this peer has missed, start that voter, and list it in --initial-cluster. "
            + $"Never start a former voter for this. Otherwise {Remedies.Recover}")
    { Cause = "The only voter lost its data, or the named learner has an old member list" };

    public static Problem FormerVoter(object id, string url, string otherUrl) => new(
        $"member {id} has lost its data, and the peer at {url} {FormerVoterPhrase}",
        "Stop that voter, and start this member again. Only if you have put back copies of the members from before "
            + $"that removal, stop the peer at {otherUrl} instead")
    { Cause = "The peers have different pasts" };

    public static Problem Outdated(DataPaths paths, string url) => new(
        $"data directory {paths.Data} is older than its cluster: this member is the only voter in it, but the peer "
            + $"at {url} has seen later data",
        $"To rejoin the cluster, {paths.MoveAway}, and {Remedies.StartEmpty}. {Remedies.InsteadOfRejoining}")
    {
        Cause = "The directory is a copy from when this member was the only voter. "
            + "See [rejoin](../operating/recovery.md#rejoin)",
    };

    public static Problem ListedElsewhere(string cluster) => new(
        $"the data directory is empty, but {cluster} lists this member: it was restored from a snapshot, or started "
            + "with other flags",
        "Check --data-dir, and restore the same snapshot here or start with --initial-cluster-state=existing to get "
            + "its data. To found an empty cluster instead, stop that peer")
    { Cause = "The peers were restored and this member was not, or their token differs" };

    public static Problem ListedTwice(string cluster, string otherCluster) => new(
        $"peers of different clusters list this member: {cluster} and {otherCluster}",
        "stop the one whose data is not wanted, and start again")
    { Cause = "The peers were not all restored from one snapshot" };

    public static Problem RestoredAlone(DataPaths paths, string cluster) => new(
        $"this data directory has not served yet, but its peers run another cluster: {cluster} lists this member",
        $"If they have the data that you want, {paths.MoveAway} and start with --initial-cluster-state=existing. "
            + "To keep this data instead, stop all members, and restore the same snapshot on each, with its own "
            + "--name and --initial-advertise-peer-urls, and all members in --initial-cluster. "
            + "To serve it alone, stop and disable the others, and move their data away")
    {
        Cause = "Only this member was [restored](../operating/restore.md#restore-a-snapshot), or from another snapshot",
    };

    public static Problem Dialed(string dir, string peer) => new(
        $"data directory {dir} is empty, but a running cluster expects a member here: {peer} has dialed it",
        "Check --data-dir. To get that cluster's data, start with --initial-cluster-state=existing and all members in "
            + "--initial-cluster. To found an empty cluster instead, stop that peer, or remove this member there and "
            + "wait three minutes")
    { Cause = "The first member of a cluster that has grown was wiped, and its flags list only itself" };

    public static Problem BackedUp(string dir, string url) => new(
        $"data directory {dir} is empty, but the backup at {url} has a history of this cluster",
        "If other members have their data, start them first. Otherwise check --data-dir and its volume. "
            + "Only if the data of all members is lost, run: actor-etcd recover --from BACKUP_URL. "
            + "To found an empty cluster instead, give it another backup URL")
    { Cause = "All members were wiped, or their volumes are not mounted" };

    public static Problem AloneBeforeDiscovery(DataPaths paths) => new(
        $"data directory {paths.Data} holds a cluster of one, but the discovery token still waits for its members",
        "To keep these keys, remove the discovery flags, and add the others with empty directories. "
            + $"To give them up, {paths.MoveAway}")
    { Cause = "The members first started alone" };

    public static Problem RanAlone(DataPaths paths, string url, string name, string urls) => new(
        $"data directory {paths.Data} holds a cluster of one, but the peer at {url} in --initial-cluster runs another "
            + "cluster",
        $"To keep these keys, start with --initial-cluster {ShellWord.Of($"{name}={urls}")}, "
            + "and add the others with empty directories. "
            + $"To give them up, {paths.MoveAway}, and {AddThere(name, urls)}")
    {
        Cause = "The members first started or were restored alone. "
            + "See [add a member](../operating/cluster.md#add-a-member)",
    };

    public static Problem PeerRunsAlone(DataPaths paths, string url, string name, string urls) => new(
        $"this member would found a cluster with the peer at {url}, but that peer runs a cluster of its own",
        $"To keep its keys, {paths.MoveAway} here, {AddThere(name, urls)}. "
            + "To give them up, stop that peer and move its data directory away")
    { Cause = "The peer first started or was restored alone, and `--initial-cluster` does not change stored data" };

    public static Problem StandbyHasData() => new(
        "--standby-of cannot take effect, because this cluster has data of its own",
        "To make it a standby, start all its members with empty data directories. To serve its data and accept "
            + "writes, remove the flag")
    { Cause = "After the restore of a former standby, the `ETCD_STANDBY_*` settings may be left" };

    private static string AddThere(string name, string urls) =>
        $"run `etcdctl member add {ShellWord.Of(name)} --peer-urls {ShellWord.Of(urls)}` at that peer, "
        + "and start with the settings that it prints";
}
