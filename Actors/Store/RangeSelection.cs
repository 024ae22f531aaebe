using ActorEtcd.Messages;

namespace ActorEtcd.Store;

/// <summary>The filters and sorts of a range request. Equal elements stay in the order of their keys.</summary>
internal static class RangeSelection
{
    private static readonly Comparer<ReadOnlyMemory<byte>> ByBytes
        = Comparer<ReadOnlyMemory<byte>>.Create(static (left, right) => left.Span.SequenceCompareTo(right.Span));

    /// <summary>The nodes that pass the filters, in the order asked for, at least one beyond the limit.</summary>
    /// <param name="nodes">Ordered by key.</param>
    public static List<RevisionNode> FilterAndSort(List<RevisionNode> nodes, RangeRequest request)
    {
        nodes.RemoveAll(node => !Passes(node, request));
        return (request.SortTarget, request.SortOrder) switch
        {
            (SortTarget.Key, SortOrder.None or SortOrder.Ascend) => nodes,
            (SortTarget.Key, _) => Reversed(nodes),
            (SortTarget.Value, _) => Sorted(nodes, request, ValueOf, ByBytes),
            _ => Sorted(nodes, request, node => NumberOf(node, request.SortTarget), comparer: null),
        };
    }

    public static bool Passes(RevisionNode node, RangeRequest request)
    {
        if ((request.MaxModRevision != 0 && node.Main > request.MaxModRevision)
            || (request.MinModRevision != 0 && node.Main < request.MinModRevision))
        {
            return false;
        }

        if (request.MaxCreateRevision == 0 && request.MinCreateRevision == 0)
        {
            return true;
        }

        var create = node.Generation.Created;
        return (request.MaxCreateRevision == 0 || create <= request.MaxCreateRevision)
            && (request.MinCreateRevision == 0 || create >= request.MinCreateRevision);
    }

    private static List<RevisionNode> Reversed(List<RevisionNode> nodes)
    {
        nodes.Reverse();
        return nodes;
    }

    // With a limit, LINQ selects instead of sorting all. One node beyond the limit shows that there are more.
    private static List<RevisionNode> Sorted<TKey>(
        List<RevisionNode> nodes, RangeRequest request, Func<RevisionNode, TKey> keyOf, IComparer<TKey>? comparer)
    {
        var places = Enumerable.Range(0, nodes.Count);
        var sorted = request.SortOrder == SortOrder.Descend
            ? places.OrderByDescending(place => keyOf(nodes[place]), comparer)
            : places.OrderBy(place => keyOf(nodes[place]), comparer);
        var count = request.Limit > 0 && request.Limit < nodes.Count ? (int)request.Limit + 1 : nodes.Count;
        return [.. sorted.Take(count).Select(place => nodes[place])];
    }

    public static long NumberOf(RevisionNode node, SortTarget target)
    {
        if (target == SortTarget.Mod)
        {
            return node.Main;
        }

        var generation = node.Generation;
        return target == SortTarget.Version ? generation.Version : generation.Created;
    }

    private static ReadOnlyMemory<byte> ValueOf(RevisionNode node)
    {
        var record = node.Record();
        var value = KeyValue.Parse(record.Span).Value;
        return record.Span.Overlaps(value, out var offset) ? record.Slice(offset, value.Length) : default;
    }
}
