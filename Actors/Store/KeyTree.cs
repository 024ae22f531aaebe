namespace ActorEtcd.Store;

/// <summary>The key index for readers, from any thread.</summary>
/// <param name="root">A frozen root. Live keys in it may gain newer changes.</param>
/// <param name="segments">The segments that hold the records.</param>
/// <param name="revision">The main revision at which the root was frozen. Later tombstones are hidden.</param>
internal readonly struct KeyTree(TreeNode root, SegmentTable segments, long revision)
{
    public SegmentTable Segments => segments;

    /// <summary>The number of live keys.</summary>
    public int Live { get; } = root.Live;

    /// <summary>
    /// The newest change of the key, or null when it has none since the last compaction. It may be after the
    /// reader's revision, in which case the reader follows the older changes.
    /// </summary>
    public RevisionNode? Find(ReadOnlySpan<byte> key)
    {
        var node = root;
        while (node is InnerNode inner)
        {
            node = inner.Slots[inner.ChildIndex(key)].Child;
        }

        var leaf = (LeafNode)node;
        var index = leaf.LowerBound(key);
        return leaf.Holds(index, key) ? HeadOf(leaf, index) : null;
    }

    /// <summary>The number of live keys below the given one.</summary>
    public int Rank(ReadOnlySpan<byte> key)
    {
        var rank = 0;
        var node = root;
        while (node is InnerNode inner)
        {
            var child = inner.ChildIndex(key);
            foreach (ref readonly var slot in inner.Slots[..child])
            {
                rank += slot.Live;
            }

            node = inner.Slots[child].Child;
        }

        var leaf = (LeafNode)node;
        for (var index = leaf.LowerBound(key) - 1; index >= 0; index--)
        {
            rank += leaf.Slots[index].IsTombstone && HeadOf(leaf, index).IsTombstone ? 0 : 1;
        }

        return rank;
    }

    /// <summary>The number of live keys in the range.</summary>
    public int CountLive(KeyBounds range)
    {
        if (range.IsSingle)
        {
            return Find(range.Start) is { IsTombstone: false } ? 1 : 0;
        }

        var end = range.IsUnbounded ? Live : Rank(range.End);
        return Math.Max(0, end - Rank(range.Start));
    }

    /// <summary>Visits the keys of the range in order, including deleted ones, until the visitor stops.</summary>
    /// <param name="range">The keys.</param>
    /// <param name="visitor">Receives each key with its newest change.</param>
    /// <param name="skipsDeleted">
    /// Skips subtrees without live keys, for a visitor of the tree's own revision. Otherwise each operation of a transaction would pay
    /// for all keys that were deleted since the last compaction.
    /// </param>
    public void Visit<TVisitor>(KeyBounds range, ref TVisitor visitor, bool skipsDeleted = false)
        where TVisitor : struct, IKeyVisitor, allows ref struct
    {
        if (!range.IsSingle)
        {
            VisitNode(root, range.Start, range, skipsDeleted, ref visitor);
        }
        else if (Find(range.Start) is { } head)
        {
            visitor.Visit(range.SingleKey, head);
        }
    }

    // A frozen leaf gains nothing on top of a tombstone, so the change below a later one is a put.
    private RevisionNode HeadOf(LeafNode leaf, int index)
    {
        var head = leaf.HeadOf(index, segments);
        return head.IsTombstone && head.Main > revision ? head.Prev!.Value : head;
    }

    private bool VisitNode<TVisitor>(
        TreeNode node, ReadOnlySpan<byte> start, KeyBounds range, bool skipsDeleted, ref TVisitor visitor)
        where TVisitor : struct, IKeyVisitor, allows ref struct
    {
        if (node is LeafNode leaf)
        {
            return VisitLeaf(leaf, start, range, ref visitor);
        }

        var slots = ((InnerNode)node).Slots;
        var first = start.IsEmpty ? 0 : ((InnerNode)node).ChildIndex(start);
        for (var index = first; index < slots.Length; index++)
        {
            if (index > first && !range.IsUnbounded && slots[index].Key.AsSpan().SequenceCompareTo(range.End) >= 0)
            {
                return false;
            }

            if (skipsDeleted && slots[index].Live == 0)
            {
                continue;
            }

            if (!VisitNode(slots[index].Child, index == first ? start : default, range, skipsDeleted, ref visitor))
            {
                return false;
            }
        }

        return true;
    }

    private bool VisitLeaf<TVisitor>(
        LeafNode leaf, ReadOnlySpan<byte> start, KeyBounds range, ref TVisitor visitor)
        where TVisitor : struct, IKeyVisitor, allows ref struct
    {
        var first = start.IsEmpty ? 0 : leaf.LowerBound(start);
        var last = range.IsUnbounded ? leaf.Count : leaf.LowerBound(range.End);
        for (var index = first; index < last; index++)
        {
            if (!visitor.Visit(leaf.Slots[index].Key, HeadOf(leaf, index)))
            {
                return false;
            }
        }

        return last == leaf.Count;
    }
}
