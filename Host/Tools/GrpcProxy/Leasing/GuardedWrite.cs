using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Protos.Mvccpb;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.GrpcProxy.Leasing;

/// <summary>
/// One write attempt, wrapped in a transaction that succeeds only if no other proxy owns the written keys. Invariant: each written key
/// must have no leasing key, or exactly the one that this proxy knew when it built the attempt. A timed-out write that commits late
/// therefore cannot make any cache stale.
/// </summary>
internal sealed class GuardedWrite
{
    private const int ListedMax = 200;

    private readonly RequestOp _operation;
    private readonly WriteInProgress _begun;
    private readonly List<KeyInterval?> _listed = [];

    /// <param name="operation">The client's operation.</param>
    /// <param name="written">The keys that it may write.</param>
    /// <param name="begun">The written keys that this proxy owns.</param>
    /// <param name="ownRanges">Ranges that contain this proxy's leasing keys, which the write deletes.</param>
    /// <param name="newest">An upper bound on the create revisions of the leasing keys known to this proxy.</param>
    /// <param name="leasingKeys">Maps keys to leasing keys.</param>
    public GuardedWrite(
        RequestOp operation, IReadOnlyList<KeyInterval> written, WriteInProgress begun, HashSet<KeyInterval> ownRanges, long newest, KeyNamespace leasingKeys)
    {
        (_operation, _begun) = (operation, begun);
        Request = new TxnRequest { Success = { operation.Clone() } };
        foreach (var owned in begun.Touched)
        {
            Request.Success.Add(new RequestOp { RequestRange = new RangeRequest { Key = owned.Key, KeysOnly = IsValueKnown } });
        }

        KeyInterval[] ranges = [.. written.Where(static keys => !keys.IsPoint).Distinct()];
        foreach (var range in ranges)
        {
            Guard(range, leasingKeys.In(range), ownRanges.Contains(range), newest);
        }

        foreach (var point in written.Where(keys => keys.IsPoint && !ranges.Any(range => range.Contains(keys.Key))).Distinct())
        {
            var revision = begun.Touched.FirstOrDefault(owned => owned.Key.Equals(point.Key))?.Revision ?? 0;
            var leasing = leasingKeys.In(point);
            Request.Compare.Add(LeasingTxn.CreatedBelow(leasing, revision + 1));
            List(leasing, null);
        }
    }

    public TxnRequest Request { get; }

    private bool IsValueKnown => _operation.RequestPut is { IgnoreValue: false };

    /// <summary>For a successful attempt, returns the new state of each owned key.</summary>
    public IEnumerable<(OwnedKey Owned, KeyValue? Pair)> Left(TxnResponse reply)
        => _begun.Touched.Select((owned, i) => (owned, Left(reply.Responses[i + 1].ResponseRange)));

    /// <summary>For a failed attempt, returns the existing leasing keys, each with the written range that contains it, if any.</summary>
    public IEnumerable<(KeyInterval? Range, KeyValue Leasing)> Found(TxnResponse reply)
        => reply.Responses.SelectMany((response, i) => response.ResponseRange.Kvs.Select(leasing => (_listed[i], leasing)));

    private KeyValue? Left(RangeResponse read)
    {
        if (read.Kvs.Count == 0)
        {
            return null;
        }

        var pair = read.Kvs[0];
        if (IsValueKnown)
        {
            pair.Value = _operation.RequestPut.Value;
        }

        return pair;
    }

    private void Guard(KeyInterval range, KeyInterval leasing, bool hasOwn, long newest)
    {
        if (!hasOwn)
        {
            Request.Compare.Add(LeasingTxn.CreatedBelow(leasing, 1));
        }
        else
        {
            Request.Compare.Add(LeasingTxn.LeaseIs(leasing, _begun.Lease));
            Request.Compare.Add(LeasingTxn.CreatedBelow(leasing, newest + 1));
            Request.Success.Add(new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = leasing.Key, RangeEnd = leasing.End } });
        }

        List(leasing, range);
    }

    private void List(KeyInterval leasing, KeyInterval? range)
    {
        Request.Failure.Add(new RequestOp { RequestRange = new RangeRequest { Key = leasing.Key, RangeEnd = leasing.End, Limit = ListedMax } });
        _listed.Add(range);
    }
}
