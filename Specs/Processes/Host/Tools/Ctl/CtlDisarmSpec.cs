using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.Ctl;

public sealed class CtlDisarmSpec
{
    [Theory]
    [InlineData(ServerKind.ActorEtcd)]
    [InlineData(ServerKind.Etcd)]
    public async Task Disarm_lifts_the_fence_of_a_standby_only_if_told_to(ServerKind kind)
    {
        await using var server = await SingleServer.StartAsync(kind);
        var endpoints = $"--endpoints={server.Process.Endpoint}";
        await server.Channel.UntilDoneAsync(EtcdMethods.Alarm, new AlarmRequest
        {
            Action = AlarmRequest.Types.AlarmAction.Activate,
            Alarm = AlarmType.Corrupt,
            MemberID = ActorEtcd.Messages.AlarmMember.FenceMarker + 1,
        });

        var refused = await CtlRun.RunAsync([endpoints, "alarm", "disarm"]);

        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("add --fence", refused.Errors, StringComparison.Ordinal);
        var lifted = await CtlRun.RunAsync([endpoints, "alarm", "disarm", "--fence"]);
        Assert.Contains("CORRUPT", lifted.Succeeded(), StringComparison.Ordinal);
    }
}
