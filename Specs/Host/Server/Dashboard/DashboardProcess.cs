using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Host.Server.Dashboard;

/// <summary>A process of <c>actor-etcd dashboard</c>.</summary>
internal sealed class DashboardProcess : IAsyncDisposable
{
    private static readonly TimeSpan ReadyWithin = TimeSpan.FromSeconds(90);

    private readonly Process _process;

    private DashboardProcess(string address, IEnumerable<string> arguments)
    {
        Address = address;
        ProcessStartInfo start = ActorEtcdProcess.Executable();
        foreach (string argument in (string[])["dashboard", "--listen-addr", address, .. arguments])
        {
            start.ArgumentList.Add(argument);
        }

        _process = Process.Start(start)!;
    }

    public string Address { get; }

    public static async Task<DashboardProcess> StartAsync(string endpoints, params string[] arguments)
    {
        var dashboard = new DashboardProcess($"127.0.0.1:{FreePorts.Next()}", ["--endpoints", endpoints, .. arguments]);
        int port = int.Parse(dashboard.Address.Split(':')[1], CultureInfo.InvariantCulture);
        await Poll.UntilAsync("the dashboard to be served", ReadyWithin, async () =>
        {
            if (dashboard._process.HasExited)
            {
                throw new ServerExitedException($"the dashboard exited with {dashboard._process.ExitCode}");
            }

            using var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Loopback, port);
            return true;
        });
        return dashboard;
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            _process.Kill();
            await _process.WaitForExitAsync();
        }

        _process.Dispose();
    }
}
