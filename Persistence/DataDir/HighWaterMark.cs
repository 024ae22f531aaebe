using ActorEtcd.Persistence.Journal;

namespace ActorEtcd.Persistence.DataDir;

/// <summary>A lower bound on what a data directory must contain.</summary>
/// <param name="Wal">The WAL reaches at least this far.</param>
/// <param name="Checkpoint">File name of a checkpoint, or empty. The newest checkpoint is this one or sorts after it.</param>
/// <param name="CheckpointCrc">Checksum of that file.</param>
/// <param name="NextQuarantine">
/// The first unused quarantine number. Release 0.1.0 starts a new WAL after a quarantine without resetting the mark, so the mark
/// is void once that release has used this number.
/// </param>
internal sealed record HighWaterMark(WalPosition Wal, string Checkpoint, uint CheckpointCrc, int NextQuarantine)
{
    /// <summary>The mark of a member that has written nothing yet.</summary>
    public static readonly HighWaterMark Zero = new(default, string.Empty, 0, 0);

    /// <summary>
    /// Whether the files begin after the marked one, so that nothing shows them to be this directory's WAL. Its own is
    /// trimmed only after a checkpoint, whose mark is in the newest file. Release 0.1.0 marks no checkpoint.
    /// </summary>
    public bool IsSkippedBy(IReadOnlyCollection<string> walFiles, string? newestCheckpoint) =>
        Wal.Files > 0
        && Path.GetFileName(newestCheckpoint ?? string.Empty) == Checkpoint
        && walFiles.Count > 0
        && walFiles.All(path => WalSegment.TryParse(path, out var file) && file.Sequence >= Wal.Files);
}
