using ActorEtcd.Host.Protos.Etcdserverpb;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.GrpcProxy.Leasing;

/// <summary>
/// The transactions of etcd's leasing protocol, so that etcd's proxies and ours can share a prefix. A key is owned by the session whose
/// lease is attached to its leasing key. Writing a value to the leasing key requests its release.
/// </summary>
internal static class LeasingTxn
{
    /// <summary>The value that marks a leasing key as revoked.</summary>
    public static readonly ByteString Revoked = ByteString.CopyFromUtf8("REVOKE");

    /// <summary>
    /// Atomically creates the leasing key and reads the key. Fails if the key is already owned or has a lease, whose expiry would
    /// bypass revocation. On failure it returns the client's read and the leasing key.
    /// </summary>
    public static TxnRequest Acquire(RangeRequest request, ByteString leasingKey, long lease) => new()
    {
        Compare =
        {
            CreatedBelow(new KeyInterval(leasingKey, ByteString.Empty), 1),
            LeaseIs(new KeyInterval(request.Key, ByteString.Empty), 0),
        },
        Success =
        {
            new RequestOp { RequestRange = new RangeRequest { Key = request.Key } },
            new RequestOp { RequestPut = new PutRequest { Key = leasingKey, Lease = lease } },
        },
        Failure =
        {
            new RequestOp { RequestRange = request.Clone() },
            new RequestOp { RequestRange = new RangeRequest { Key = leasingKey } },
        },
    };

    /// <summary>Requests release of a key, provided that its ownership has not changed.</summary>
    public static TxnRequest Revoke(ByteString leasingKey, long createRevision) => new()
    {
        Compare = { CreatedAt(leasingKey, createRevision) },
        Success = { new RequestOp { RequestPut = new PutRequest { Key = leasingKey, Value = Revoked, IgnoreLease = true } } },
    };

    /// <summary>Releases a key, provided that its ownership has not changed.</summary>
    public static TxnRequest Remove(ByteString leasingKey, long createRevision) => new()
    {
        Compare = { CreatedAt(leasingKey, createRevision) },
        Success = { new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = leasingKey } } },
    };

    public static Compare CreatedBelow(KeyInterval keys, long revision) => new()
    {
        Key = keys.Key,
        RangeEnd = keys.End,
        Target = Compare.Types.CompareTarget.Create,
        Result = Compare.Types.CompareResult.Less,
        CreateRevision = revision,
    };

    public static Compare LeaseIs(KeyInterval keys, long lease) => new()
    {
        Key = keys.Key,
        RangeEnd = keys.End,
        Target = Compare.Types.CompareTarget.Lease,
        Result = Compare.Types.CompareResult.Equal,
        Lease = lease,
    };

    private static Compare CreatedAt(ByteString key, long revision) => new()
    {
        Key = key,
        Target = Compare.Types.CompareTarget.Create,
        Result = Compare.Types.CompareResult.Equal,
        CreateRevision = revision,
    };
}
