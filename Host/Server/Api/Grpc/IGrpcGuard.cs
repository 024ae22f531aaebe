using ActorEtcd.Host.Member.Routes;

namespace ActorEtcd.Host.Server.Api.Grpc;

/// <summary>Adds access checks to methods as they are registered.</summary>
internal interface IGrpcGuard
{
    /// <summary>Wraps a handler so that it serves only permitted calls.</summary>
    GrpcHandler Wrap(RpcRoute route, GrpcHandler handler);
}
