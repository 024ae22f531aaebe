namespace ActorEtcd.Store;

/// <summary>
/// One change of one key, for watchers and leases. <paramref name="Record"/> is the stored record (of a tombstone
/// the key only).
/// </summary>
internal readonly record struct StoreChange(
    Revision Revision, Bytes Key, ReadOnlyMemory<byte> Record, LeaseId PreviousLease, LeaseId NewLease, bool IsTombstone)
{
    /// <summary>If set, this stands for the deletion of all these keys, in order, and has no key of its own.</summary>
    public DeletedKeys? Deleted { get; init; }

    /// <summary>Stands for all changes up to a <see cref="StoreView.UnreportedRevision"/>, so that the batch reaches the watch hub.</summary>
    public static StoreChange Unreported(long revision) => new(new Revision(revision, 0), default, default, LeaseId.None, LeaseId.None, IsTombstone: true);
}
