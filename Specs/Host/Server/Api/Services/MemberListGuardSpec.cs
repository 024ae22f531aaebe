using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Api.Services;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Api.Services;

public sealed class MemberListGuardSpec
{
    private static readonly GrpcHandler Open = static _ => default;
    private static readonly GrpcHandler Guarded = static _ => default;

    [Theory]
    [InlineData("3.4.23", true)]
    [InlineData("3.4.42", false)]
    [InlineData("3.5.27", true)]
    [InlineData("3.5.28", false)]
    [InlineData("3.6.0", true)]
    [InlineData("3.6.9", false)]
    [InlineData("3.7.0", false)]
    [InlineData("4.0.0", false)]
    public void Member_list_is_open_where_it_was(string version, bool isOpen)
    {
        var guard = new MemberListGuard(Version.Parse(version), new GuardOfAll());
        Assert.Same(isOpen ? Open : Guarded, guard.Wrap(Rpcs.MemberList, Open));
        Assert.Same(Guarded, guard.Wrap(Rpcs.MemberAdd, Open));
    }

    private sealed class GuardOfAll : IGrpcGuard
    {
        public GrpcHandler Wrap(RpcRoute route, GrpcHandler handler) => route.Requires == Requirement.Nothing ? handler : Guarded;
    }
}
