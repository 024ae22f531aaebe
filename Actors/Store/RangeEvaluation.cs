using System.Collections.Immutable;
using System.Runtime.InteropServices;
using ActorEtcd.Messages;

namespace ActorEtcd.Store;

/// <summary>Evaluates a range request in etcd's order: find, filter, sort, limit. The count ignores filters and limit.</summary>
internal static class RangeEvaluation
{
    /// <param name="keys">The key index; holds no change after <paramref name="currentRevision"/>.</param>
    /// <param name="request">The request, validated.</param>
    /// <param name="currentRevision">The newest revision that the reader may see.</param>
    /// <param name="compactRevision">Revisions below it are refused.</param>
    public static RangeResult Run(KeyTree keys, RangeRequest request, long currentRevision, long compactRevision)
        => HeapLimit.WithLargeArrays(
            (keys, request, currentRevision, compactRevision),
            static read => Evaluate(read.keys, read.request, read.currentRevision, read.compactRevision));

    private static RangeResult Evaluate(KeyTree keys, RangeRequest request, long currentRevision, long compactRevision)
    {
        if (request.Revision > currentRevision)
        {
            throw new EtcdException(EtcdError.FutureRev);
        }

        var revision = request.Revision <= 0 ? currentRevision : request.Revision;
        if (revision < compactRevision)
        {
            throw new EtcdException(EtcdError.Compacted);
        }

        var range = new KeyBounds(request.Key, request.RangeEnd);
        var isLatest = revision == currentRevision;
        if (request.CountOnly)
        {
            return new RangeResult(currentRevision, [], More: false, Count(keys, range, revision, isLatest));
        }

        var descends = TakesLastKeys(request);
        var selects = SelectsAfterwards(request) && !descends;
        if (range.IsSingle && !selects)
        {
            return One(keys, request, revision, currentRevision);
        }

        List<RevisionNode> nodes;
        long count;
        var more = false;
        if (FirstByNumber.Serves(request))
        {
            var first = new FirstByNumber(request, revision);
            keys.Visit(range, ref first, skipsDeleted: true, revision);
            (nodes, count) = (first.Take(), first.Count);
        }
        else
        {
            var collector = new Collector
            {
                Nodes = new List<RevisionNode>(range.IsSingle ? 1 : 16),
                Revision = revision,
                Limit = CollectionLimit(request, selects),
            };
            keys.Visit(range, ref collector, skipsDeleted: true, revision, descends);
            more = collector.IsCut;
            count = more ? Count(keys, range, revision, isLatest) : collector.Nodes.Count;
            nodes = selects ? RangeSelection.FilterAndSort(collector.Nodes, request) : collector.Nodes;
        }

        if (request.Limit > 0 && nodes.Count > request.Limit)
        {
            nodes.RemoveRange((int)request.Limit, nodes.Count - (int)request.Limit);
            more = true;
        }

        return new RangeResult(currentRevision, Records(nodes, request.KeysOnly), more, count);
    }

    /// <summary>Whether the request wants the index's order backwards.</summary>
    private static bool TakesLastKeys(RangeRequest request)
        => request is { SortTarget: SortTarget.Key, SortOrder: SortOrder.Descend } && !HasFilters(request);

    private static long Count(KeyTree keys, KeyBounds range, long revision, bool isLatest)
        => isLatest ? keys.CountLive(range) : keys.CountAt(range, revision);

    private static RangeResult One(KeyTree keys, RangeRequest request, long revision, long currentRevision)
    {
        if (keys.Find(request.Key.Span)?.At(revision) is not { IsTombstone: false } node)
        {
            return new RangeResult(currentRevision, [], More: false, Count: 0);
        }

        var record = node.Record();
        var kv = request.KeysOnly ? KeyValueEncoding.WithoutValue(record) : record;
        return new RangeResult(currentRevision, [kv], More: false, Count: 1);
    }

    public static bool SelectsAfterwards(RangeRequest request) =>
        request.SortOrder is not (SortOrder.None or SortOrder.Ascend) || request.SortTarget != SortTarget.Key || HasFilters(request);

    /// <summary>
    /// How many keys to find. As in etcd a target without an order sorts only the first keys of the range, one more than
    /// the limit. With an order or filters, all keys are found and the limit applies to the filtered result.
    /// </summary>
    private static long CollectionLimit(RangeRequest request, bool selects)
    {
        if (request.Limit <= 0 || (selects && request.SortOrder != SortOrder.None) || HasFilters(request))
        {
            return long.MaxValue;
        }

        return selects && request.Limit < long.MaxValue ? request.Limit + 1 : request.Limit;
    }

    private static bool HasFilters(RangeRequest request) =>
        request.MinModRevision != 0 || request.MaxModRevision != 0
        || request.MinCreateRevision != 0 || request.MaxCreateRevision != 0;

    private static ImmutableArray<ReadOnlyMemory<byte>> Records(List<RevisionNode> nodes, bool keysOnly)
    {
        if (nodes.Count == 0)
        {
            return [];
        }

        var records = new ReadOnlyMemory<byte>[nodes.Count];
        for (var index = 0; index < records.Length; index++)
        {
            var record = nodes[index].Record();
            records[index] = keysOnly ? KeyValueEncoding.WithoutValue(record) : record;
        }

        return ImmutableCollectionsMarshal.AsImmutableArray(records);
    }

    private struct Collector : IKeyVisitor
    {
        public List<RevisionNode> Nodes;
        public long Revision;
        public long Limit;

        /// <summary>Whether there are keys beyond the limit.</summary>
        public bool IsCut;

        public static bool ReadsKeys => false;

        public bool Visit(Bytes key, RevisionNode head)
        {
            if (head.At(Revision) is not { IsTombstone: false } node)
            {
                return true;
            }

            if (Nodes.Count < Limit)
            {
                Nodes.Add(node);
                return true;
            }

            IsCut = true;
            return false;
        }
    }
}
