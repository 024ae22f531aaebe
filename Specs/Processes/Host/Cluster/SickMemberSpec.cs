using System.Diagnostics;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Chaos.Faults;
using ActorEtcd.Specs.Processes.Host.Tools.Ctl;
using ActorEtcd.Specs.Processes.Host.Tools.GrpcProxy;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Cluster;

/// <summary>What clients and operators see of a member that is half alive. Debian's etcdctl is the Go client.</summary>
[Collection(AloneCollection.Name)]
public sealed class SickMemberSpec : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(120);
    private static readonly PutRequest Put = new() { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFromUtf8("before") };

    private readonly Dictionary<string, DiskFaults> _disks = [];
    private readonly PeerLinks _links = new();
    private readonly HttpClient _http = new();

    [Fact]
    public async Task Snapshot_at_a_distant_leader_holds_the_write_that_a_follower_acknowledged()
    {
        await using ThreeNodeCluster cluster = await StartLinkedAsync();
        MemberProcess leader = await cluster.LeaderAsync();
        await using EtcdChannel atLeader = await leader.ConnectAsync();
        await using EtcdChannel atFollower = await (await cluster.FollowerAsync()).ConnectAsync();
        foreach (MemberProcess member in cluster.Members)
        {
            _links.Between(member.Settings.Name, leader.Settings.Name).Delay = TimeSpan.FromMilliseconds(100);
        }

        for (int round = 0; round < 5; round++)
        {
            var put = new PutRequest { Key = ByteString.CopyFromUtf8($"acknowledged-{round}") };
            await atFollower.UntilDoneAsync(EtcdMethods.Put, put);
            await using var call = atLeader.ServerStreaming(EtcdMethods.Snapshot, new SnapshotRequest());
            List<byte> saved = [];
            await foreach (SnapshotResponse part in call.ReadAllAsync())
            {
                saved.AddRange(part.Blob.Span);
            }

            Assert.True(saved.ToArray().AsSpan().IndexOf(put.Key.Span) >= 0, $"the snapshot lacks write {round}");
        }
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Leader_that_is_preferred_yields_when_a_link_is_cut_and_the_link_is_reported()
    {
        await using ThreeNodeCluster cluster = await StartLinkedAsync("--leader-priority=1");
        await cluster.GuardAsync(async () =>
        {
            var (preferred, cutOff, third) = (cluster.Members[0], cluster.Members[1], cluster.Members[2]);
            await Poll.UntilAsync("the preferred member to lead", Timeout, async () => await cluster.LeaderAsync() == preferred);
            Cut(preferred, cutOff);
            await Poll.UntilAsync("the third member to lead", Timeout, async () => await cluster.LeaderAsync() == third);
            await using EtcdChannel channel = await cutOff.ConnectAsync();
            PutResponse put = await channel.UntilDoneAsync(EtcdMethods.Put, Put);
            await ShowsAsync(preferred, $"peer_link_down{{peer=\"{put.Header.MemberId:x}\"}}");
            await StopReportHasAsync(third, "infra0 is not connected to infra1");
        });
    }

    [Fact]
    public async Task Member_that_is_isolated_sends_go_clients_to_the_others_and_still_serves_what_needs_no_quorum()
    {
        using var directory = new TempDir();
        await using ThreeNodeCluster cluster = await StartLinkedAsync();
        await cluster.GuardAsync(async () =>
        {
            MemberProcess isolated = await cluster.FollowerAsync();
            await using EtcdChannel channel = await isolated.ConnectAsync();
            await channel.UntilDoneAsync(EtcdMethods.Put, Put);
            Cut(isolated, [.. cluster.Members]);
            await ShowsAsync(isolated, "member_sick{reason=\"isolated\"}");

            Assert.Contains("reaches neither a leader nor a quorum", await GetAsync(isolated, "/readyz"), StringComparison.Ordinal);
            Assert.Equal("ok\n", await GetAsync(isolated, "/livez"));
            Task<string> waiting = GetAsync(isolated, "/v2/keys/k?quorum=true");
            channel.AsTool();
            Assert.Equal("etcdserver: no leader", (await Assert.ThrowsAsync<GrpcCallException>(() => channel.UnaryAsync(EtcdMethods.Put, Put))).Detail);
            await Poll.UntilAsync("a put that reaches the isolated member first, and succeeds", Timeout, async () =>
                await Etcdctl.RunAsync(cluster.Endpoints, "put", "k", "after") is { ExitCode: 0 } put
                && put.Errors.Contains("there is no connection available", StringComparison.Ordinal));

            string isolatedFirst = string.Join(',', cluster.Members.OrderBy(member => member != isolated).Select(static member => member.Endpoint));
            (await CtlRun.RunAsync([$"--endpoints={isolatedFirst}", "--command-timeout=60s", "put", "k", "after"])).Succeeded();
            await using ProxyProcess proxy = await ProxyProcess.StartAsync(ServerKind.ActorEtcd, isolatedFirst);
            await using EtcdChannel proxied = await proxy.ConnectAsync();
            for (int i = 0; i < 9; i++)
            {
                await proxied.UnaryAsync(EtcdMethods.Put, Put);
            }

            Assert.Equal("k\nbefore", (await Etcdctl.RunAsync(isolated.Endpoint, "get", "k", "--consistency=s")).Succeeded());
            var read = new RequestOp { RequestRange = new RangeRequest { Key = Put.Key, Serializable = true } };
            Assert.Single((await channel.UnaryAsync(EtcdMethods.Txn, new TxnRequest { Success = { read } })).Responses);
            (await Etcdctl.RunAsync(isolated.Endpoint, "snapshot", "save", Path.Combine(directory.Path, "saved.db"))).Succeeded();
            Assert.Contains("etcdserver: request timed out", await waiting, StringComparison.Ordinal);

            _links.HealAll();
            await Poll.UntilAsync("the member to be ready", Timeout, async () => await GetAsync(isolated, "/readyz") == "ok\n");
            await channel.UntilDoneAsync(EtcdMethods.Put, Put);
        });
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Keep_alive_of_a_go_client_at_an_isolated_member_is_ended_while_a_plain_watch_stays()
    {
        await using ThreeNodeCluster cluster = await StartLinkedAsync();
        MemberProcess isolated = await cluster.FollowerAsync();
        await using EtcdChannel channel = await isolated.ConnectAsync();
        LeaseGrantResponse lease = await channel.UntilDoneAsync(EtcdMethods.LeaseGrant, new LeaseGrantRequest { TTL = 30 });
        using Process client = Etcdctl.Start(isolated.Endpoint, ["lease", "keep-alive", $"{lease.ID:x}"]);
        using Process observer = Etcdctl.Start(isolated.Endpoint, ["elect", "--listen", "election"]);
        try
        {
            Assert.Contains("keepalived", await client.StandardOutput.ReadLineAsync().WaitAsync(Timeout), StringComparison.Ordinal);
            await Poll.UntilAsync("the watch", Timeout, async () => (await GetAsync(isolated, "/metrics")).Contains("mvcc_watcher_total 1", StringComparison.Ordinal));
            Cut(isolated, [.. cluster.Members]);
            await ShowsAsync(isolated, "member_sick{reason=\"isolated\"}");
            await Poll.UntilAsync("the stream to end", Timeout, () => WasEndedAsync(isolated, "LeaseKeepAlive"));
            _links.HealAll();
            Assert.Contains("keepalived", await client.StandardOutput.ReadLineAsync().WaitAsync(Timeout), StringComparison.Ordinal);
            Assert.False(await WasEndedAsync(isolated, "Watch"));
        }
        finally
        {
            client.Kill();
            observer.Kill();
        }
    }

    [Fact]
    public async Task Lock_waiter_of_a_go_client_at_an_isolated_member_is_sent_elsewhere()
    {
        await using ThreeNodeCluster cluster = await StartLinkedAsync();
        MemberProcess isolated = await cluster.FollowerAsync();
        (await Etcdctl.UntilTakenAsync(isolated.Endpoint, "put", "name/0", "holder")).Succeeded();
        await using var waiter = new ChildProcess(
            new ProcessStartInfo(Etcdctl.Binary), [$"--endpoints={isolated.Endpoint}", "lock", "--ttl=10", "name"]);
        await Poll.UntilAsync("the watch and a renewal", Timeout, async () =>
            await GetAsync(isolated, "/metrics") is var metrics
            && metrics.Contains("mvcc_watcher_total 1", StringComparison.Ordinal)
            && HasCounted(metrics, "grpc_server_msg_sent_total", "\"LeaseKeepAlive\""));

        Cut(isolated, [.. cluster.Members]);

        await Poll.UntilAsync("the watch to end", Timeout, () => WasEndedAsync(isolated, "Watch"));
    }

    [DiskFaultsFact]
    public async Task Leader_whose_disk_is_slow_yields_serves_on_when_it_hangs_and_loses_nothing_in_a_crash()
    {
        await using ThreeNodeCluster cluster = await ThreeNodeCluster.StartAsync(ServerKind.ActorEtcd, OnFaultyDisk);
        await cluster.GuardAsync(async () =>
        {
            MemberProcess sick = await cluster.LeaderAsync();
            MemberProcess other = cluster.Members.First(member => member != sick);
            DiskFaults disk = _disks[sick.Settings.Name];
            await using (var load = new PutLoad(cluster))
            {
                disk.FlushTakes = TimeSpan.FromMilliseconds(300);
                await Poll.UntilAsync("another member to lead", Timeout, async () => await cluster.LeaderAsync() != sick);
                await ShowsAsync(sick, "member_sick{reason=\"slow_disk\"}");
                await StopReportHasAsync(other, "ready but has a slow disk");
                await load.StopAsync();
            }

            // More appends than the leader's window holds.
            disk.FlushTakes = TimeSpan.FromMinutes(30);
            await using EtcdChannel channel = await sick.ConnectAsync();
            for (int i = 0; i < 300; i++)
            {
                await channel.UntilDoneAsync(EtcdMethods.Put, Put);
            }

            await ShowsAsync(sick, "member_sick{reason=\"stalled_disk\"}");
            await StopReportHasAsync(other, $"{sick.Settings.Name} has a stalled disk");
            await sick.KillAsync();
            disk.Heal();
            await sick.StartAndWaitAsync();
            await ClusterChecks.HashesBecomeEqualAsync(cluster);
        });
    }

    public void Dispose()
    {
        _http.Dispose();
        _links.Dispose();
        foreach (DiskFaults disk in _disks.Values)
        {
            disk.Dispose();
        }
    }

    private static Task StopReportHasAsync(MemberProcess asked, string text) => Poll.UntilAsync(text, Timeout, async () =>
        (await CtlRun.RunAsync([$"--endpoints={asked.Endpoint}", "member", "safe-to-stop"])).All.Contains(text, StringComparison.Ordinal));

    private static bool HasCounted(string metrics, params string[] parts) => metrics.Split('\n').Any(line =>
        parts.All(part => line.Contains(part, StringComparison.Ordinal))
        && !line.EndsWith(" 0", StringComparison.Ordinal));

    private async Task<bool> WasEndedAsync(MemberProcess member, string method)
        => HasCounted(await GetAsync(member, "/metrics"), $"\"{method}\"", "\"Unavailable\"");

    private Task ShowsAsync(MemberProcess member, string series) => Poll.UntilAsync(series, Timeout, async () =>
        (await GetAsync(member, "/metrics")).Contains($"\nactor_etcd_{series} 1\n", StringComparison.Ordinal));

    private async Task<string> GetAsync(MemberProcess member, string path)
    {
        using HttpResponseMessage response = await _http.GetAsync(new Uri(member.Settings.ClientUrl + path));
        return await response.Content.ReadAsStringAsync();
    }

    private void Cut(MemberProcess member, params MemberProcess[] peers)
    {
        foreach (MemberProcess peer in peers)
        {
            _links.Between(member.Settings.Name, peer.Settings.Name).Block();
            _links.Between(peer.Settings.Name, member.Settings.Name).Block();
        }
    }

    private Task<ThreeNodeCluster> StartLinkedAsync(params string[] flagsOfFirst) => ThreeNodeCluster.StartAsync(
        ServerKind.ActorEtcd,
        settings =>
        {
            int port = FreePorts.Next();
            _links.Listen(settings.Name, settings.PeerPort, port);
            return settings with { ListenPeerPort = port, ExtraArguments = settings.Name == "infra0" ? flagsOfFirst : [] };
        },
        cluster => _links.Members = () => cluster.Members);

    private MemberSettings OnFaultyDisk(MemberSettings settings)
    {
        var disk = new DiskFaults(Path.GetDirectoryName(settings.DataDir)!, settings.Name, settings.DataDir);
        _disks.Add(settings.Name, disk);
        return settings with { Environment = disk.Environment };
    }
}
