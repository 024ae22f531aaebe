using System.Net;
using System.Net.Sockets;
using ActorEtcd.Host.Client.SrvRecords;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.Diagnose;

/// <summary>The name servers are a setting of the whole process, so this needs one of its own.</summary>
public sealed class DiagnoseSrvSpec
{
    [Fact]
    public async Task Name_server_that_stays_silent_ends_the_command_at_its_time_limit()
    {
        using var silent = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        await using var diagnose = new ChildProcess(
            ActorEtcdProcess.Executable(),
            ["diagnose", "--discovery-srv=specs.test", "--command-timeout=200ms"],
            [new(SrvQuery.ServersVariable, $"{silent.Client.LocalEndPoint}")]);
        await diagnose.WaitForLineAsync("SRV records of specs.test timed out");
        Assert.Equal(128, await diagnose.ExitCodeAsync());
    }
}
