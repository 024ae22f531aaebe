namespace ActorEtcd.Problems;

/// <summary>Data that is corrupt or incomplete, and its recovery.</summary>
internal static class CorruptionProblems
{
    private const string Runbook = "[restore or salvage](../operating/restore.md)";
    private const string NoQuorumPhrase = "there is no quorum of other members to recover from";
    private const string WaitForRecovery = "Wait for `this member votes again`";

    private const string CheckVolumes = "First check that its data and its WAL are on the volumes of its last run. ";

    private const string UseLastWal =
        "Start the member with the --wal-dir of its last run, or without one if it had none, and the same volumes";

    public static Problem NoQuorum(DataPaths paths, string fault, bool mayLackWal) => Unrecoverable(
        paths, fault, mayLackWal, $"start the other members and try again: {NoQuorumPhrase}. Otherwise",
        $"Too few peers are healthy. Without them, {Runbook}");

    public static Problem NoLeader(DataPaths paths, string fault, bool mayLackWal) => Unrecoverable(
        paths, fault, mayLackWal,
        $"try again: {NoQuorumPhrase}, because the other voters run but have no leader. If that lasts although they "
            + $"reach each other, {paths.MoveAway}, and start with --initial-cluster-state=existing. Otherwise",
        "The peers are cut off from each other, or need this member's vote after a membership change");

    public static Problem OfPair(DataPaths paths, string fault, bool mayLackWal) => Unrecoverable(
        paths, fault, mayLackWal,
        "start it again once the other member continues alone. If that member's log says that it waits for this one, "
            + "this directory may have the only copy of some writes: give both directories to `actor-etcd recover`, or",
        "This is a member of a [pair](../operating/arbiter.md)");

    public static Problem OfTwoVoters(DataPaths paths, string fault, bool mayLackWal) => Unrecoverable(
        paths, fault, mayLackWal,
        $"{paths.MoveAway}, and start with --initial-cluster-state=existing while the other voter runs: "
            + "one of two voters recovers only into an empty directory. If the other has lost its data too,",
        "One peer is too few");

    public static Problem OfOnlyVoter(DataPaths paths, string fault, bool mayLackWal) => Unrecoverable(
        paths, fault, mayLackWal, $"{Remedies.Recover}: there is no other voter to recover it from. Otherwise",
        "The other members are learners");

    public static Problem WithoutPeers(DataPaths paths, string fault, bool mayLackWal) => Unrecoverable(
        paths, fault, mayLackWal, "restore a backup, or", $"The member is alone or forced, so {Runbook}");

    public static Problem MissingWal(string walDir)
        => Problem.Brief($"its write-ahead log is not in {walDir}", UseLastWal) with
        { Cause = $"The WAL was deleted, or `--wal-dir` changed. If it is lost, {Runbook}" };

    public static Problem OtherWal(string file)
        => Problem.Brief($"{file} is not the log that this member wrote", UseLastWal) with
        { Cause = "The WAL is another cluster's" };

    public static Problem NothingLeft(string dir, string fault) => new(
        $"data directory {dir} is incomplete: {fault}, and no peer lists this member",
        "Start the other members, restore a backup with `etcdutl snapshot restore FILE --data-dir NEW_DIR`, or delete "
            + "the directory to start empty")
    { Cause = "Only remnants of a member are left" };

    public static Problem NoOtherMember(string salvageCommand) => new(
        "There is no other member to recover from",
        $"check the disk, then restore a backup, or salvage what is intact with {salvageCommand}")
    { Cause = $"A single member has stopped, because it may need a corrupt record. See {Runbook}" };

    public static Problem Repairing()
        => Problem.Brief("found corrupt data, recovering it from the other members", "Check the disk") with
        { Cause = "Corrupt records are replaced with a peer's while the member serves. `repaired segment` follows" };

    public static Problem Purging(string fault) => new(
        "dropping corrupt data that is already compacted, so no key is affected",
        $"Keep this member running until it logs 'purged a corrupt segment', and check the disk: {fault}")
    { Cause = "The segment is rewritten. A start before that ends [may need a peer](../internals/repair.md#purging)" };

    public static Problem Quarantined(string dir, string? reason) => Problem.Brief(
        $"quarantined this member's data in {dir}: {reason}",
        "Check the disk. Delete quarantines only after the recovery: an interrupted one is not resumed once an older "
            + "one is gone") with
    {
        Cause = "The files were moved to `member/damaged-N`, or to a `damaged-N` inside a `--wal-dir` or a directory "
            + "on another file system. They are never deleted automatically, so recovery needs space for a second copy",
    };

    public static Problem RecoversAtStart() => Problem.Brief(
        "recovering the log from the other members; this member neither votes nor serves until it has caught up",
        WaitForRecovery);

    public static Problem Recovers(object reason) => Problem.Brief(
        $"{reason}; this member recovers its log from the leader and serves no clients until then", WaitForRecovery);

    public static Problem RecoveryWaits(object members) => new(
        $"log recovery is waiting for {members}",
        "Start the other members, or remove those that are gone for good. If no quorum has its data, "
            + Remedies.Recover)
    { Cause = "Recovery needs a response from every other voter. A removal needs a quorum without this member" };

    /// <param name="mayLackWal">Whether the data may be intact, and only the WAL elsewhere.</param>
    /// <param name="step">Leads up to the last resort, a salvage.</param>
    private static Problem Unrecoverable(DataPaths paths, string fault, bool mayLackWal, string step, string cause)
    {
        var (state, condition) = mayLackWal
            ? ("cannot be used", $"{UseLastWal}. If its WAL is lost")
            : ("is corrupt", $"{(paths.Wal is null ? "" : CheckVolumes)}To get its data back");
        var salvage = (mayLackWal ? paths with { Wal = null } : paths).Salvage;
        return new(
            $"data directory {paths.Data} {state}: {fault}",
            $"{condition}, {step} salvage what is intact with {salvage}")
        { Cause = cause };
    }
}
