namespace ActorEtcd.Persistence.Snapshots;

/// <summary>A snapshot file is corrupt.</summary>
internal sealed class SnapshotCorruptedException(string file, long offset, string reason, Exception? cause = null)
    : CorruptedDataException($"snapshot {file} is corrupt at offset {offset}: {reason}", cause);
