using ActorEtcd.Messages;

namespace ActorEtcd.Store;

/// <summary>The conditions of transactions.</summary>
internal static class CompareEvaluation
{
    /// <summary>
    /// Whether the condition holds for all keys of its range at the tree's own revision. A missing key compares as all zeros, but
    /// a value comparison with it fails.
    /// </summary>
    public static bool Holds(KeyTree keys, long revision, Compare compare)
    {
        var visitor = new Visitor { Revision = revision, Compare = compare, Holds = true };
        keys.Visit(new KeyBounds(compare.Key, compare.RangeEnd), ref visitor, skipsDeleted: true);
        return visitor.IsAnyLive
            ? visitor.Holds
            : compare.Target != CompareTarget.Value && HoldsFor(compare, node: null);
    }

    private static bool HoldsFor(Compare compare, RevisionNode? node)
    {
        var order = compare.Target switch
        {
            CompareTarget.Value => RecordOf(node).Value.SequenceCompareTo(compare.Value.Span),
            CompareTarget.Create => (node?.Generation.Created ?? 0).CompareTo(compare.Number),
            CompareTarget.Mod => (node?.Main ?? 0).CompareTo(compare.Number),
            CompareTarget.Version => (node?.Generation.Version ?? 0).CompareTo(compare.Number),
            CompareTarget.Lease => RecordOf(node).Lease.Value.CompareTo(compare.Number),
            _ => 0,
        };
        return compare.Result switch
        {
            CompareResult.Equal => order == 0,
            CompareResult.NotEqual => order != 0,
            CompareResult.Greater => order > 0,
            CompareResult.Less => order < 0,
            _ => true,
        };
    }

    private static KeyValue RecordOf(RevisionNode? node) => node is { } found ? KeyValue.Parse(found.Record().Span) : default;

    private struct Visitor : IKeyVisitor
    {
        public long Revision;
        public Compare Compare;
        public bool Holds;
        public bool IsAnyLive;

        public static bool ReadsKeys => false;

        public bool Visit(Bytes key, RevisionNode head)
        {
            if (head.At(Revision) is not { IsTombstone: false } node)
            {
                return true;
            }

            IsAnyLive = true;
            Holds = HoldsFor(Compare, node);
            return Holds;
        }
    }
}
