using System.Runtime.CompilerServices;

namespace ActorEtcd.Store;

/// <summary>A key and its newest change, which may be after the revision of the reader.</summary>
internal struct LeafSlot
{
    public ulong Digest;
    public byte[] Key;

    /// <summary>How many of the oldest changes in the key's chain are compacted. Older views still read them.</summary>
    public int Dropped;

    // Twice the index of the change in the leaf's list, and one more for a tombstone.
    private int _head;

    public readonly int Head => Volatile.Read(in _head) >> 1;

    public readonly bool IsTombstone => (Volatile.Read(in _head) & 1) != 0;

    public void SetHead(int index, bool isTombstone) => Volatile.Write(ref _head, (index << 1) | (isTombstone ? 1 : 0));
}

[InlineArray(TreeNode.Width)]
internal struct LeafSlots
{
    private LeafSlot _first;
}
