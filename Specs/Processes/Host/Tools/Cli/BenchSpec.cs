using System.Text.Json;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Tools.Bench;
using ActorEtcd.Specs.Host.Server;
using ActorEtcd.Specs.Processes.Host.Server;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.Cli;

/// <summary>The load generator against servers with and without TLS and authentication.</summary>
public sealed class BenchSpec : IDisposable
{
    private readonly Node _node = new();

    public void Dispose() => _node.Dispose();

    [Fact]
    public async Task Every_workload_completes_without_errors()
    {
        await using ServerRun server = await _node.ServeAsync();
        foreach (string load in new[]
        {
            "put --sequential-keys --key-space-size 50", "range", "txn-put --txn-ops 2 --key-space-size 50", "watch --streams 2 --put-total 50",
            "watch-latency --streams 2 --watchers-per-stream 3 --key-space-size 7", "watch-latency --prefix --key-space-size 7 --key-size 1",
            "lease-keepalive --precise", "lease-grant", "lease-keepalive --existing",
            "watch-latency --watchers-per-stream 2500 --key-space-size 2500",
        })
        {
            await RunAsync($"127.0.0.1:{_node.ClientPort}", load.Split(' '));
        }
    }

    [Fact]
    public async Task Watch_delay_from_the_response_is_shorter_than_from_the_request()
    {
        await using ServerRun server = await _node.ServeAsync();

        JsonElement result = await RunAsync($"127.0.0.1:{_node.ClientPort}", "watch-latency", "--streams", "4", "--warmup", "10");

        Assert.True(result.GetProperty("after_response_ms_p50").GetDouble() < result.GetProperty("latency_ms_p50").GetDouble(), result.ToString());
    }

    [Fact]
    public async Task Write_that_was_not_sent_passes_a_dead_endpoint_and_is_applied_once()
    {
        await using ServerRun server = await _node.ServeAsync();
        string endpoints = $"127.0.0.1:{_node.ClientPort},127.0.0.1:{FreePorts.Next()}";
        await using var connection = await BenchConnection.OpenAsync(
            BenchOptions.Parse(["put", "--endpoints", endpoints]), number: 0);
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("a") };
        long before = (await connection.CallAsync(EtcdMethods.Put, put)).Header.Revision;

        connection.Channel.Close();

        Assert.Equal(before + 1, (await connection.CallAsync(EtcdMethods.Put, put)).Header.Revision);
    }

    [Fact]
    public async Task Load_goes_through_tls_as_a_user()
    {
        using var authority = new TestAuthority(_node.Directory, "ca");
        IssuedCertificate certificate = authority.Issue("server");
        string url = $"https://127.0.0.1:{_node.ClientPort}";
        await using ServerRun server = await ServerRun.ServingAsync(_node.Arguments(
            "--listen-client-urls", url, "--advertise-client-urls", url, "--cert-file", certificate.CertificatePath, "--key-file", certificate.KeyPath));
        foreach (string command in new[] { "user add root:pw", "user grant-role root root", "auth enable" })
        {
            EtcdctlResult done = await Etcdctl.RunAsync(url, ["--cacert", authority.Path, .. command.Split(' ')]);
            Assert.True(done.ExitCode == 0, $"{command}: {done.Errors}");
        }

        await RunAsync(url, "put", "--cacert", authority.Path, "--user", "root:pw");
        await using ServerRun stranger = await ServerRun.ToEndAsync("bench", "put", "--endpoints", url, "--cacert", authority.Path, "--total", "5");
        Assert.Equal(1, await stranger.ExitCodeAsync());
    }

    private static async Task<JsonElement> RunAsync(string endpoint, params string[] load)
    {
        await using ServerRun bench = await ServerRun.ToEndAsync(
            ["bench", .. load, "--endpoints", endpoint, "--total", "50", "--conns", "2", "--clients", "5", "--json"]);
        Assert.True(await bench.ExitCodeAsync() == 0, $"{string.Join(' ', load)}: {bench.Log}");
        using JsonDocument result = JsonDocument.Parse(Assert.Single(bench.Output));
        Assert.Equal(0, result.RootElement.GetProperty("errors").GetInt64());
        return result.RootElement.Clone();
    }
}
