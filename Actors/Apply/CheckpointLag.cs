namespace ActorEtcd.Apply;

/// <summary>What has happened since the last durable checkpoint, as <see cref="CheckpointPolicy"/> needs it.</summary>
/// <param name="Entries">The applied entries.</param>
/// <param name="LogBytes">Their size.</param>
/// <param name="HeldBytes">What they and rewrites keep in memory.</param>
/// <param name="ReclaimedBytes">The size of the dropped segments, whose files a checkpoint would delete.</param>
/// <param name="HasPurged">Whether a corrupt segment was dropped.</param>
/// <param name="HasCompacted">Whether a compaction has ended, and the last checkpoint names a segment.</param>
/// <param name="Voters">The current number of voters.</param>
/// <param name="IsLogShort">The current <see cref="DiskSpace.IsLogShort"/>.</param>
/// <param name="IsLogLow">The current <see cref="DiskSpace.IsLogLow"/>.</param>
internal readonly record struct CheckpointLag(
    long Entries = 0,
    long LogBytes = 0,
    long HeldBytes = 0,
    long ReclaimedBytes = 0,
    bool HasPurged = false,
    bool HasCompacted = false,
    int Voters = 1,
    bool IsLogShort = false,
    bool IsLogLow = false);
