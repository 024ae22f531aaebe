using System.Collections.Immutable;
using ActorEtcd.Messages;

namespace ActorEtcd.Store;

/// <summary>
/// Checks that no key is put twice, or put and deleted, except across the two branches of a nested transaction (etcd:
/// <c>checkIntervals</c>). As in etcd, a nested transaction may delete what an earlier nested transaction of the same list puts.
/// </summary>
internal sealed class TxnWrites
{
    private readonly IComparer<Bytes> _order;

    /// <summary>The puts that the next operation must not overlap.</summary>
    private readonly SortedSet<Bytes> _puts;

    /// <summary>Every put so far, in the order of the walk.</summary>
    private readonly List<Bytes> _visited = [];

    private TxnWrites(IComparer<Bytes> order)
    {
        _order = order;
        _puts = new SortedSet<Bytes>(order);
    }

    /// <summary>Throws DuplicateKey if the operations overlap. Their keys must not be empty.</summary>
    /// <param name="operations">One branch of a transaction.</param>
    /// <param name="order">Compares keys; specs count its calls.</param>
    public static void Check(ImmutableArray<RequestOp> operations, IComparer<Bytes>? order = null)
    {
        if (operations is [_, _, ..] or [TxnRequest])
        {
            new TxnWrites(order ?? Comparer<Bytes>.Default).Walk(operations);
        }
    }

    private static int CountPuts(ImmutableArray<RequestOp> operations) => operations.Sum(static operation => operation switch
    {
        PutRequest => 1,
        TxnRequest nested => CountPuts(nested.Success) + CountPuts(nested.Failure),
        _ => 0,
    });

    // In this order, the puts that a delete may conflict with are exactly those visited before it.
    private void Walk(ImmutableArray<RequestOp> operations)
    {
        foreach (var operation in operations)
        {
            if (operation is PutRequest put)
            {
                RefuseIf(!_puts.Add(put.Key), put.Key, "twice");
                _visited.Add(put.Key);
            }
        }

        for (var index = operations.Length - 1; index >= 0; index--)
        {
            if (operations[index] is TxnRequest nested)
            {
                WalkBranches(nested);
            }
        }

        foreach (var operation in operations)
        {
            if (operation is DeleteRangeRequest delete)
            {
                var put = FirstPutIn(delete);
                RefuseIf(!put.IsEmpty, put, "and deletes it");
            }
        }
    }

    // One branch's puts are hidden while the other is walked. Hiding the smaller moves a key at most log n times at any depth.
    private void WalkBranches(TxnRequest txn)
    {
        var (smaller, larger) = CountPuts(txn.Success) <= CountPuts(txn.Failure) ? (txn.Success, txn.Failure) : (txn.Failure, txn.Success);
        var first = _visited.Count;
        Walk(smaller);
        var hidden = _visited[first..];
        hidden.ForEach(key => _puts.Remove(key));
        Walk(larger);
        hidden.ForEach(key => _puts.Add(key));
    }

    /// <returns>Empty if there is none.</returns>
    private Bytes FirstPutIn(DeleteRangeRequest delete)
    {
        if (delete.RangeEnd.IsEmpty)
        {
            return _puts.Contains(delete.Key) ? delete.Key : Bytes.Empty;
        }

        // etcd compares the range end literally here, so an open-ended delete conflicts with no put.
        return _order.Compare(delete.Key, delete.RangeEnd) < 0
            && _puts.GetViewBetween(delete.Key, delete.RangeEnd).Min is var lowest
            && lowest != delete.RangeEnd ? lowest : Bytes.Empty;
    }

    private static void RefuseIf(bool overlaps, Bytes key, string how)
    {
        if (overlaps)
        {
            throw new EtcdException(EtcdError.DuplicateKey, $"the transaction puts {key.Quoted()} {how}");
        }
    }
}
