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
    /// The member keeps the marked record in its WAL, unless <see cref="HighWaterMarkWriter.TruncatedName"/> says
    /// otherwise. Earlier releases do not, and drop this field when they write the mark.
    /// </summary>
    public bool IsKept { get; init; }

    /// <summary>
    /// Whether the files begin after a record that this directory's WAL contains. Release 0.1.0 trims without changing
    /// the mark, which a newer checkpoint than the marked one shows.
    /// </summary>
    public bool IsSkippedBy(IEnumerable<string> walFiles, string? newestCheckpoint) =>
        IsKept
        && Path.GetFileName(newestCheckpoint ?? string.Empty) == Checkpoint
        && walFiles.All(path => WalSegment.TryParse(path, out var file) && file.FirstRecord > Wal.Records);
}
