using ActorEtcd.Log;

namespace ActorEtcd.Apply;

/// <summary>Decides when a checkpoint is due. It is immutable, and reads neither a clock nor the store.</summary>
/// <param name="Settings">Only their limits are used.</param>
/// <param name="Index">The index of the last durable checkpoint.</param>
internal sealed record CheckpointPolicy(ApplySettings Settings, long Index)
{
    /// <summary>How much more often checkpoints are taken while the WAL is short of space.</summary>
    private const int ShortLogSpeedup = 8;

    private static readonly TimeSpan CompactionInterval = TimeSpan.FromMinutes(1);

    /// <summary>Raft waits for a checkpoint at this index or a later one.</summary>
    public long NeededIndex { get; init; }

    /// <summary>The size of the state beside the store, if the last checkpoint wrote it to segments; else 0.</summary>
    public long StateBytes { get; private init; }

    public bool IsInProgress { get; private init; }

    /// <summary>Whether the last checkpoint that ended has failed, also while the next is in progress.</summary>
    public bool HasFailed { get; private init; }

    private TimeSpan PausedUntil { get; init; } = TimeSpan.MinValue;

    private TimeSpan NextTrimAt { get; init; } = TimeSpan.MinValue;

    private TimeSpan NextCompactionAt { get; init; } = TimeSpan.MinValue;

    /// <summary>Each checkpoint rewrites the whole state, so a large one waits for as many log bytes.</summary>
    private long IntervalBytes => Math.Max(Settings.CheckpointBytes, StateBytes);

    public bool IsDue(in CheckpointLag lag, TimeSpan now) => !IsInProgress
        && now >= PausedUntil
        && (HasFailed
            || Index < NeededIndex
            || IsBehindBy(lag.Voters > 2 ? CheckpointJitter.ShareAfter(Index, Settings.Member) : 1, lag)
            || IsDueForWindow(lag.HeldBytes)
            || FreesSpace(lag, now)
            || lag.HasPurged
            || AllowsPurgeAtStart(lag, now));

    /// <summary>Whether the log has grown by this multiple of the interval between checkpoints.</summary>
    public bool IsBehindBy(double intervals, in CheckpointLag lag) =>
        lag.Entries >= intervals * Settings.SnapshotCount || lag.LogBytes >= intervals * IntervalBytes;

    public bool IsDueForWindow(long heldBytes) => heldBytes >= Settings.WindowBytes / Window.CheckpointDivisor;

    public CheckpointPolicy Begun(TimeSpan now, bool savesCompaction) => this with
    {
        IsInProgress = true,
        NextTrimAt = now + ApplySettings.CheckpointRetry,
        NextCompactionAt = savesCompaction ? now + CompactionInterval : NextCompactionAt,
    };

    /// <summary>The leader's checkpoint may have been installed meanwhile, so the index never goes back.</summary>
    public CheckpointPolicy Taken(long index, long stateBytes) =>
        this with { Index = Math.Max(Index, index), StateBytes = stateBytes, IsInProgress = false, HasFailed = false };

    public CheckpointPolicy Failed(TimeSpan now) => Paused(now) with { IsInProgress = false, HasFailed = true };

    public CheckpointPolicy Paused(TimeSpan now) => this with { PausedUntil = now + ApplySettings.CheckpointRetry };

    // Dropping a segment copies nothing, so a quiet member would have no other reason to delete its file.
    private bool FreesSpace(in CheckpointLag lag, TimeSpan now) => lag.ReclaimedBytes >= IntervalBytes
        || (lag.IsLogShort && lag.LogBytes >= Math.Max(Settings.CheckpointBytes / ShortLogSpeedup, StateBytes))
        || (lag.IsLogLow && now >= NextTrimAt);

    // A start can purge only what its checkpoint shows to be compacted, and a sole voter has no peer to recover from.
    private bool AllowsPurgeAtStart(in CheckpointLag lag, TimeSpan now) =>
        lag is { HasCompacted: true, Voters: 1 } && StateBytes == 0 && now >= NextCompactionAt;
}
