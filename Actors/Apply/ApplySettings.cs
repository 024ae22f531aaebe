using ActorEtcd.Backup;
using ActorEtcd.Log;

namespace ActorEtcd.Apply;

/// <summary>Limits of the apply actor.</summary>
/// <param name="SnapshotCount">Applied entries after which a checkpoint is taken (etcd: <c>--snapshot-count</c>).</param>
internal sealed record ApplySettings(long SnapshotCount)
{
    public ICompactionObserver Compaction { get; init; } = SilentCompactionObserver.Instance;

    public IApplyObserver Observer { get; init; } = SilentApplyObserver.Instance;

    /// <summary>Bytes of applied entries after which a checkpoint is taken, so that recovery stays short.</summary>
    public long CheckpointBytes { get; init; } = 32L * 1024 * 1024;

    /// <summary>A larger replicated state is stored in separate segments instead of in the checkpoint manifest.</summary>
    public long StateInlineBytesMax { get; init; } = 4L * 1024 * 1024;

    /// <summary>The size of a state segment.</summary>
    public int StateSegmentBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>The most superseded revisions dropped, or records moved, in one turn.</summary>
    public const int UpkeepItems = 2000;

    /// <summary>A batch that takes longer to apply is reported as slow (etcd: <c>--warning-apply-duration</c>).</summary>
    public TimeSpan SlowBatch { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Updated when checkpoints keep failing.</summary>
    public DiskSpace Space { get; init; } = new();

    /// <summary>Receives the applied entries; null without continuous backup.</summary>
    internal BackupFeed? BackupFeed { get; init; }

    /// <summary>The size of the <see cref="Watch.HubBacklog"/>.</summary>
    internal long WatchBacklogBytes { get; init; } = long.MaxValue;

    /// <summary>Whether a follower is catching up from this member's segments.</summary>
    internal Func<bool> IsSendingCheckpoint { get; init; } = static () => false;

    /// <summary>The size of Raft's <see cref="Window"/>.</summary>
    internal long WindowBytes { get; init; } = long.MaxValue;

    internal CheckpointProgress Progress { get; init; } = new();

    /// <summary>Seeds the <see cref="CheckpointJitter"/>.</summary>
    internal MemberId Member { get; init; }

    /// <summary>Delay before retrying a failed checkpoint.</summary>
    public static readonly TimeSpan CheckpointRetry = TimeSpan.FromSeconds(5);

    /// <summary>Missed checkpoints after which writes are refused to stop the log from growing.</summary>
    public const int CheckpointsMissedMax = 4;

    /// <summary>Interval of the periodic check for segments to rewrite.</summary>
    public static readonly TimeSpan UpkeepInterval = TimeSpan.FromSeconds(1);
}
