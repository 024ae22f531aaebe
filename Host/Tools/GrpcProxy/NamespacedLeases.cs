using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Forwarding;
using ActorEtcd.Host.Server.Api.Grpc;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>
/// Confines the use of leases to a namespace. The cluster records no owner of a lease, so its keys decide: a lease is foreign if it has
/// keys and none of them is in the namespace. Clients are told that a foreign lease does not exist.
/// </summary>
internal sealed class NamespacedLeases(Upstream upstream, KeyNamespace space, TimeProvider time)
{
    private const int RememberedMax = 65_536;

    private static readonly TimeSpan RememberedFor = TimeSpan.FromMinutes(1);
    private static readonly GrpcMethod<ReadOnlyMemory<byte>, byte[]> TimeToLive = RawMethod.Of(EtcdMethods.LeaseService, "LeaseTimeToLive");
    private static readonly GrpcMethod<ReadOnlyMemory<byte>, byte[]> Revoke = RawMethod.Of(EtcdMethods.LeaseService, "LeaseRevoke");

    private static readonly GrpcStatus HasOutsideKeys = new(
        StatusCode.PermissionDenied, "grpc-proxy: the lease has keys outside the namespace; revoke it at a member");

    private readonly Lock _gate = new();

    // Listing a lease's keys is too costly for every put and renewal.
    private readonly HashSet<long> _usable = [];
    private long _clearedAt = time.GetTimestamp();

    /// <summary>Returns the header for a "not found" response if the lease is foreign, and otherwise null.</summary>
    /// <exception cref="GrpcStatusException">The client may not read the lease's keys, or the cluster is unreachable.</exception>
    public async ValueTask<ResponseHeader?> HeaderIfForeignAsync(long lease, CallContext context)
    {
        if (lease == 0 || IsRemembered(lease))
        {
            return null;
        }

        var found = await FindAsync(lease, context);
        if (IsForeign(found))
        {
            return found.Header;
        }

        if (found.TTL >= 0)
        {
            Remember(lease);
        }

        return null;
    }

    /// <summary>Checks a lease that a request attaches a key to, which would otherwise make a foreign lease usable.</summary>
    /// <exception cref="GrpcStatusException">The lease is foreign, or could not be checked.</exception>
    public async Task RequireUsableAsync(long lease, GrpcCall call)
    {
        if (lease != 0 && await HeaderIfForeignAsync(lease, CallContext.Of(call)) is not null)
        {
            throw EtcdErrors.LeaseNotFound.ToException();
        }
    }

    /// <summary>Checks the leases of all puts, in both branches and at any depth.</summary>
    public async Task RequireUsableAsync(TxnRequest request, GrpcCall call)
    {
        foreach (var operation in request.Success.Concat(request.Failure))
        {
            await (operation.RequestTxn is { } nested ? RequireUsableAsync(nested, call) : RequireUsableAsync(operation.RequestPut?.Lease ?? 0, call));
        }
    }

    public async ValueTask<LeaseTimeToLiveResponse> TimeToLiveAsync(LeaseTimeToLiveRequest request, GrpcCall call)
    {
        var context = CallContext.Of(call);
        return await HeaderIfForeignAsync(request.ID, context) is { } header
            ? new LeaseTimeToLiveResponse { Header = header, ID = request.ID, TTL = -1 }
            : space.Out(await FindAsync(request.ID, context, request.Keys));
    }

    /// <summary>Revoking deletes the lease's keys, so they are listed each time and must all be in the namespace.</summary>
    public async ValueTask<LeaseRevokeResponse> RevokeAsync(LeaseRevokeRequest request, GrpcCall call)
    {
        var context = CallContext.Of(call);
        var found = await FindAsync(request.ID, context);
        if (!found.Keys.All(space.All.Contains))
        {
            throw (IsForeign(found) ? EtcdErrors.LeaseNotFound : HasOutsideKeys).ToException();
        }

        var encoded = new LeaseRevokeRequest { ID = request.ID }.ToByteArray();
        return LeaseRevokeResponse.Parser.ParseFrom(await upstream.UnaryAsync(Revoke, encoded, context, mayRepeat: false));
    }

    private bool IsForeign(LeaseTimeToLiveResponse found) => found.Keys.Count > 0 && !found.Keys.Any(space.All.Contains);

    private async Task<LeaseTimeToLiveResponse> FindAsync(long lease, CallContext context, bool withKeys = true)
    {
        var request = new LeaseTimeToLiveRequest { ID = lease, Keys = withKeys };
        return LeaseTimeToLiveResponse.Parser.ParseFrom(await upstream.UnaryAsync(TimeToLive, request.ToByteArray(), context, mayRepeat: true));
    }

    private bool IsRemembered(long lease)
    {
        lock (_gate)
        {
            if (time.GetElapsedTime(_clearedAt) >= RememberedFor)
            {
                _usable.Clear();
                _clearedAt = time.GetTimestamp();
            }

            return _usable.Contains(lease);
        }
    }

    private void Remember(long lease)
    {
        lock (_gate)
        {
            if (_usable.Count < RememberedMax)
            {
                _usable.Add(lease);
            }
        }
    }
}
