using System.Net;
using System.Net.Sockets;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Processes.Host.Server.Dashboard;

/// <summary>A process of <c>actor-etcd dashboard</c>.</summary>
internal sealed class DashboardProcess : ChildProcess
{
    private readonly int _port;

    private DashboardProcess(int port, IEnumerable<string> arguments)
        : base(ActorEtcdProcess.Executable(), ["dashboard", "--listen-addr", $"127.0.0.1:{port}", .. arguments])
    {
        _port = port;
    }

    public string Address => $"127.0.0.1:{_port}";

    public static Task<DashboardProcess> StartAsync(string endpoints, params string[] arguments) => ReadyAsync(
        new DashboardProcess(FreePorts.Next(), ["--endpoints", endpoints, .. arguments]), static started => started.WaitUntilReadyAsync());

    private Task WaitUntilReadyAsync() => Poll.UntilAsync("the dashboard to be served", WaitTimeout, async () =>
    {
        ThrowIfExited("the dashboard");
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, _port);
        return true;
    });
}
