using System.Diagnostics;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;
using static ActorEtcd.Specs.Processes.Host.Cluster.Abuse.SmallHeapCluster;

namespace ActorEtcd.Specs.Processes.Host.Cluster.Abuse;

/// <summary>Reaches the bounds of a member's queues and tables on a 256 MiB heap.</summary>
[Collection(AloneCollection.Name)]
public sealed class BackpressureSpec
{
    private const string TooManyRequests = "etcdserver: too many requests";

    // One bound is lowered at a time. At their defaults, another bound or a client budget could be the one that refuses.
    [Theory]
    [InlineData("request-batcher.pending-max = 10")]
    public async Task Writes_beyond_a_bound_are_refused_and_not_applied(string setting)
    {
        await using var member = await SmallHeapMember.StartAsync(settings => WithHocon(settings, setting));
        await using EtcdChannel channel = await member.Process.ConnectAsync();
        int sent = 0;

        Outcomes puts = await UntilRefusedAsync(member, 500, () => channel.UnaryAsync(EtcdMethods.Put, Put($"key/{Interlocked.Increment(ref sent)}", 2000), Within));

        RangeRequest all = Range("key/", "key0");
        all.CountOnly = true;
        Assert.InRange((await channel.UntilDoneAsync(EtcdMethods.Range, all)).Count, puts.Acknowledged, puts.Acknowledged + puts.Unknown);
    }

    // A write is refused only if it has waited for seconds, which takes a stalled machine.
    [Theory]
    [InlineData("request-batcher.pending-bytes-max = 16KiB")]
    [InlineData("raft.uncommitted-bytes-max = 16KiB")]
    [InlineData("raft.unapplied-entries-max = 1")]
    public async Task Writes_beyond_a_bound_of_the_log_wait_and_are_applied_once(string setting)
    {
        const int Puts = 500;
        await using var member = await SmallHeapMember.StartAsync(settings => WithHocon(settings, setting));
        await using EtcdChannel channel = await member.Process.ConnectAsync();

        string?[] errors = await Task.WhenAll(Enumerable.Range(0, Puts).Select(ErrorOfPutAsync));

        var stored = (await channel.UntilDoneAsync(EtcdMethods.Range, Range("key/", "key0"))).Kvs;
        int refused = errors.Count(static error => error == TooManyRequests);
        Assert.InRange(stored.Count, errors.Count(static error => error is null), Puts - refused);
        Assert.All(stored, static kv => Assert.Equal(1, kv.Version));

        async Task<string?> ErrorOfPutAsync(int key)
        {
            long begun = Stopwatch.GetTimestamp();
            try
            {
                await channel.UnaryAsync(EtcdMethods.Put, Put($"key/{key}", 2000), Within);
                return null;
            }
            catch (GrpcCallException failure)
            {
                Assert.True(Stopwatch.GetElapsedTime(begun).TotalSeconds >= 2, $"without a wait: {failure.Detail}");
                return failure.Detail;
            }
        }
    }

    [Fact]
    public async Task Reads_beyond_the_pending_bound_are_refused()
    {
        await using var cluster = await ThreeNodeCluster.StartAsync(
            ServerKind.ActorEtcd, static settings => WithHocon(settings, "request-batcher.pending-max = 10") with { Environment = SmallHeapCluster.Environment });
        await using EtcdChannel channel = await (await cluster.FollowerAsync()).ConnectAsync();

        await UntilRefusedAsync(500, () => channel.UnaryAsync(EtcdMethods.Range, Range("key"), Within));

        Assert.Equal(0, (await channel.UntilDoneAsync(EtcdMethods.Range, Range("key"))).Count);
    }

    [LongFact]
    public async Task Writes_that_are_slow_to_apply_are_refused_at_the_default_bound()
    {
        await using var member = await SmallHeapMember.StartAsync("--max-client-streams=40000");
        await using EtcdChannel channel = await member.Process.ConnectAsync();
        await Task.WhenAll(Enumerable.Range(0, 900).Select(key => channel.UntilDoneAsync(EtcdMethods.Put, Put($"small/{key}", 1))));
        RangeRequest range = Range("small/", "small0");
        var txn = new TxnRequest
        {
            Compare = { new Compare { Key = range.Key, RangeEnd = range.RangeEnd, Target = Compare.Types.CompareTarget.Value, Value = ByteString.CopyFrom(0) } },
            Success = { new RequestOp { RequestPut = Put("key", 1) } },
        };

        await UntilRefusedAsync(member, 15_000, () => channel.UnaryAsync(EtcdMethods.Txn, txn, Within));
    }

    [LongFact]
    public async Task Leases_beyond_the_limit_are_refused()
    {
        const int AtOnce = 500;
        await using var member = await SmallHeapMember.StartAsync();
        await using EtcdChannel channel = await member.Process.ConnectAsync();

        Outcomes grants = await UntilRefusedAsync(member, AtOnce, () => channel.UnaryAsync(EtcdMethods.LeaseGrant, new LeaseGrantRequest { TTL = 3600 }, Within));

        Assert.InRange(grants.Acknowledged, (HeapBytes / 2048) - grants.Unknown, (HeapBytes / 2048) + AtOnce);
    }

    [Fact]
    public async Task V2_history_of_large_values_drops_its_oldest_events()
    {
        await using var member = await SmallHeapMember.StartAsync("--enable-v2");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri(member.Process.Settings.ClientUrl) };
        string? first = null;
        for (int count = SpecEnvironment.Length(15, 300); count > 0; count--)
        {
            string index = await Poll.UntilAsync<string>("a v2 write", Within, async () =>
            {
                using var form = new FormUrlEncodedContent([new("value", new string('v', 1_000_000))]);
                using HttpResponseMessage response = await http.PutAsync("/v2/keys/history", form);
                return response.EnsureSuccessStatusCode().Headers.GetValues("X-Etcd-Index").Single();
            });
            first ??= index;
        }

        using HttpResponseMessage watch = await http.GetAsync($"/v2/keys/history?wait=true&waitIndex={first}");
        Assert.StartsWith("""{"errorCode":401,""", await watch.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        await member.AssertServesAsync();
    }

    [Fact]
    public async Task Logins_beyond_the_concurrent_checks_queue_and_succeed()
    {
        await using var member = await SmallHeapMember.StartAsync(GuardedServer.CheapHashes);
        await using EtcdChannel channel = await member.Process.ConnectAsync();
        await GuardedServer.EnableAsync(channel);
        var login = new AuthenticateRequest { Name = "root", Password = "root" };

        AuthenticateResponse[] logins = await Task.WhenAll(Enumerable.Range(0, 200).Select(_ => channel.UntilDoneAsync(AdminMethods.Authenticate, login)));

        Assert.Equal(logins.Length, logins.DistinctBy(static response => response.Token).Count());
    }

    private static MemberSettings WithHocon(MemberSettings settings, string setting)
    {
        string file = settings.DataDir + ".conf";
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, $"akka.etcd.{setting}");
        return settings with { ExtraArguments = [$"--hocon-file={file}"] };
    }

    /// <summary>Also requires that no client budget refused, and that the member serves afterwards.</summary>
    private static async Task<Outcomes> UntilRefusedAsync(SmallHeapMember member, int atOnce, Func<Task> call)
    {
        Outcomes outcomes = await UntilRefusedAsync(atOnce, call);
        Assert.Equal(0, await MetricAsync(member.Process, "actor_etcd_client_refusals_total"));
        await member.AssertServesAsync();
        return outcomes;
    }

    /// <summary>Keeps a number of calls in flight until one is refused.</summary>
    private static async Task<Outcomes> UntilRefusedAsync(int atOnce, Func<Task> call)
    {
        using var deadline = new CancellationTokenSource(Within);
        (int acknowledged, int unknown, int refused) = (0, 0, 0);
        await Task.WhenAll(Enumerable.Range(0, atOnce).Select(async _ =>
        {
            while (Volatile.Read(ref refused) == 0 && !deadline.IsCancellationRequested)
            {
                try
                {
                    await call();
                    Interlocked.Increment(ref acknowledged);
                }
                catch (GrpcCallException failure)
                {
                    Interlocked.Increment(ref failure.Detail == TooManyRequests ? ref refused : ref unknown);
                }
            }
        }));

        Assert.True(refused > 0, $"none of {acknowledged + unknown} calls was refused");
        return new Outcomes(acknowledged, unknown);
    }

    private sealed record Outcomes(long Acknowledged, long Unknown);
}
