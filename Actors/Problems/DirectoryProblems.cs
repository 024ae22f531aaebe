namespace ActorEtcd.Problems;

/// <summary>Starts with a data directory that is not the intended one, or that etcd has touched.</summary>
internal static class DirectoryProblems
{
    public static Problem Locked(string dir, string file) => Problem.Brief(
        $"{dir} is in use by another process, whose id is in {file}", "Stop that member, or correct --data-dir");

    public static Problem DanglingLink(string link, string target) => new(
        $"{link} is a symbolic link to {target}, which is missing or not an accessible directory",
        "mount that volume or correct the link, then try again");

    public static Problem DataNearby(string dir, string otherDir) => new(
        $"data directory {dir} is empty, but there is data of this member in {otherDir}",
        $"Start with --data-dir {ShellWord.Of(otherDir)} (data-dir in a YAML file). "
            + $"To serve an empty store instead, move the folder member out of {otherDir}")
    { Cause = "`--name` or `--data-dir` has changed, or a configuration file has replaced it" };

    public static Problem TooDeep(string dir, string? parent)
        => new(
            $"{dir} is the member directory of another data directory",
            $"start with --data-dir {ShellWord.Of(parent ?? "")}");

    public static Problem LooseFiles(string memberDir) => new(
        "it holds a member's files, which belong in its subdirectory member",
        $"move them to {memberDir}, or correct --data-dir");

    public static Problem Foreign(DataPaths paths, string reason)
        => new($"data directory {paths.Data} cannot be used: {reason}", $"To salvage its data, run {paths.Salvage}")
        { Cause = "First look up the reason, which has a row of its own" };

    public static Problem OtherMember(object id, string name) => new(
        $"its files belong to member {id}, not to {name}",
        "check --data-dir and --wal-dir, or start with empty directories and --initial-cluster-state=existing");

    public static Problem ForeignWal(string walDir, string file, string owner, string member) => new(
        $"the write-ahead log in {walDir} does not match {file}: it belongs to {owner}, not to {member}",
        "check --data-dir and --wal-dir");

    public static Problem PlacedSnapshot(string file) => new(
        $"the snapshot {file} is next to the member's own data",
        $"move that snapshot elsewhere, or restore it with `etcdutl snapshot restore {ShellWord.Of(file)} "
        + "--data-dir NEW_DIR`")
    { Cause = "A snapshot was copied to `member/snap/db` of a directory in use" };

    public static Problem JoinWithSnapshot(string dir) => new(
        $"{dir} holds a snapshot at member/snap/db, which can only start a new cluster",
        "remove it to join the existing cluster, or stop all members and run `etcdutl snapshot restore` on each");

    public static Problem BothPrograms(string memberDir, string migrateCommand, string etcdFiles) => new(
        $"{memberDir} holds data of both etcd and ActorEtcd, and each may have writes that the other lacks",
        $"To continue with etcd's data, run {migrateCommand} and start on NEW_DIR. To discard it instead, move "
            + $"{etcdFiles} elsewhere")
    { Cause = "etcd has run here [since the conversion](../operating/migration.md#after-going-back-in-place)" };

    public static Problem RenamedByEtcd(string dir, string suffix, string files) => new(
        $"data directory {dir} cannot be used: etcd was started on it and has renamed files, whose data is intact",
        $"Remove the suffix {suffix} from each, replacing the empty WAL file, and start again: {files}")
    {
        Cause = "etcd 3.5 or later was "
            + "[started here by mistake](../operating/migration.md#if-etcd-was-started-on-a-converted-directory)",
    };

    public static Problem EtcdWal(string walDir, string file, string flag, string migrateCommand) => new(
        $"{walDir} holds a write-ahead log of etcd, but etcd's database {file} is missing",
        $"check {flag}, or put the database back and run {migrateCommand}. If etcd's data is not needed, move its "
            + $"*.wal files out of {walDir}")
    { Cause = "`--wal-dir` is etcd's, or etcd's database was removed" };

    public static Problem OnlyOriginals(string keptDir, string memberDir, string snapDir, string walDir) => new(
        $"it holds only {keptDir}, etcd's files from before a conversion, and the converted data in {memberDir} is "
            + "gone",
        "Put that data back, restore a backup with `etcdutl snapshot restore FILE --data-dir NEW_DIR`, or start with "
            + "--initial-cluster-state=existing to get the data from the other members. To lose every write since the "
            + $"conversion, move etcd's files back to {snapDir} and {walDir}; to start empty, move {keptDir} "
            + "elsewhere");

    public static Problem NotConverted(string reason) => new(
        $"etcd's data was not converted, because {reason}",
        "replace the certificate or the CA file, or convert without this check by `etcdutl migrate`");

    public static Problem StandbyOnEtcdData(string dir) => new(
        $"--standby-of needs an empty data directory, but {dir} holds the data of an etcd member",
        "give another --data-dir");

    public static Problem EtcdLeftover(string file) => Problem.Brief(
        $"ignoring a database that etcd left in this data directory; renamed it to {file}",
        "Delete the renamed file") with
    { Cause = "A warning: etcd was started here by mistake, and the data is intact" };
}
