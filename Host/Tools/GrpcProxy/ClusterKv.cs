using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Forwarding;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>Forwards KV requests to the cluster. Responses stay encoded.</summary>
internal sealed class ClusterKv(Upstream upstream, KeyNamespace space, RevisionsSeen seen, bool ordersReads) : IClusterKv
{
    private const int StaleResponsesMaxPerEndpoint = 5;

    private static readonly GrpcStatus NoGreaterRevision = new(
        StatusCode.Unknown, "etcdclient: no cluster members have a revision higher than the previously received revision");

    private static readonly RangeRequest Newest = new() { Key = ByteString.CopyFromUtf8("_"), KeysOnly = true };

    public async Task<ReadOnlyMemory<byte>> RangeAsync(RangeRequest request, CallContext context)
    {
        var response = await ReadAsync(RawMethod.Range, Encode(space.In(request)), context);
        return space.Out(response, RangeResponse.Descriptor);
    }

    public async Task<ReadOnlyMemory<byte>> PutAsync(PutRequest request, CallContext context)
    {
        var response = await WriteAsync(RawMethod.Put, Encode(space.In(request)), context);
        return space.Out(response, PutResponse.Descriptor);
    }

    public async Task<ReadOnlyMemory<byte>> DeleteRangeAsync(DeleteRangeRequest request, CallContext context)
    {
        var response = await WriteAsync(RawMethod.DeleteRange, Encode(space.In(request)), context);
        return space.Out(response, DeleteRangeResponse.Descriptor);
    }

    public Task<ReadOnlyMemory<byte>> TxnAsync(TxnRequest request, CallContext context)
        => TxnAsync(request, context, mayRepeat: !TxnKeys.HasWrites(request));

    /// <param name="request">The transaction, with client-visible keys.</param>
    /// <param name="context">The caller's identity and deadline.</param>
    /// <param name="mayRepeat">Whether the request is safe to retry on another endpoint.</param>
    public async Task<ReadOnlyMemory<byte>> TxnAsync(TxnRequest request, CallContext context, bool mayRepeat)
    {
        var encoded = Encode(space.In(request));
        var response = mayRepeat
            ? await ReadAsync(RawMethod.Txn, encoded, context)
            : await WriteAsync(RawMethod.Txn, encoded, context);
        return space.Out(response, TxnResponse.Descriptor);
    }

    private static byte[] Encode(IMessage message) => HeapLimit.WithLargeArrays(message, MessageExtensions.ToByteArray);

    private async Task<byte[]> WriteAsync(GrpcMethod<ReadOnlyMemory<byte>, byte[]> method, byte[] request, CallContext context)
    {
        var response = await upstream.UnaryAsync(method, request, context, mayRepeat: false);
        seen.Add(HeaderRevision.Of(response));
        return response;
    }

    /// <summary>
    /// Performs a read. With serializable ordering, retries on other endpoints while the response is older than one already served.
    /// </summary>
    private async Task<byte[]> ReadAsync(GrpcMethod<ReadOnlyMemory<byte>, byte[]> method, byte[] request, CallContext context)
    {
        if (ordersReads && seen.Newest == 0)
        {
            // Start from the current revision: clients may have seen it before this proxy restarted.
            seen.Add(HeaderRevision.Of(await upstream.UnaryAsync(RawMethod.Range, Newest.ToByteArray(), context, mayRepeat: true)));
        }

        var least = ordersReads ? seen.Newest : 0;
        for (var stale = 0; stale <= StaleResponsesMaxPerEndpoint * upstream.Endpoints.Count; stale++)
        {
            var response = await upstream.UnaryAsync(method, request, context, mayRepeat: true);
            var revision = HeaderRevision.Of(response);
            if (revision >= least)
            {
                seen.Add(revision);
                return response;
            }
        }

        throw NoGreaterRevision.ToException();
    }
}
