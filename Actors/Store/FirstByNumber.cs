using ActorEtcd.Messages;

namespace ActorEtcd.Store;

/// <summary>
/// Finds the first keys of a range in the order of a revision or the version, and holds no others meanwhile. Every
/// waiter for a lock asks this of the whole queue.
/// </summary>
/// <param name="request">One that this <see cref="Serves"/>.</param>
/// <param name="revision">The revision that is read.</param>
internal struct FirstByNumber(RangeRequest request, long revision) : IKeyVisitor
{
    // The root is the last in the order asked for. Of equal numbers, that is the greater key.
    private readonly PriorityQueue<RevisionNode, (long Number, int Place)> _first = new();

    // The number of the root, once one key beyond the limit is held.
    private long _last = long.MinValue;

    public static bool ReadsKeys => false;

    /// <summary>The keys of the range, whatever the filters.</summary>
    public int Count { get; private set; }

    public static bool Serves(RangeRequest request) => request is
    {
        Limit: > 0,
        SortOrder: SortOrder.Ascend or SortOrder.Descend,
        SortTarget: SortTarget.Create or SortTarget.Mod or SortTarget.Version,
    };

    public bool Visit(Bytes key, RevisionNode head)
    {
        if (head.At(revision) is not { IsTombstone: false } node)
        {
            return true;
        }

        Count++;
        var number = RangeSelection.NumberOf(node, request.SortTarget);
        number = request.SortOrder == SortOrder.Descend ? number : -number;
        if (number > _last && RangeSelection.Passes(node, request))
        {
            Keep(node, (number, -Count));
        }

        return true;
    }

    /// <summary>The keys in order, with one beyond the limit if there is one.</summary>
    public readonly List<RevisionNode> Take()
    {
        var nodes = new List<RevisionNode>(_first.Count);
        while (_first.TryDequeue(out var node, out _))
        {
            nodes.Add(node);
        }

        nodes.Reverse();
        return nodes;
    }

    private void Keep(RevisionNode node, (long, int) order)
    {
        if (_first.Count <= request.Limit)
        {
            _first.Enqueue(node, order);
            return;
        }

        _first.EnqueueDequeue(node, order);
        _first.TryPeek(out _, out var root);
        _last = root.Number;
    }
}
