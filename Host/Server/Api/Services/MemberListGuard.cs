using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Server.Api.Grpc;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>
/// With auth enabled, listing members requires a user, as in etcd since 3.4.42, 3.5.28 and 3.6.9. An earlier compatibility version
/// leaves it open, for clients that list members before authenticating.
/// </summary>
internal sealed class MemberListGuard(Version version, IGrpcGuard next) : IGrpcGuard
{
    private static readonly Version Guarded = new(3, 7);
    private static readonly Version[] GuardedPatches = [new(3, 4, 42), new(3, 5, 28), new(3, 6, 9)];

    private readonly bool _isOpen = version < Guarded
        && !GuardedPatches.Any(patch => patch.Minor == version.Minor && version >= patch);

    public GrpcHandler Wrap(RpcRoute route, GrpcHandler handler)
        => next.Wrap(_isOpen && route == Rpcs.MemberList ? route with { Requires = Requirement.Nothing } : route, handler);
}
