using ActorEtcd.Client;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Logging;
using ActorEtcd.Host.Server;
using ActorEtcd.Specs.Host.Server;
using ActorEtcd.Specs.Support;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Embedding;

/// <summary>History alone never exhausts the quota of an embedded node.</summary>
public sealed class EmbeddedQuotaSpec : IDisposable
{
    private const string Quota = "akka.etcd.quota-bytes = 1MiB\n";

    private readonly TempDir _data = new();

    [Theory]
    [InlineData(1, 50_000)]
    [InlineData(1, 450_000)]
    [InlineData(16, 50_000)]
    public async Task Overwriting_one_key_never_exhausts_the_quota(int writers, int valueBytes)
    {
        await using var application = Application.Start(_data, Quota);
        await Task.WhenAll(Enumerable.Range(0, writers).Select(_ => OverwriteAsync(application.Etcd, 40, valueBytes)));
        Assert.Empty((await application.Etcd.Node).Alarms);
    }

    [Theory]
    [InlineData(0, 0, 3)]
    [InlineData(2, 0, 5)]
    [InlineData(0, 17, 9)]
    public async Task Compaction_drops_an_eighth_of_the_revisions_and_up_to_half_if_that_frees_too_little(
        int smallPuts, int liveKeys, long compacted)
    {
        await using var application = Application.Start(_data, $"{Quota}akka.etcd.auto-compaction.near-quota = off");
        var node = await application.Etcd.Node;
        await OverwriteAsync(application.Etcd, smallPuts, valueBytes: 1);
        await OverwriteAsync(application.Etcd, liveKeys == 0 ? 16 : 0);
        for (var key = 0; key < liveKeys; key++)
        {
            await application.Etcd.PutAsync($"{key}", new byte[50_000]);
        }

        Assert.Equal(EtcdError.None, await node.Compactor.CompactOnceAsync(node.View));

        Assert.Equal((compacted, 1L), (node.View.CompactRevision, node.Compactor.EarlyCompactions));
    }

    [Fact]
    public async Task History_is_kept_until_the_quota_is_near_and_then_most_of_it()
    {
        await using var application = Application.Start(_data, Quota);
        var node = await application.Etcd.Node;
        await OverwriteAsync(application.Etcd, 16);
        Assert.True(node.View.CompactRevision <= 0);

        await OverwriteAsync(application.Etcd, 6);
        Assert.InRange(node.View.CompactRevision, 3, 10);
    }

    [Fact]
    public async Task Writer_that_saw_the_size_before_a_compaction_ended_does_not_compact_again()
    {
        await using var application = Application.Start(_data, Quota);
        var node = await application.Etcd.Node;
        await OverwriteAsync(application.Etcd, 16);
        var stale = node.View;
        Assert.Equal(EtcdError.None, await node.Compactor.CompactOnceAsync(stale));
        Assert.Equal(3, node.View.CompactRevision);

        Assert.Equal(EtcdError.None, await node.Compactor.CompactOnceAsync(stale));

        Assert.Equal(3, node.View.CompactRevision);
    }

    [Fact]
    public async Task Current_values_exhaust_the_quota_and_deleting_them_frees_it()
    {
        await using var application = Application.Start(_data, Quota);
        var etcd = application.Etcd;
        for (var key = 0; key < 10; key++)
        {
            await etcd.PutAsync($"{key}", new byte[100_000]);
        }

        Assert.Equal(EtcdError.NoSpace, (await Assert.ThrowsAsync<EtcdException>(() => etcd.PutAsync("more", new byte[100_000]))).Error);
        await Poll.UntilAsync("the alarm", Application.WaitTimeout, () =>
            Task.FromResult(etcd.Health.ToResult().Status == HealthStatus.Degraded));
        await etcd.DeleteRangeAsync(EtcdRange.All);
        await Poll.UntilAsync("the alarm to clear", Application.WaitTimeout, () => Task.FromResult(etcd.Health.IsHealthy));
        await etcd.PutAsync("more", new byte[100_000]);
    }

    [Theory]
    [InlineData("near-quota = off")]
    [InlineData("near-quota = off, retention-period = 1h")]
    public async Task History_that_the_application_asked_for_is_kept(string setting)
    {
        await using var application = Application.Start(_data, $"{Quota}akka.etcd.auto-compaction {{ {setting} }}");
        Assert.Equal(EtcdError.NoSpace, (await Assert.ThrowsAsync<EtcdException>(() => OverwriteAsync(application.Etcd, 4, 300_000))).Error);
        Assert.True((await application.Etcd.Node).View.CompactRevision <= 0);
    }

    [Fact]
    public async Task Retention_that_does_not_fit_is_compacted_early()
    {
        await using var application = Application.Start(_data, $"{Quota}akka.etcd.auto-compaction.retention-period=1h");
        await OverwriteAsync(application.Etcd, 4, 300_000);
        Assert.NotEqual(0, (await application.Etcd.Node).Compactor.EarlyCompactions);
    }

    [Fact]
    public async Task Follower_of_a_server_compacts_too_and_has_the_same_metrics()
    {
        using var serverPorts = new Node();
        using var ports = new Node();
        var cluster = $"server={serverPorts.PeerUrl},default={ports.PeerUrl}";

        await using var application = Application.Start(_data, Quota + $$"""
            akka.remote.retry-gate-closed-for = 200ms
            akka.etcd {
              initial-cluster = "{{cluster}}"
              client-urls = "{{ports.ClientUrl}}"
              election-timeout = 5s
              initial-election-tick-advance = off
            }
            """);
        var etcd = application.Etcd;
        var arguments = serverPorts.Arguments(
            "--name=server",
            $"--initial-cluster={cluster}",
            "--quota-backend-bytes=1048576",
            "--election-timeout=5000",
            "--auto-compaction-retention=0");
        var options = ServerOptionsReader.Read(FlagParser.Parse(ServerFlags.All, arguments, new Dictionary<string, string>(), static _ => { }));
        using var log = new LogWriter(Stream.Null, LogSeverity.Fatal, json: true, TimeProvider.System);
        await using var server = await EtcdServer.StartAsync(options, log, new ServerExit());
        var node = await etcd.Node.WaitAsync(Application.WaitTimeout);
        if (node.Status.Leader == node.Settings.Raft.Id)
        {
            Assert.Null(await node.TransferLeadershipAsync(MemberId.None, Application.WaitTimeout));
        }

        await OverwriteAsync(etcd, 60);
        Assert.NotEqual(node.Settings.Raft.Id, node.Status.Leader);
        Assert.Empty(node.Alarms);

        await Poll.UntilAsync("the server's metrics at the embedded node", Application.WaitTimeout, async () =>
        {
            // Only a leader measures round trips.
            var missing = (await MetricsOfAsync(serverPorts)).Except(await MetricsOfAsync(ports)).Except(["etcd_network_peer_round_trip_time_seconds"]).ToArray();
            Assert.True(missing.Length == 0, string.Join(' ', missing));
            return (await ports.GetAsync("/metrics")).Body.Contains("etcd_network_active_peers{", StringComparison.Ordinal);
        });
    }

    public void Dispose() => _data.Dispose();

    private static async Task<IEnumerable<string>> MetricsOfAsync(Node node) => (await node.GetAsync("/metrics")).Body.Split('\n')
        .Where(static line => line.StartsWith("# TYPE ", StringComparison.Ordinal))
        .Select(static line => line.Split(' ')[2]);

    private static async Task OverwriteAsync(Etcd etcd, int times, int valueBytes = 50_000)
    {
        for (var time = 0; time < times; time++)
        {
            await etcd.PutAsync("state", new byte[valueBytes]);
        }
    }
}
