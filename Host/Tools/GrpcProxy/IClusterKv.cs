using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Forwarding;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>The upstream <c>KV</c> service. Takes requests with client-visible keys and returns encoded responses.</summary>
internal interface IClusterKv
{
    /// <exception cref="GrpcStatusException">The cluster returned an error or is unreachable.</exception>
    Task<ReadOnlyMemory<byte>> RangeAsync(RangeRequest request, CallContext context);

    /// <inheritdoc cref="RangeAsync"/>
    Task<ReadOnlyMemory<byte>> PutAsync(PutRequest request, CallContext context);

    /// <inheritdoc cref="RangeAsync"/>
    Task<ReadOnlyMemory<byte>> DeleteRangeAsync(DeleteRangeRequest request, CallContext context);

    /// <inheritdoc cref="RangeAsync"/>
    Task<ReadOnlyMemory<byte>> TxnAsync(TxnRequest request, CallContext context);
}
