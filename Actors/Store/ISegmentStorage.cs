using System.Diagnostics.CodeAnalysis;

namespace ActorEtcd.Store;

/// <summary>
/// Thread-safe storage of segments. <see cref="Create"/> and <see cref="Drop"/> do no I/O, so the apply actor may call them. The other
/// methods may block and need a blocking I/O dispatcher.
/// </summary>
internal interface ISegmentStorage
{
    /// <summary>Whether <see cref="Open"/> has left verifying some segments to <see cref="VerifyNext"/>.</summary>
    internal bool HasUnverified => false;

    /// <summary>No segment has a higher id yet.</summary>
    internal long NewestId => long.MaxValue;

    /// <summary>Gives no new segment an id that the manifest names, even if that segment's file was missing.</summary>
    internal void SkipIdsOf(StoreManifest manifest)
    {
    }

    /// <summary>A new, empty segment to append to.</summary>
    Segment Create(int capacity);

    /// <summary>
    /// Opens and verifies a segment, truncated to the manifest's length. A larger capacity makes it appendable. It always returns a new
    /// object, because readers of a store that is being replaced still use the old one. Throws <see cref="SegmentCorruptedException"/>
    /// and <see cref="SegmentUnreadableException"/>. A segment whose records are verified on each read may be left to
    /// <see cref="VerifyNext"/>.
    /// </summary>
    Segment Open(SegmentInfo info, int capacity);

    /// <summary>Finds an open segment by id.</summary>
    bool TryGet(long id, [NotNullWhen(true)] out Segment? segment);

    /// <summary>Finds a sealed, durable segment with the same content as another member's.</summary>
    bool TryFindSame(SegmentInfo info, [NotNullWhen(true)] out SegmentInfo? own);

    /// <summary>
    /// As <see cref="TryFindSame"/>, and keeps the file until <see cref="Release"/>, even if the store drops it.
    /// </summary>
    internal bool TryReserve(SegmentInfo info, [NotNullWhen(true)] out SegmentInfo? own) => TryFindSame(info, out own);

    /// <summary>Ends a reservation. A received segment that has not been opened is deleted.</summary>
    internal void Release(long id)
    {
    }

    /// <summary>The durable bytes of a growing segment that begins at the same revision as a peer's, if any.</summary>
    internal ReadOnlyMemory<byte> FindPrefix(SegmentInfo remote) => default;

    /// <summary>The space that is left for segments; null if it is unknown.</summary>
    /// <param name="wanted">If less is left, deleted segments that readers still map are freed first.</param>
    internal long? FreeBytes(long wanted) => null;

    /// <summary>
    /// Fsyncs the manifest's segments and returns the manifest with their checksums. After a <see cref="SegmentWriteException"/> it
    /// must not be called again, unless the disk was merely full.
    /// </summary>
    StoreManifest Flush(StoreManifest manifest);

    /// <summary>
    /// Frees the memory of sealed segments by writing them before their checkpoint, if the disk has space. The apply
    /// actor waits for it within a large delete, which could otherwise exhaust the memory.
    /// </summary>
    /// <returns>False if the disk is full.</returns>
    /// <exception cref="SegmentWriteException">The disk has failed.</exception>
    internal bool TrySpill(IEnumerable<Segment> segments) => true;

    /// <summary>Marks a segment as unused by the store. A durable manifest may still refer to it.</summary>
    void Drop(Segment segment);

    /// <summary>The same for a corrupt segment that could not be opened.</summary>
    internal void DropUnopened(long id)
    {
    }

    /// <summary>Immediately deletes a segment that no manifest has referred to.</summary>
    void Discard(Segment segment);

    /// <summary>The manifest is durable: deletes dropped segments that it does not name.</summary>
    void Retain(StoreManifest manifest);

    /// <summary>Deletes segments that no manifest refers to. Call it at start-up, before other segments are in use.</summary>
    void DeleteOrphans(StoreManifest manifest);

    /// <summary>
    /// Verifies the next sealed, durable segment after the given id against the disk. Returns null after the last, or if there is no
    /// disk. Throws <see cref="SegmentCorruptedException"/>, or <see cref="SegmentUnreadableException"/> for a failure that does not
    /// indicate corruption.
    /// </summary>
    SegmentInfo? VerifyNext(long after) => null;

    /// <summary>
    /// The readable bytes of a corrupt segment, zero-filled to its full length; null if the storage does not support repair.
    /// </summary>
    byte[]? ReadDamaged(SegmentInfo info) => null;

    /// <summary>
    /// Durably replaces a segment with verified content, without disturbing readers. A <see cref="SegmentWriteException"/> leaves it
    /// unchanged.
    /// </summary>
    void Mend(SegmentInfo info, ReadOnlyMemory<byte> content) => throw new NotSupportedException();

    /// <summary>A segment to be filled with the bytes of another member's segment.</summary>
    ISegmentReceiver Receive(SegmentInfo remote);
}
