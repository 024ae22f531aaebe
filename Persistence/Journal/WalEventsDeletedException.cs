namespace ActorEtcd.Persistence.Journal;

/// <summary>
/// Recovery asks for events that were deleted after a snapshot covered them: the snapshot is gone or unreadable, and
/// the log no longer holds what it replaced.
/// </summary>
/// <param name="snapshotCorruption">Why the snapshot that covered them was rejected, if one was found.</param>
internal sealed class WalEventsDeletedException(string persistenceId, long fromSequenceNr, long deletedTo, string? snapshotCorruption)
    : CorruptedDataException(
        $"events of {persistenceId} from {fromSequenceNr} on are needed, but those up to {deletedTo} were deleted"
        + (snapshotCorruption is null ? string.Empty : $"; {snapshotCorruption}"))
{
    public override bool IsDeletion => true;

    public string PersistenceId { get; } = persistenceId;

    public long FromSequenceNr { get; } = fromSequenceNr;

    public long DeletedTo { get; } = deletedTo;
}
