using ActorEtcd.Client;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Protos.V3lockpb;
using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Messages;
using Google.Protobuf;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>etcd's <c>v3lock.Lock</c> service: locks that are keys, held while the key exists.</summary>
internal sealed class LockService(EtcdNode node, ResponseHeaders headers)
{
    private readonly QueueWaiters _waiters = new(node);

    public void Register(GrpcMethodTable table) => table
        .Unary(Rpcs.Lock, LockRequest.Parser, LockAsync)
        .Unary(Rpcs.Unlock, UnlockRequest.Parser, UnlockAsync);

    private ValueTask<LockResponse> LockAsync(LockRequest request, GrpcCall call) => QueueCalls.WaitAsync(node, call, request.Name.Memory, async credentials =>
    {
        var (held, _) = await _waiters.AcquireAsync(
            credentials, request.Name.Memory, request.Lease, value: null, call.IsSentElsewhere, call.CancellationToken);
        return held is null
            ? throw QueueCalls.Failure("mutex: session is expired")
            : new LockResponse { Header = headers.Message(held.ConfirmedAt), Key = UnsafeByteOperations.UnsafeWrap(held.Key.Memory) };
    });

    private ValueTask<UnlockResponse> UnlockAsync(UnlockRequest request, GrpcCall call) => QueueCalls.RunAsync(node, call, async _ =>
    {
        var deleted = await node.DeleteRangeAsync(new DeleteRangeRequest(request.Key.Memory), CallCredentials.Of(call));
        return new UnlockResponse { Header = headers.Message(deleted.Revision) };
    });
}
