using ActorEtcd.Messages;

namespace ActorEtcd.Store;

/// <summary>
/// Transactions that write nothing (etcd: <c>IsTxnReadonly</c>): they need no log, but are read from one view. Unlike
/// etcd's, they may hold nested transactions, as long as those only read too.
/// </summary>
internal static class TxnReads
{
    /// <summary>Whether neither branch can change anything.</summary>
    public static bool IsReadOnly(TxnRequest request)
        => OperationsOf(request).All(static operation => operation switch
        {
            RangeRequest => true,
            TxnRequest nested => IsReadOnly(nested),
            _ => false,
        });

    /// <summary>Whether the transaction has ranges and all are serializable, so that its compares may be stale too.</summary>
    public static bool IsSerializable(TxnRequest request)
    {
        var ranges = RangesOf(request).ToArray();
        return ranges.Length > 0 && ranges.All(static range => range.Serializable);
    }

    /// <summary>Whether the request writes, or reads linearizably.</summary>
    public static bool NeedsQuorum(RequestOp request) => request switch
    {
        RangeRequest range => !range.Serializable,
        TxnRequest txn => !IsReadOnly(txn) || !IsSerializable(txn),
        _ => true,
    };

    private static IEnumerable<RequestOp> OperationsOf(TxnRequest request) => request.Success.Concat(request.Failure);

    private static IEnumerable<RangeRequest> RangesOf(TxnRequest request)
        => OperationsOf(request).SelectMany(static operation => operation switch
        {
            RangeRequest range => [range],
            TxnRequest nested => RangesOf(nested),
            _ => [],
        });
}
