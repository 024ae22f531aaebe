using System.Globalization;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Processes.Host.Cluster;

/// <summary>The documented upgrade and rollback procedures, between the previous release and this build.</summary>
public sealed class RollingUpgradeSpec(ITestOutputHelper output) : IDisposable
{
    private const int SnapshotCount = 300;
    private const long LongTtl = 7200;
    private const string Comparisons = "actor_etcd_hash_comparisons_total";

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly TempDir _dir = new();
    private readonly HashSet<string> _upgraded = [];
    private readonly HashSet<(bool FromNew, bool ToNew)> _checkpointTransfers = [];
    private readonly Dictionary<ulong, MemberProcess> _byId = [];
    private int _step;

    public void Dispose()
    {
        _http.Dispose();
        _dir.Dispose();
    }

    [LongFact]
    public async Task Cluster_upgraded_rolled_back_and_upgraded_again_under_load_loses_nothing()
    {
        string old = await OldRelease.BinaryAsync();
        string key = Path.Combine(_dir.Path, "jwt.key");
        await File.WriteAllTextAsync(key, new string('k', 32));
        await using ThreeNodeCluster cluster = await ThreeNodeCluster.StartAsync(
            ServerKind.ActorEtcd,
            settings => settings with { Binary = () => _upgraded.Contains(settings.Name) ? null : old },
            GuardedServer.CheapHashes,
            $"--auth-token=jwt,priv-key={key},sign-method=HS256,ttl=2h",
            $"--snapshot-count={SnapshotCount}",
            $"--snapshot-catchup-entries={SnapshotCount}",
            "--corrupt-check-time=2s",
            "--enable-v2=true"); // Keeps the v2 keys open while auth is enabled.
        await cluster.GuardAsync(async () =>
        {
            await EnableAuthAsync(cluster);
            await using var watch = new ResumingWatch(cluster.Members, 0, PutLoad.Prefix, fromRevision: 1);

            // Paced, so that the leader's short log still reaches back to a checkpoint once a follower has installed it.
            await using var load = new PutLoad(() => cluster.Members, pace: TimeSpan.FromMilliseconds(30));
            await load.GoesOnForAsync(2 * SnapshotCount);
            foreach (bool upgrade in (bool[])[true, false, true])
            {
                foreach (MemberProcess member in cluster.Members)
                {
                    await ReplaceBinaryAsync(cluster, member, upgrade, load);
                    await AssertStateAsync(member);
                    await AssertMembersAgreeAsync(cluster);
                    output.WriteLine($"step {_step}: {_upgraded.Count} members upgraded, {load.Acknowledged.Count} puts acknowledged");
                }
            }

            await load.StopAsync();
            await Task.WhenAll(cluster.Members.Select(static member => member.WaitUntilReadyAsync()));
            await ClusterChecks.EveryMemberHasAsync(cluster, load.Acknowledged);
            await AssertWatchIsCompleteAsync(cluster.Members[0], watch);
            Assert.Contains((true, false), _checkpointTransfers);
            Assert.Contains((false, true), _checkpointTransfers);
        });
    }

    private static ByteString Text(string text) => ByteString.CopyFromUtf8(text);

    private static async Task AssertWatchIsCompleteAsync(MemberProcess member, ResumingWatch watch)
    {
        await using EtcdChannel channel = await member.ConnectAsync();
        RangeResponse all = await channel.UntilDoneAsync(EtcdMethods.Range, new RangeRequest { Key = Text(PutLoad.Prefix), RangeEnd = Text(PutLoad.Prefix + "~") });
        (string Key, long Revision)[] puts = [.. all.Kvs.OrderBy(static kv => kv.ModRevision).Select(static kv => (kv.Key.ToStringUtf8(), kv.ModRevision))];
        await Poll.UntilAsync("the watch to catch up", Timeout, () => Task.FromResult(watch.NextRevision > puts[^1].Revision));
        Assert.Equal(puts, watch.Events.Where(change => change.Revision <= all.Header.Revision));
    }

    private async Task EnableAuthAsync(ThreeNodeCluster cluster)
    {
        foreach (MemberProcess member in cluster.Members)
        {
            await using EtcdChannel own = await member.ConnectAsync();
            _byId[(await own.UntilDoneAsync(EtcdMethods.Status, new StatusRequest())).Header.MemberId] = member;
        }

        await using EtcdChannel channel = await cluster.Members[0].ConnectAsync();
        await GuardedServer.EnableWithUserAsync(channel);
        IReadOnlyList<KeyValuePair<string, string>> root = await GuardedServer.LoginAsync(channel, "root", "root");
        foreach (MemberProcess member in cluster.Members)
        {
            member.Credentials = root;
        }
    }

    private async Task ReplaceBinaryAsync(ThreeNodeCluster cluster, MemberProcess member, bool upgrade, PutLoad load)
    {
        // One member of each pass crashes, so that the other release also recovers from an unclean shutdown.
        if (++_step % 3 == 2)
        {
            await member.KillAsync();
        }
        else
        {
            Assert.Equal(0, await member.TerminateAsync());
        }

        await WriteStateAsync(await cluster.LeaderAsync());
        await load.GoesOnForAsync(3 * SnapshotCount);
        _ = upgrade ? _upgraded.Add(member.Settings.Name) : _upgraded.Remove(member.Settings.Name);
        await member.StartAndWaitAsync();
        await load.GoesOnForAsync(2 * SnapshotCount);

        Assert.Equal(upgrade ? 0 : 1, await MetricAsync(member, $"actor_etcd_version{{version=\"{OldRelease.Version}\"}}"));
        foreach ((ulong id, MemberProcess sender) in _byId)
        {
            if (await MetricAsync(member, $"etcd_network_snapshot_receive_success{{From=\"{id:x}\"}}") > 0)
            {
                _checkpointTransfers.Add((_upgraded.Contains(sender.Settings.Name), upgrade));
            }
        }
    }

    // A lease that stays, a lease that expires and a v2 key, all of which the stopped member misses.
    private async Task WriteStateAsync(MemberProcess member)
    {
        const string Exists = "etcdserver: lease already exists";
        await using EtcdChannel channel = await member.ConnectAsync();
        await channel.OnceAsync(EtcdMethods.LeaseGrant, new LeaseGrantRequest { ID = _step, TTL = LongTtl }, Exists);
        await channel.UntilDoneAsync(EtcdMethods.Put, new PutRequest { Key = Text($"leased/{_step}"), Lease = _step });
        await channel.OnceAsync(EtcdMethods.LeaseGrant, new LeaseGrantRequest { ID = 1000 + _step, TTL = 4 }, Exists);
        await Poll.UntilAsync("a v2 put", Timeout, async () =>
        {
            using HttpResponseMessage response = await _http.PutAsync(new Uri($"{member.Settings.ClientUrl}/v2/keys/{_step}?value=kept"), null);
            return response.EnsureSuccessStatusCode();
        });
    }

    private async Task AssertStateAsync(MemberProcess member)
    {
        await using EtcdChannel channel = await member.ConnectAsync();
        await Poll.UntilAsync("the short lease to expire", Timeout, async () =>
            (await channel.UntilDoneAsync(EtcdMethods.LeaseLeases, new LeaseLeasesRequest())).Leases.Count == _step);
        for (int step = 1; step <= _step; step++)
        {
            LeaseTimeToLiveResponse lease = await channel.UntilDoneAsync(EtcdMethods.LeaseTimeToLive, new LeaseTimeToLiveRequest { ID = step, Keys = true });
            Assert.Equal($"leased/{step}", Assert.Single(lease.Keys).ToStringUtf8());
            Assert.Contains("kept", await _http.GetStringAsync(new Uri($"{member.Settings.ClientUrl}/v2/keys/{step}")), StringComparison.Ordinal);
        }

        LeaseKeepAliveResponse renewed = await Poll.UntilAsync<LeaseKeepAliveResponse>("a lease renewal", Timeout, async () =>
        {
            await using EtcdStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream = channel.Duplex(EtcdMethods.LeaseKeepAlive, Timeout);
            await stream.WriteAsync(new LeaseKeepAliveRequest { ID = 1 });
            return await stream.ReadAsync(CancellationToken.None);
        });
        Assert.Equal(LongTtl, renewed.TTL);

        IReadOnlyList<KeyValuePair<string, string>> user = await GuardedServer.LoginAsync(channel, "u", "pw");
        await channel.UntilDoneAsync(EtcdMethods.Put, new PutRequest { Key = Text("own/a") }, user);
        GrpcCallException denied = await Assert.ThrowsAsync<GrpcCallException>(
            () => channel.UntilDoneAsync(EtcdMethods.Put, new PutRequest { Key = Text("foreign") }, user));
        Assert.Equal("etcdserver: permission denied", denied.Detail);
    }

    private async Task AssertMembersAgreeAsync(ThreeNodeCluster cluster)
    {
        // The absence of alarms proves nothing until the members have compared their state.
        async Task<double> TotalAsync(string name) => (await Task.WhenAll(cluster.Members.Select(member => MetricAsync(member, name)))).Sum();
        double before = await TotalAsync(Comparisons);
        await Poll.UntilAsync("state comparisons", Timeout, async () => await TotalAsync(Comparisons) >= before + 4);
        Assert.Equal(0, await TotalAsync("actor_etcd_hash_differences_total"));

        long? revision = null;
        var hashes = new HashSet<uint>();
        foreach (MemberProcess member in cluster.Members)
        {
            await using EtcdChannel channel = await member.ConnectAsync();
            AlarmResponse alarms = await channel.UntilDoneAsync(EtcdMethods.Alarm, new AlarmRequest());
            Assert.Empty(alarms.Alarms);
            RangeResponse read = await channel.UntilDoneAsync(EtcdMethods.Range, new RangeRequest { Key = Text("own/a") });
            revision ??= read.Header.Revision;
            hashes.Add((await channel.UntilDoneAsync(EtcdMethods.HashKV, new HashKVRequest { Revision = revision.Value })).Hash);

            // Recovery from peers would hide a data directory that the other release cannot read.
            Assert.Empty(Directory.GetDirectories(Path.Combine(member.Settings.DataDir, "member"), "damaged*"));
            Assert.Equal(0, await MetricAsync(member, "actor_etcd_started_in_log_recovery"));
        }

        Assert.Single(hashes);
    }

    private async Task<double> MetricAsync(MemberProcess member, string series)
        => (await _http.GetStringAsync(new Uri($"{member.Settings.ClientUrl}/metrics")))
            .Split('\n')
            .Where(line => line.StartsWith(series + " ", StringComparison.Ordinal))
            .Sum(line => double.Parse(line.AsSpan(series.Length), CultureInfo.InvariantCulture));
}
