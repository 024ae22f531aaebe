namespace ActorEtcd.Store;

/// <summary>
/// A node of the key index. Nodes of the current batch (<see cref="Epoch"/> equals the tree's) belong to the writer. Others are shared
/// with readers and immutable, except that live keys gain newer changes.
/// </summary>
internal abstract class TreeNode(long epoch)
{
    /// <summary>Slots of a node.</summary>
    public const int Width = 128;

    public readonly long Epoch = epoch;

    public int Count;

    /// <summary>Bytes that all keys of the node begin with and that digests leave out.</summary>
    public int Skip;

    /// <summary>Keys below whose newest change is not a tombstone. Of a leaf, only the writer may read it.</summary>
    public int Live;

    /// <summary>
    /// No key below was created or deleted after this main revision, so <see cref="Live"/> holds from there on. That of
    /// a leaf may have risen since a reader's tree was frozen.
    /// </summary>
    public long LiveSince;

    /// <summary>The most memory that a copy of this node may cease to share with it, apart from keys.</summary>
    public abstract long HeapBytes { get; }

    public abstract TreeNode Clone(long epoch);
}
