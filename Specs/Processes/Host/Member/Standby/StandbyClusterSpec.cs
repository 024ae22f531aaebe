using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;
using static ActorEtcd.Specs.Processes.Host.Member.Standby.StandbyChecks;

namespace ActorEtcd.Specs.Processes.Host.Member.Standby;

/// <summary>Members fail on both sides while a standby follows.</summary>
public sealed class StandbyClusterSpec
{
    [LongFact]
    public Task Standby_of_etcd_survives_leader_changes_on_both_sides() => SurviveAsync(ServerKind.Etcd);

    [LongFact]
    public Task Standby_of_actor_etcd_survives_leader_changes_on_both_sides() => SurviveAsync(ServerKind.ActorEtcd);

    [LongFact]
    public async Task Standby_leaves_a_member_of_the_source_that_stalls_silently()
    {
        using var dir = new TempDir();
        await using var source = MemberProcess.Of(ServerKind.Etcd, MemberSettings.Alone(dir.Path, "source"));
        await source.StartAndWaitAsync();
        using var first = new TcpProxy(source.Settings.ClientPort);
        await using var standby = StandbyOf(dir, $"127.0.0.1:{first.Port},{source.Endpoint}");
        await standby.StartAndWaitAsync();
        await source.PutAsync("a", "1");
        await standby.AssertFollowsAsync(source);

        first.Freeze();
        await source.PutAsync("a", "2");
        await standby.AssertFollowsAsync(source);
    }

    [LongFact]
    public async Task Lease_outlives_its_ttl_while_the_source_is_unreachable()
    {
        using var dir = new TempDir();
        await using var source = MemberProcess.Of(ServerKind.Etcd, MemberSettings.Alone(dir.Path, "source"));
        await source.StartAndWaitAsync();
        await using var standby = StandbyOf(dir, source.Endpoint);
        await standby.StartAndWaitAsync();
        await source.CallAsync(EtcdMethods.LeaseGrant, new LeaseGrantRequest { ID = 1, TTL = 15 });
        await source.PutAsync("lock", "held", lease: 1);
        await standby.AssertFollowsAsync(source);

        source.Pause();
        await standby.UntilAsync("the TTL to pass", async () => await standby.MetricAsync("lag_seconds") > 20);
        var lease = await standby.CallAsync(EtcdMethods.LeaseTimeToLive, new LeaseTimeToLiveRequest { ID = 1, Keys = true });
        Assert.Equal((15, 1), (lease.TTL, lease.Keys.Count));
        source.Resume();
        await standby.UntilAsync("the source's expiry", async () => (await standby.AllAsync()).Count == 0);
    }

    [LongFact]
    public async Task First_copy_survives_the_loss_of_the_leader_that_began_it()
    {
        using var dir = new TempDir();
        await using var source = MemberProcess.Of(ServerKind.Etcd, MemberSettings.Alone(dir.Path, "source"));
        await source.StartAndWaitAsync();
        for (var key = 0; key < 100; key++)
        {
            await source.PutAsync($"a{key}", "small");
            await source.PutAsync($"large{key}", new string((char)('a' + (key % 26)), 700_000));
        }

        await using var standby = await ThreeNodeCluster.StartAsync(ServerKind.ActorEtcd);
        await Task.WhenAll(standby.Members.Select(static member => member.TerminateAsync()));
        MemberProcess[] members =
        [
            .. standby.Members.Select(member => new ActorEtcdProcess(member.Settings with { ExtraArguments = ["--standby-of", source.Endpoint, "--snapshot-count", "10"] })),
        ];
        try
        {
            Array.ForEach(members, static member => member.Start());
            var leader = await Poll.UntilAsync(
                "a download", Within, () => Task.FromResult(Array.Find(members, static member => member.Log.Contains("downloaded a snapshot", StringComparison.Ordinal))));
            var before = (await leader.CallAsync(EtcdMethods.Status, new StatusRequest())).RaftAppliedIndex;
            await leader.UntilAsync(
                "a part of the copy",
                async () => await leader.CallAsync(EtcdMethods.Status, new StatusRequest()) is var status && (status.RaftAppliedIndex > before + 25 || status.Header.Revision > 1));
            await leader.KillAsync();
            await Array.Find(members, member => member != leader)!.AssertFollowsAsync(source);
            leader.Start();
            await Task.WhenAll(members.Select(member => member.AssertFollowsAsync(source)));
        }
        finally
        {
            await Task.WhenAll(members.Select(static member => member.DisposeAsync().AsTask()));
        }
    }

    private static async Task SurviveAsync(ServerKind kind)
    {
        await using var source = await ThreeNodeCluster.StartAsync(kind);
        await using var standby = await ThreeNodeCluster.StartAsync(
            ServerKind.ActorEtcd, "--standby-of", source.Endpoints, "--standby-check-interval", "200ms", "--snapshot-count", "20");
        await standby.GuardAsync(async () =>
        {
            for (var round = 0; round < 4; round++)
            {
                var writing = WriteAsync(await source.FollowerAsync(), round);
                await (await (round % 2 == 0 ? standby : source).LeaderAsync()).KillAsync();
                await writing;
                await Task.WhenAll(source.StartAllAsync(), standby.StartAllAsync());
            }

            var sourceLeader = await source.LeaderAsync();
            var term = (await sourceLeader.AllAsync()).Header.RaftTerm;
            foreach (var member in standby.Members)
            {
                await member.AssertFollowsAsync(sourceLeader);
                await member.UntilAsync("the source's term", async () => (await member.AllAsync()).Header.RaftTerm >= term);
                Assert.Equal(0, await member.MetricAsync("diverged"));
                Assert.Empty((await member.CallAsync(EtcdMethods.Alarm, new AlarmRequest())).Alarms);
            }
        });
    }

    private static async Task WriteAsync(MemberProcess member, int round)
    {
        await using var channel = await member.ConnectAsync();
        await channel.OnceAsync(EtcdMethods.LeaseGrant, new LeaseGrantRequest { ID = round + 1, TTL = 1000 }, "etcdserver: lease already exists");
        for (var step = 1; step <= 200; step++)
        {
            var put = new RequestOp { RequestPut = new PutRequest { Key = Text($"k{step % 30}"), Value = Text($"{step}"), Lease = step % 3 == 0 ? round + 1 : 0 } };
            var delete = new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = Text($"k{(step + 7) % 30}") } };
            await channel.UntilDoneAsync(EtcdMethods.Txn, new TxnRequest { Success = { put, delete } });
            if (step % 70 == 0)
            {
                await member.CompactAsync();
            }
        }
    }
}
