using ActorEtcd.Problems;

namespace ActorEtcd;

/// <summary>
/// What replicated state takes of the heap, in bytes, with the spare capacity of its collections. The memory quota
/// counts these estimates, because the heap's own size includes garbage, buffers and an embedding application's
/// objects. They decide no log entry.
/// </summary>
internal static class MemoryCost
{
    /// <summary>A key in the index, without its bytes and its changes.</summary>
    public const int Key = 112;

    /// <summary>An array without its elements, and the most that they are rounded up by.</summary>
    public const int ArrayHeader = 32;

    /// <summary>A put or delete that is not compacted: 41 bytes, and compacted ones that its leaf still has.</summary>
    public const int Change = 48;

    /// <summary>
    /// Added for each change of the largest leaf. A compaction or a split copies a leaf's changes while readers hold
    /// the original, and the history of a few busy keys can be nearly the whole index.
    /// </summary>
    public const int CopiedChange = 24;

    /// <summary>A key while its delete is applied: the tombstone, the result, and a margin for the index.</summary>
    public const int Deletion = 160;

    /// <summary>A lease, with its timer on the leader.</summary>
    public const int Lease = 384;

    /// <summary>A key in its lease's set, without its bytes.</summary>
    public const int LeasedKey = 88;

    /// <summary>A user, role or permission, without its names and keys.</summary>
    public const int AuthItem = 256;

    /// <summary>
    /// The v2 store keeps UTF-16 strings, and counts UTF-8. Half as much again allows for its copies: each checkpoint
    /// encodes it, and it stays in memory while the leader's is loaded.
    /// </summary>
    public const int V2Factor = 3;

    public const string OutOfMemory = ResourceProblems.KeysTooLargeLine;

    public const string FullHeap = ResourceProblems.FullHeapLine;

    public static long OfNewKey(int length) => length + Key + Change;
}
