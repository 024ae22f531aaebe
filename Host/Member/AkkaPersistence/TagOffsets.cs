namespace ActorEtcd.Host.Member.AkkaPersistence;

/// <summary>
/// The total order of tagged events: by the revision of their transaction, then by their position in it.
/// </summary>
/// <remarks>
/// A writer does not know its revision, so it cannot put it in a key, and a shared counter would let only one writer succeed per round
/// trip. Tag entries are therefore keyed by a bucket: the revision of the previous tagged transaction, divided by
/// <see cref="BucketRevisions"/>. A comparison on the tag clock enforces this. Buckets thus follow revision order, writers conflict only
/// when the bucket changes, and a reader sorts one bucket at a time. Only the last transaction of a bucket can lie beyond its revisions.
/// </remarks>
internal static class TagOffsets
{
    public const long BucketRevisions = 512;

    /// <summary>A request of 8 MiB holds fewer events than this.</summary>
    public const long Positions = 1 << 20;

    private const long Slots = BucketRevisions + 1;

    public static long BucketAfter(long clockRevision) => clockRevision / BucketRevisions;

    public static long BucketOf(long offset) => offset / Positions / Slots;

    public static long Of(long bucket, long revision, long position)
        => (((bucket * Slots) + Math.Min(revision - (bucket * BucketRevisions), BucketRevisions)) * Positions) + position;
}
