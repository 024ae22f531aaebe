using ActorEtcd.Messages;

namespace ActorEtcd.Host.Member.Runtime;

/// <summary>
/// The numbers, times and switches that a server and an embedded node both have. The flags, their help and both readers
/// come from these rows.
/// </summary>
internal static class SettingTable
{
    // Fields are initialized from the top, so this one stays first.
    private static readonly List<Setting> Rows = [];

    public static readonly Setting<long> SnapshotCount = Add<long>(new("snapshot-count", 10_000)
    {
        ZeroMeans = 10_000,
        Heirs = Heirs.All,
        Section = "Member",
        Help = "Number of applied entries between two checkpoints; up to a quarter fewer with three or more voters.",
    });

    public static readonly Setting<int> CatchUpEntries = Add<int>(new("snapshot-catchup-entries", 5_000)
    {
        IsLimit = true,
        Key = "raft.catch-up-entries",
        ZeroMeans = 5_000,
        Heirs = Heirs.All,
        Section = "Member",
        Help = "Number of log entries to keep before a checkpoint for slow followers.",
    });

    public static readonly Setting<int> SnapshotsMax = Add<int>(new("max-snapshots", 5)
    {
        IsLimit = true,
        ZeroMeans = int.MaxValue,
        Heirs = Heirs.All,
        Section = "Member",
        Help = "Maximum number of checkpoints to keep; 0 is unlimited.",
    });

    public static readonly Setting<TimeSpan> HeartbeatInterval = Add<TimeSpan>(new(
        "heartbeat-interval", TimeSpan.FromMilliseconds(100))
    {
        IsInMilliseconds = true,
        IsInterval = true,
        Heirs = Heirs.All,
        Section = "Member",
        Help = "Heartbeat interval in milliseconds.",
    });

    public static readonly Setting<TimeSpan> ElectionTimeout = Add<TimeSpan>(new(
        "election-timeout", TimeSpan.FromMilliseconds(1000))
    {
        IsInMilliseconds = true,
        IsInterval = true,
        Heirs = Heirs.All,
        Section = "Member",
        Help = "Election timeout in milliseconds.",
    });

    public static readonly Setting<bool> ShortFirstElection = Add<bool>(new("initial-election-tick-advance", true)
    {
        Heirs = Heirs.All,
        Section = "Member",
        Help = "Skip part of the first election timeout when a member starts.",
    });

    public static readonly Setting<long> QuotaBytes = Add<long>(new("quota-backend-bytes", 0)
    {
        Key = "quota-bytes",
        IsSize = true,
        IsSigned = true,
        Min = long.MinValue,
        ZeroMeans = 2L * 1024 * 1024 * 1024,
        NegativeMeans = long.MaxValue / 2,
        Heirs = Heirs.All,
        Section = "Member",
        Help = "Limit in bytes of the keys and their history, above which puts are refused; 0 means 2 GiB.",
    });

    public static readonly Setting<int> TxnOpsMax = Add<int>(new("max-txn-ops", 128)
    {
        IsLimit = true,
        Heirs = Heirs.All,
        Section = "Member",
        Help = "Maximum number of operations in a transaction.",
    });

    public static readonly Setting<int> RequestBytesMax = Add<int>(new("max-request-bytes", 1536 * 1024)
    {
        IsLimit = true,
        IsSize = true,
        Max = int.MaxValue / 2,
        Heirs = Heirs.All,
        Section = "Member",
        Help = "Maximum size of a client request in bytes.",
    });

    public static readonly Setting<bool> StrictReconfigurationCheck = Add<bool>(new("strict-reconfig-check", true)
    {
        Heirs = Heirs.All,
        Section = "Clustering",
        Help = "Refuse membership changes that would lose the quorum.",
    });

    public static readonly Setting<int> LearnersMax = Add<int>(new("max-learners", 1)
    {
        IsLimit = true,
        IsSigned = true,
        Heirs = Heirs.All,
        Section = "Clustering",
        Help = "Maximum number of learners in the cluster.",
    });

    public static readonly Setting<bool> AutoPromoteLearners = Add<bool>(new("auto-promote-learners", false)
    {
        Heirs = Heirs.All,
        Section = "Clustering",
        Help = "While this member is the leader, promote learners that have stayed caught up. Set it on every member.",
    });

    public static readonly Setting<bool> PreVote = Add<bool>(new("pre-vote", true)
    {
        Heirs = Heirs.All,
        Section = "Clustering",
        Help = "Run a pre-vote before each election, so that a member that returns does not disrupt the leader. "
            + "The first election after a start has one even if this is false.",
    });

    public static readonly Setting<int> LeaderPriority = Add<int>(new("leader-priority", 0)
    {
        IsSigned = true,
        Heirs = Heirs.SameMember,
        Section = "Clustering",
        Help = "Of equally healthy voters, the one with the highest priority leads. 0 is the lowest.",
    });

    public static readonly Setting<long> RevisionBump = Add<long>(new("bump-revision", BumpRequest.DefaultAmount)
    {
        Max = BumpRequest.AmountMax,
        Heirs = Heirs.None,
        Section = "Clustering",
        Help = "How far a forced start, or the first start on a snapshot, raises the revision and compacts; "
            + "0 keeps it, as in etcd.",
    });

    public static readonly Setting<TimeSpan> WarningApplyDuration = Add<TimeSpan>(new(
        "warning-apply-duration", TimeSpan.FromMilliseconds(100))
    {
        Heirs = Heirs.All,
        Section = "Logging",
        Help = "Log a warning when it takes longer to apply a batch of requests.",
    });

    public static readonly Setting<TimeSpan> CorruptCheckTime = Add<TimeSpan>(new("corrupt-check-time", TimeSpan.Zero)
    {
        Heirs = Heirs.All,
        Section = "Features",
        Help = "Interval between comparisons of the whole store among members; 0 disables them.",
    });

    public static readonly Setting<TimeSpan> WatchProgressInterval = Add<TimeSpan>(new(
        "watch-progress-notify-interval", TimeSpan.FromMinutes(10))
    {
        IsInterval = true,
        ZeroMeans = TimeSpan.FromMinutes(10),
        Heirs = Heirs.All,
        Section = "Features",
        Help = "Interval between progress notifications on idle watches.",
    });

    public static IReadOnlyList<Setting> All => Rows;

    private static Setting<T> Add<T>(Setting<T> row)
        where T : struct, IComparable<T>
    {
        Rows.Add(row);
        return row;
    }
}
