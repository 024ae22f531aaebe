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

    /// <summary>The same at an older revision. It reads only leaves that have gained or lost a key since.</summary>
    public int CountAt(KeyBounds range, long main) => range.IsSingle
        ? Find(range.Start)?.At(main) is { IsTombstone: false } ? 1 : 0
        : CountIn(root, range.Start, range.IsUnbounded ? default : range.End, main);

    /// <summary>Visits the keys of the range in order, including deleted ones, until the visitor stops.</summary>
    /// <param name="range">The keys.</param>
    /// <param name="visitor">Receives each key with its newest change.</param>
    /// <param name="skipsDeleted">
    /// Skips subtrees without live keys. Otherwise each operation of a transaction would pay
    /// for all keys that were deleted since the last compaction.
    /// </param>
    /// <param name="main">The revision at which keys count as live, if that is not the tree's own.</param>
    /// <param name="descends">Begins with the last key.</param>
    public void Visit<TVisitor>(
        KeyBounds range,
        ref TVisitor visitor,
        bool skipsDeleted = false,
        long main = long.MaxValue,
        bool descends = false)
        where TVisitor : struct, IKeyVisitor, allows ref struct
    {
        if (!range.IsSingle)
        {
            var walk = new Walk(skipsDeleted ? main : long.MinValue, descends ? -1 : 1);
            VisitNode(root, range.Start, range.IsUnbounded ? default : range.End, walk, ref visitor);
        }
        else if (Find(range.Start) is { } head)
        {
            visitor.Visit(range.SingleKey, head);
        }
    }

    // Here and below, an empty start or end means that the node lies wholly within that bound.
    private static (int First, int Last) SlotsOf(TreeNode node, ReadOnlySpan<byte> start, ReadOnlySpan<byte> end)
        => node is LeafNode leaf
            ? (start.IsEmpty ? 0 : leaf.LowerBound(start), (end.IsEmpty ? leaf.Count : leaf.LowerBound(end)) - 1)
            : (start.IsEmpty ? 0 : ((InnerNode)node).ChildIndex(start),
                end.IsEmpty ? node.Count - 1 : ((InnerNode)node).ChildIndex(end));

    // A frozen leaf gains nothing on top of a tombstone, so the change below a later one is a put.
    private RevisionNode HeadOf(LeafNode leaf, int index)
    {
        var head = leaf.HeadOf(index, segments);
        return head.IsTombstone && head.Main > revision ? head.Prev!.Value : head;
    }

    private int CountIn(TreeNode node, ReadOnlySpan<byte> start, ReadOnlySpan<byte> end, long main)
    {
        var (count, (first, last)) = (0, SlotsOf(node, start, end));
        for (var index = first; index <= last; index++)
        {
            if (node is LeafNode leaf)
            {
                count += HeadOf(leaf, index).At(main) is { IsTombstone: false } ? 1 : 0;
                continue;
            }

            var slot = ((InnerNode)node).Slots[index];
            var from = index == first ? start : default;
            var to = index == last ? end : default;
            var isKnown = from.IsEmpty && to.IsEmpty && slot.Child.LiveSince <= main;
            count += isKnown ? slot.Live : CountIn(slot.Child, from, to, main);
        }

        return count;
    }

    private bool VisitNode<TVisitor>(
        TreeNode node, ReadOnlySpan<byte> start, ReadOnlySpan<byte> end, Walk walk, ref TVisitor visitor)
        where TVisitor : struct, IKeyVisitor, allows ref struct
    {
        var (first, last) = SlotsOf(node, start, end);
        var leaf = node as LeafNode;
        for (var index = walk.Step > 0 ? first : last; index >= first && index <= last; index += walk.Step)
        {
            if (leaf is not null)
            {
                if (!visitor.Visit(TVisitor.ReadsKeys ? leaf.Slots[index].Key : Bytes.Empty, HeadOf(leaf, index)))
                {
                    return false;
                }

                continue;
            }

            var slot = ((InnerNode)node).Slots[index];
            if ((slot.Live > 0 || slot.Child.LiveSince > walk.LiveAt) && !VisitNode(
                slot.Child, index == first ? start : default, index == last ? end : default, walk, ref visitor))
            {
                return false;
            }
        }

        return true;
    }

    /// <param name="LiveAt">Subtrees that have had no live key since this revision are skipped.</param>
    private readonly record struct Walk(long LiveAt, int Step);
}
