namespace ActorEtcd.Watch;

/// <summary>
/// An interval tree of key ranges: a treap ordered by range start, in which each node stores the maximum end of its subtree. Priorities
/// are hashes of the ranges, so the shape does not depend on an RNG.
/// </summary>
/// <typeparam name="T">The value stored per range.</typeparam>
internal sealed class IntervalTreap<T>
    where T : class
{
    private Node? _root;

    public void Add(WatchRange range, T item)
    {
        var (below, above) = Split(_root, range);
        _root = Merge(Merge(below, new Node(range, item)), above);
    }

    public void Remove(WatchRange range)
    {
        var (below, above) = Split(_root, range);
        _root = Merge(below, above);
    }

    /// <summary>Calls <paramref name="found"/> once for each range that holds the key.</summary>
    public void Find<TState>(Bytes key, TState state, Action<TState, T> found) => Find(_root, key, state, found);

    private static void Find<TState>(Node? node, Bytes key, TState state, Action<TState, T> found)
    {
        while (node is not null && EndIsAfter(node.MaxEnd, key))
        {
            Find(node.Left, key, state, found);
            if (node.Range.Start > key)
            {
                return;
            }

            if (EndIsAfter(node.Range.End, key))
            {
                found(state, node.Item);
            }

            node = node.Right;
        }
    }

    private static bool IsOpen(Bytes end) => end.Length == 1 && end.Span[0] == 0;

    private static bool EndIsAfter(Bytes end, Bytes key) => IsOpen(end) || end > key;

    private static Bytes Later(Bytes a, Bytes b) => IsOpen(a) || (!IsOpen(b) && a >= b) ? a : b;

    private static int Compare(WatchRange a, WatchRange b)
    {
        var byStart = a.Start.CompareTo(b.Start);
        return byStart != 0 ? byStart : a.End.CompareTo(b.End);
    }

    /// <summary>Leaves out the range itself.</summary>
    private static (Node? Below, Node? Above) Split(Node? node, WatchRange range)
    {
        var order = node is null ? 0 : Compare(range, node.Range);
        if (node is null || order == 0)
        {
            return (node?.Left, node?.Right);
        }

        var (below, above) = Split(order < 0 ? node.Left : node.Right, range);
        (node.Left, node.Right) = order < 0 ? (above, node.Right) : (node.Left, below);
        return order < 0 ? (below, node.Refresh()) : (node.Refresh(), above);
    }

    private static Node? Merge(Node? left, Node? right)
    {
        if (left is null || right is null)
        {
            return left ?? right;
        }

        if (left.Priority > right.Priority)
        {
            left.Right = Merge(left.Right, right);
            return left.Refresh();
        }

        right.Left = Merge(left, right.Left);
        return right.Refresh();
    }

    private sealed class Node(WatchRange range, T item)
    {
        public WatchRange Range { get; } = range;

        public T Item { get; } = item;

        public int Priority { get; } = range.GetHashCode();

        public Node? Left { get; set; }

        public Node? Right { get; set; }

        public Bytes MaxEnd { get; private set; } = range.End;

        public Node Refresh()
        {
            var end = Range.End;
            end = Left is null ? end : Later(end, Left.MaxEnd);
            MaxEnd = Right is null ? end : Later(end, Right.MaxEnd);
            return this;
        }
    }
}
