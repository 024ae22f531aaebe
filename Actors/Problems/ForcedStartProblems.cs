namespace ActorEtcd.Problems;

/// <summary>The refusals of <c>--force-new-cluster</c>, and its warnings.</summary>
internal static class ForcedStartProblems
{
    private const string WouldSplit = "--force-new-cluster would split a running cluster: the members at";
    private const string GiveUpTheirs = "To give up the writes that only they have, stop them first";

    public static Problem NoData(string dir) => new(
        $"--force-new-cluster needs a member's data, but data directory {dir} is empty",
        "check --data-dir, or start without the flag");

    public static Problem SmallBump(object amount) => new(
        $"--force-new-cluster with --bump-revision {amount} could repeat revisions, and hide lost writes from standbys",
        "Leave out --bump-revision, or give at least a billion. 0 keeps the revision, as in etcd");

    public static Problem AlsoForced(object id, string url) => new(
        $"--force-new-cluster was also given to member {id} at {url}, and each would become a cluster of its own",
        $"Remove the flag from all of them. If a quorum is gone for good, {Remedies.Recover}");

    public static Problem QuorumRuns(string urls) => new(
        $"{WouldSplit} {urls} have a leader or a quorum without this one",
        "Start without the flag; if they have removed this member, it then says how to add it again. "
            + $"{GiveUpTheirs}. If this is a copy, do not start it: make a new cluster from it with "
            + "`etcdutl snapshot restore DIRECTORY`");

    public static Problem OtherClusterRuns(DataPaths paths, string urls) => new(
        $"{WouldSplit} {urls} list this one, but its data belongs to another cluster, as after a restore",
        $"To rejoin them, {paths.MoveAway}, and start without the flag, with --initial-cluster-state=existing. "
            + "To keep this data and give up theirs, stop them first. "
            + "To run a copy beside them, give it other --initial-advertise-peer-urls");

    public static Problem RemovedPeersRun(DataPaths paths, string urls) => new(
        $"{WouldSplit} {urls} have a leader or a quorum, although this one has removed them",
        $"To rejoin them, {paths.MoveAway} and start without the flag, with --initial-cluster-state=existing. "
            + GiveUpTheirs);

    public static Problem PairRuns(string url) => new(
        $"--force-new-cluster could split a pair with an arbiter: the member at {url} is running, and may have "
            + "continued alone",
        "Start without the flag. To give up the writes that only it has, stop it first");

    public static Problem LeftOn(string dir) => new(
        $"--force-new-cluster was left on: the previous start from {dir} had it too, and members have been added since",
        $"Start without the flag. If a quorum is gone for good again, {Remedies.Recover}");

    public static Problem BeforeCatchUp(DataPaths paths) => new(
        $"--force-new-cluster needs a log in which this member belongs to the cluster, but that in {paths.Data} ends "
            + "before it was added, or after it was removed",
        RecoverOrSalvage(paths));

    public static Problem DuringRecovery(DataPaths paths) => new(
        $"data directory {paths.Data} is incomplete: its log recovery has not finished", RecoverOrSalvage(paths));

    public static Problem FormerAddress(object id, string oldUrls, string urls) => new(
        $"this member keeps the peer URLs in its data, {oldUrls}, and new members would look for it there",
        $"Before adding any, run `etcdctl member update {id} --peer-urls {ShellWord.Of(urls)}`")
    { Cause = "A warning: the member was forced at another address" };

    private static string RecoverOrSalvage(DataPaths paths) => "Start without the flag. If a quorum is gone for good, "
        + $"{Remedies.Recover}, or salvage what is here with {paths.Salvage}";
}
