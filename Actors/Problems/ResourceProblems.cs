namespace ActorEtcd.Problems;

/// <summary>A member's disk, memory, processor and file descriptors.</summary>
internal static class ResourceProblems
{
    // These two are constants, because they are needed when nothing can be allocated.
    public const string FullHeapLine = $"{FullHeapStatement}; {FullHeapRemedy}";
    public const string KeysTooLargeLine = $"{KeysTooLargeStatement}; {KeysTooLargeRemedy}";

    public const string FreeSpace = "[Free space](../operating/space.md#free-space), or enlarge the volume";

    public const string CheckDisk =
        "[Check its disk](../operating/sick-members.md#a-hung-disk), and stop no other member";

    private const string FullHeapStatement = "the heap is full";
    private const string KeysTooLargeStatement = "the keys do not fit in memory";

    private const string FullHeapRemedy =
        "raise the memory limit or DOTNET_GCHeapHardLimit, and start this member again with its data";

    private const string KeysTooLargeRemedy =
        "raise the memory limit, to about 1 GiB for each million keys, and try again";

    private const string AboveQuota =
        "The store is far above the [memory quota](../operating/sizing.md#the-memory-quota). The data is intact";

    private const string PutsRejected = "Puts and lease grants are rejected; deletes, compaction and reads work";

    public static Problem FullVolume() => new(
        "the data volume is full, refusing writes that add data",
        "enlarge the volume, or free space on it. If the store fills it, and no other files, run "
            + "'etcdctl compact', and delete keys only if that frees too little")
    { Cause = $"{PutsRejected}. See [free space](../operating/space.md#free-space)" };

    public static Problem WalNearlyFull()
        => Problem.Brief("the write-ahead log is nearly out of space, refusing writes that add data", FreeSpace) with
        { Cause = PutsRejected };

    public static Problem WalFull() => Problem.Brief(
        "no space left for the write-ahead log: pending writes wait and new ones are refused; reads continue",
        FreeSpace) with
    { Cause = "A leader transfers leadership. The member resumes by itself" };

    public static Problem FetchFailed(object index, string reason) => Problem.Brief(
        $"failed to fetch the checkpoint at {index}: {reason}",
        "Follow the reason. The member needs space for its old data and the new; if that cannot be had, "
            + "[replace the disk](../operating/cluster.md#replace-a-disk)") with
    { Cause = "This member is far behind, and cannot copy the leader's data. It tries again at least every 30 s" };

    public static Problem CheckpointFailed(object index, string reason)
        => Problem.Brief($"failed to save snapshot at index {index}: {reason}", "Free space, or check the disk") with
        { Cause = "The checkpoint is retried every 5 s, and the WAL grows meanwhile" };

    public static Problem WalFailed(string walDir)
        => Problem.Brief($"the write-ahead log in {walDir} failed", "Check or replace the disk, then restart") with
        { Cause = "A write or fsync failed. The member stops, because that data may not be on disk" };

    public static Problem Moved(string dir) => new(
        $"{dir} was moved, deleted or replaced while the member was running",
        "put the intended data in place, then start the member again")
    { Cause = "The member stops, and leaves the new directory untouched" };

    public static Problem StalledDisk(object time, object id) => Problem.Brief(
        $"the disk has not finished a write for {time} ms, transferring leadership to member {id}", CheckDisk);

    public static Problem CannotServe(string reason) => Problem.Brief(
        $"refusing requests that need a quorum: this member {reason}",
        "[Find the cause](../operating/sick-members.md#a-member-that-cannot-serve)") with
    { Cause = "The member is cut off, lags, or its disk hangs" };

    public static Problem LateHeartbeat(object time, object interval) => Problem.Brief(
        $"failed to send out heartbeat on time: {time} ms after the last instead of {interval}; the machine or its "
            + "disk is overloaded",
        "Give the leader more CPU or a dedicated disk, or raise --election-timeout");

    public static Problem FullHeap() => new(FullHeapStatement, FullHeapRemedy) { Cause = AboveQuota };

    public static Problem KeysTooLarge() => new(KeysTooLargeStatement, KeysTooLargeRemedy) { Cause = AboveQuota };

    public static Problem OpenFiles(object? address) => new(
        $"cannot accept connections on {address}: too many open files",
        "Raise the limit of open files, which is LimitNOFILE under systemd, and restart this member")
    {
        Cause = "The process or the machine is out of file descriptors. New connections wait, open ones work, and the "
            + "member stops if it cannot open its WAL. The [budget for clients](limits.md#client-budgets) is set at "
            + "the start",
    };
}
