using ActorEtcd.Messages;

namespace ActorEtcd.Host.Api.Backends;

/// <summary>Adds the keys and limits to a refusal, because etcd's errors are fixed texts.</summary>
internal static class RefusedRequests
{
    private const int KeysMax = 5;

    /// <param name="limits">Null for a remote cluster, which does not report them.</param>
    /// <returns>Null if there is nothing to add.</returns>
    public static EtcdException? Explain(EtcdException refusal, RequestOp request, (int Ops, int Bytes)? limits)
        => (refusal.Error, request) switch
        {
            (EtcdError.TooManyOps, TxnRequest txn) => refusal.About(
                $"the transaction has {OperationsOf(txn)} conditions or operations in one list, and max-txn-ops is "
                + (limits is { } known ? $"{known.Ops}" : "128 by default")),

            // The node has named another limit.
            (EtcdError.RequestTooLarge, _) when limits is not null && refusal.Detail is not null
                => refusal.About($"the request for {KeysOf(request)}"),
            (EtcdError.RequestTooLarge, _) => refusal.About(
                $"the request for {KeysOf(request)} has {KvCodec.Size(request)} bytes, and max-request-bytes is "
                + (limits is { } known ? $"{known.Bytes}" : "1572864 by default")),
            (EtcdError.Compacted or EtcdError.FutureRev, _) when Leaves(request).OfType<RangeRequest>()
                .Where(static read => read.Revision > 0).ToList() is [_, ..] reads => refusal.About(
                    Listed(reads.Select(static one => $"{Text(one.Key, one.RangeEnd)} at revision {one.Revision}"))),
            (EtcdError.LeaseNotFound, _) when Leaves(request).OfType<PutRequest>()
                .Where(static put => !put.Lease.IsNone).ToList() is [_, ..] puts => refusal.About(
                    Listed(puts.Select(static put => $"{put.Key.Quoted()} with the lease {put.Lease}"))),
            _ => null,
        };

    public static string KeysOf(RequestOp request) => Listed(RangesOf(request));

    private static IEnumerable<string> RangesOf(RequestOp request) => request switch
    {
        RangeRequest range => [Text(range.Key, range.RangeEnd)],
        PutRequest put => [put.Key.Quoted()],
        DeleteRangeRequest delete => [Text(delete.Key, delete.RangeEnd)],
        TxnRequest txn => txn.Compares.Select(static compare => Text(compare.Key, compare.RangeEnd))
            .Concat(txn.Success.Concat(txn.Failure).SelectMany(RangesOf)),
        _ => [],
    };

    private static IEnumerable<RequestOp> Leaves(RequestOp request)
        => request is TxnRequest txn ? txn.Success.Concat(txn.Failure).SelectMany(Leaves) : [request];

    // A nested transaction may have as many as the levels above it have left.
    private static int OperationsOf(TxnRequest txn)
        => Math.Max(txn.Compares.Length, Math.Max(txn.Success.Length, txn.Failure.Length))
            + txn.Success.Concat(txn.Failure).OfType<TxnRequest>().Select(OperationsOf).DefaultIfEmpty().Max();

    private static string Text(Bytes key, Bytes end)
        => end.IsEmpty ? key.Quoted() : $"{key.Quoted()} to {end.Quoted()}";

    private static string Listed(IEnumerable<string> items) => string.Join(
        ", ", items.Distinct().Take(KeysMax + 1).Select(static (item, at) => at < KeysMax ? item : "..."));
}
