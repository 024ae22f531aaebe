using System.Net.Sockets;
using System.Text;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Protos.V3electionpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Host.Server.Api.Services;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Cluster;

/// <summary>What clients get from a server between its start and the moment that it has its data.</summary>
public sealed class ServingSpec
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(90);
    private static readonly ByteString Everything = ByteString.CopyFrom(0);
    private static readonly ByteString Key = ByteString.CopyFromUtf8("key");
    private static readonly RangeRequest LocalRead = new() { Key = Key, Serializable = true };

    [Fact]
    public async Task Emptied_member_that_starts_before_its_peers_serves_no_anonymous_client()
    {
        await using ThreeNodeCluster cluster = await ThreeNodeCluster.StartAsync(ServerKind.ActorEtcd, GuardedServer.CheapHashes);
        await cluster.GuardAsync(async () =>
        {
            MemberProcess emptied = cluster.Members[2];
            await using (EtcdChannel before = await cluster.Members[0].ConnectAsync())
            {
                await before.UntilDoneAsync(EtcdMethods.Put, new PutRequest { Key = Key });
                await GuardedServer.EnableAsync(before);
            }

            await Task.WhenAll(cluster.Members.Select(static member => member.KillAsync()));
            Directory.Delete(emptied.Settings.DataDir, recursive: true);

            // At the second start the directory exists, and still lacks the users.
            await StartUntilLiveAsync(emptied);
            await emptied.KillAsync();
            await StartUntilLiveAsync(emptied);
            await using EtcdChannel channel = await emptied.ConnectAsync();
            Task<bool> listed = PassesAsync(emptied, "/v2/keys/");
            var refusal = await Assert.ThrowsAsync<GrpcCallException>(() => channel.UnaryAsync(EtcdMethods.Range, LocalRead));
            Assert.Equal((StatusCode.Unavailable, "etcdserver: no leader"), (refusal.Code, refusal.Detail));
            Assert.False(await listed);
            Assert.Equal((false, false), (await PassesAsync(emptied, "/readyz/serializable_read"), await PassesAsync(emptied, "/health?serializable=true")));

            Task<WatchResponse> watched = Poll.UntilAsync<WatchResponse>("a response to the watch", WaitTimeout, async () => await WatchAsync(channel, from: 1));
            await cluster.StartAllAsync();

            Assert.True((await watched).Canceled);
            Assert.Contains("user name is empty", (await watched).CancelReason, StringComparison.Ordinal);
            Assert.True(await PassesAsync(emptied, "/health?serializable=true"));
        });
    }

    [Fact]
    public async Task Member_that_missed_auth_enable_admits_no_anonymous_change_when_its_peers_return()
    {
        await using ThreeNodeCluster cluster = await ThreeNodeCluster.StartAsync(ServerKind.ActorEtcd, GuardedServer.CheapHashes);
        await cluster.GuardAsync(async () =>
        {
            MemberProcess stale = cluster.Members[2];
            await using (EtcdChannel before = await stale.ConnectAsync())
            {
                // This entry stores the commit index of the member's name, without which it would not serve after its restart.
                await before.UntilDoneAsync(EtcdMethods.Put, new PutRequest { Key = Key });
            }

            await stale.TerminateAsync();
            await using EtcdChannel current = await cluster.Members[0].ConnectAsync();
            await current.UntilDoneAsync(EtcdMethods.Put, new PutRequest { Key = Key });
            await current.UntilDoneAsync(EtcdMethods.LeaseGrant, new LeaseGrantRequest { ID = 8, TTL = 600 });
            await GuardedServer.EnableAsync(current);
            cluster.Members[0].Pause();
            cluster.Members[1].Pause();
            await StartUntilLiveAsync(stale);
            await using EtcdChannel channel = await stale.ConnectAsync();
            await channel.UntilDoneAsync(EtcdMethods.Range, LocalRead);

            Task[] changes =
            [
                channel.UnaryAsync(EtcdMethods.LeaseGrant, new LeaseGrantRequest { ID = 7, TTL = 600 }),
                channel.UnaryAsync(EtcdMethods.LeaseRevoke, new LeaseRevokeRequest { ID = 8 }),
                channel.UnaryAsync(EtcdMethods.Compact, new CompactionRequest { Revision = 2 }),
                channel.UnaryAsync(ConcurrencyMethods.Proclaim, new ProclaimRequest { Leader = new LeaderKey { Name = Key, Key = Key, Rev = 1 } }),
            ];
            ulong id = (await channel.UntilDoneAsync(EtcdMethods.Range, LocalRead)).Header.MemberId;
            using StreamReader update = await PutAsync(stale, $"/v2/members/{id:x}", $$"""{"peerURLs":["http://127.0.0.1:{{FreePorts.Next()}}"]}""");
            using StreamReader write = await PutAsync(stale, "/v2/keys/k?value=v", "{}");

            // This response shows that the member has received the requests before it.
            await channel.UntilDoneAsync(EtcdMethods.Range, LocalRead);
            cluster.Members[0].Resume();
            cluster.Members[1].Resume();

            foreach (Task change in changes)
            {
                await Assert.ThrowsAsync<GrpcCallException>(() => change);
            }

            Assert.All(await Task.WhenAll(update.ReadLineAsync(), write.ReadLineAsync()), static status => Assert.Matches("^HTTP/1.1 (401|5..) ", status));
            current.DefaultMetadata = await GuardedServer.LoginAsync(current, "root", "root");
            await current.UntilDoneAsync(EtcdMethods.Range, new RangeRequest { Key = Key, Revision = 1 });
            Assert.Equal(8, Assert.Single((await current.UntilDoneAsync(EtcdMethods.LeaseLeases, new LeaseLeasesRequest())).Leases).ID);
        });
    }

    [Fact]
    public async Task Member_that_missed_a_password_change_lets_the_old_token_administer_nothing()
    {
        using var keys = new TempDir();
        string key = Path.Combine(keys.Path, "jwt.key");
        await File.WriteAllTextAsync(key, new string('k', 32));
        await using ThreeNodeCluster cluster = await ThreeNodeCluster.StartAsync(
            ServerKind.ActorEtcd, GuardedServer.CheapHashes, $"--auth-token=jwt,priv-key={key},sign-method=HS256,ttl=2h");
        await cluster.GuardAsync(async () =>
        {
            MemberProcess stale = cluster.Members[2];
            await using EtcdChannel current = await cluster.Members[0].ConnectAsync();
            await GuardedServer.EnableAsync(current);
            current.DefaultMetadata = await GuardedServer.LoginAsync(current, "root", "root");
            await using (EtcdChannel before = await stale.ConnectAsync())
            {
                await before.UntilDoneAsync(EtcdMethods.Put, new PutRequest { Key = Key }, current.DefaultMetadata);
            }

            await stale.TerminateAsync();
            await current.UntilDoneAsync(EtcdMethods.Put, new PutRequest { Key = Key });
            await current.UnaryAsync(AuthMethods.UserChangePassword, new AuthUserChangePasswordRequest { Name = "root", Password = "new" });
            cluster.Members[0].Pause();
            cluster.Members[1].Pause();
            await StartUntilLiveAsync(stale);
            await using EtcdChannel channel = await stale.ConnectAsync();
            channel.DefaultMetadata = current.DefaultMetadata;
            await channel.UntilDoneAsync(EtcdMethods.Range, LocalRead);

            Task disabling = channel.UnaryAsync(AuthMethods.Disable, new AuthDisableRequest());
            await channel.UntilDoneAsync(EtcdMethods.Range, LocalRead);
            cluster.Members[0].Resume();
            cluster.Members[1].Resume();
            await Assert.ThrowsAsync<GrpcCallException>(() => disabling);
        });
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Restarted_single_member_responds_first_with_its_newest_revision()
    {
        const int Restarts = 2;
        using var dir = new TempDir();
        await using var member = new ActorEtcdProcess(MemberSettings.Alone(dir.Path) with { ExtraArguments = ["--snapshot-count=100"] });
        await member.StartAndWaitAsync();
        long revision;
        await using (EtcdChannel channel = await member.ConnectAsync())
        {
            foreach (int[] numbers in Enumerable.Range(0, 110).Chunk(10))
            {
                await Task.WhenAll(numbers.Select(number => channel.UntilDoneAsync(EtcdMethods.Txn, HundredPuts(number))));
            }

            // The entries after the checkpoint take much longer to apply than the listeners take to open.
            for (int slow = 0; slow < 40; slow++)
            {
                await channel.UntilDoneAsync(EtcdMethods.Txn, ComparingAllKeys());
            }

            revision = (await channel.UntilDoneAsync(EtcdMethods.Put, new PutRequest { Key = Key })).Header.Revision;
        }

        for (int restart = 0; restart < Restarts; restart++)
        {
            await (restart == 0 ? member.KillAsync() : member.TerminateAsync());
            member.Start();
            var (read, watch) = await Poll.UntilAsync("the first responses", WaitTimeout, async () =>
            {
                await using EtcdChannel channel = await member.ConnectAsync();
                return Tuple.Create(await channel.UnaryAsync(EtcdMethods.Range, LocalRead), await WatchAsync(channel, from: 0));
            });
            Assert.Equal((revision, 1, revision), (read.Header.Revision, read.Kvs.Count, watch.Header.Revision));
        }
    }

    [Fact]
    public async Task Intact_member_without_a_quorum_serves_serializable_reads_and_snapshots()
    {
        await using ThreeNodeCluster cluster = await ThreeNodeCluster.StartAsync(ServerKind.ActorEtcd);
        await cluster.GuardAsync(async () =>
        {
            MemberProcess member = await cluster.LeaderAsync();
            await using (EtcdChannel before = await member.ConnectAsync())
            {
                // Each write stores the commit index of the one before.
                for (int write = 0; write < 3; write++)
                {
                    await before.UntilDoneAsync(EtcdMethods.Put, new PutRequest { Key = Key });
                }
            }

            await member.TerminateAsync();
            await Task.WhenAll(cluster.Members.Where(static other => other.IsRunning).Select(static other => other.KillAsync()));
            await StartUntilLiveAsync(member);

            await using EtcdChannel channel = await member.ConnectAsync();
            Assert.Single((await channel.UntilDoneAsync(EtcdMethods.Range, LocalRead)).Kvs);
            await using var snapshot = channel.ServerStreaming(EtcdMethods.Snapshot, new SnapshotRequest());
            Assert.NotEmpty((await snapshot.ReadAsync()).Blob);
            Assert.Equal((true, false), (await PassesAsync(member, "/health?serializable=true"), await PassesAsync(member, "/health")));
        });
    }

    private static TxnRequest HundredPuts(int number) => new()
    {
        Success = { Enumerable.Range(0, 100).Select(each => new RequestOp { RequestPut = new PutRequest { Key = ByteString.CopyFromUtf8($"{each}/{number}") } }) },
    };

    private static TxnRequest ComparingAllKeys()
    {
        TxnRequest txn = HundredPuts(0);
        txn.Compare.AddRange(Enumerable.Repeat(
            new Compare { Key = Everything, RangeEnd = Everything, Target = Compare.Types.CompareTarget.Version, Result = Compare.Types.CompareResult.Greater, Version = 0 },
            25));
        return txn;
    }

    private static async Task<WatchResponse> WatchAsync(EtcdChannel channel, long from)
    {
        await using var watch = channel.Duplex(EtcdMethods.Watch);
        await watch.WriteAsync(new WatchRequest { CreateRequest = new() { Key = Everything, RangeEnd = Everything, StartRevision = from } });
        return await watch.ReadAsync();
    }

    /// <summary>Returns once the request is in the member's socket, which <see cref="HttpClient"/> cannot report.</summary>
    private static async Task<StreamReader> PutAsync(MemberProcess member, string target, string json)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync("127.0.0.1", new Uri(member.Settings.ClientUrl).Port);
        await socket.SendAsync(Encoding.ASCII.GetBytes(
            $"PUT {target} HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: {json.Length}\r\n\r\n{json}"));
        return new StreamReader(new NetworkStream(socket, ownsSocket: true));
    }

    private static Task StartUntilLiveAsync(MemberProcess member)
    {
        member.Start();
        return Poll.UntilAsync("/livez to pass", WaitTimeout, () => PassesAsync(member, "/livez"));
    }

    private static async Task<bool> PassesAsync(MemberProcess member, string path)
    {
        using var http = new HttpClient();
        using HttpResponseMessage response = await http.GetAsync(new Uri(member.Settings.ClientUrl + path));
        return response.IsSuccessStatusCode;
    }
}
