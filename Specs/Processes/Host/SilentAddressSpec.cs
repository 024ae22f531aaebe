using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using ActorEtcd.Specs.Host.Backup;
using ActorEtcd.Specs.Host.Server;
using ActorEtcd.Specs.Processes.Host.Server;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host;

/// <summary>Libraries with their own HTTP clients, at a name whose first address drops packets.</summary>
public sealed class SilentAddressSpec : IDisposable
{
    private static readonly IPAddress Second = IPAddress.Parse("127.0.0.2");
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(1);

    private readonly TempDir _dir = new();
    private readonly Socket _silent = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly Socket _queued = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly int _port = FreePorts.Next();

    [Fact]
    public async Task Bucket_is_reached_at_the_second_address()
    {
        using var bucket = new FakeBucket(address: new IPEndPoint(Second, _port));
        var start = Program("utl", "backup", "list", $"s3://bucket?endpoint=http://two.test:{_port}");
        FakeBucket.Variables.ToList().ForEach(variable => start.Environment[variable.Key] = variable.Value);

        var (_, errors) = await OwnMounts.RunAsync(start);

        Assert.Contains("there is no backup", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Collector_is_reached_at_the_second_address()
    {
        using var collector = new TcpListener(Second, _port);
        collector.Start();
        using var node = new Node();
        var start = Program();
        start.Environment["OTEL_METRIC_EXPORT_INTERVAL"] = "100";
        var flags = node.Arguments("--enable-distributed-tracing", $"--distributed-tracing-address=two.test:{_port}");

        await using var run = await ServerRun.ServingAsync(start, flags, workingDirectory: null);

        using var connection = await collector.AcceptSocketAsync().WaitAsync(WaitTimeout);
    }

    public void Dispose()
    {
        _queued.Dispose();
        _silent.Dispose();
        _dir.Dispose();
    }

    private ProcessStartInfo Program(params string[] arguments)
    {
        // A listener with a full backlog drops packets.
        _silent.Bind(new IPEndPoint(IPAddress.Loopback, _port));
        _silent.Listen(0);
        _queued.Connect(IPAddress.Loopback, _port);
        Assert.True(_silent.Poll(WaitTimeout, SelectMode.SelectRead));

        var hosts = Path.Combine(_dir.Path, "hosts");
        File.WriteAllText(hosts, $"127.0.0.1 localhost two.test\n{Second} two.test\n");
        var start = OwnMounts.Program($"mount --bind '{hosts}' /etc/hosts", arguments);
        start.Environment["no_proxy"] = "two.test";
        start.Environment["RESOLV_MULTI"] = "on";
        return start;
    }
}
