using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Server.Api.Grpc;

namespace ActorEtcd.Host.Server.Api.Access;

/// <summary>Records the RPCs that a member forwards to another. That one checks them, but does not see the client's address.</summary>
internal sealed class ForwardingGuard(RpcGuard guard) : IGrpcGuard
{
    public GrpcHandler Wrap(RpcRoute route, GrpcHandler handler) => guard.Record(route, handler);
}
