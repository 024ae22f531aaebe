using System.Diagnostics;
using System.Text.Json.Nodes;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;
using Xunit.Abstractions;
using static ActorEtcd.Specs.Processes.Host.Cluster.Abuse.SmallHeapCluster;

namespace ActorEtcd.Specs.Processes.Host.Cluster.Abuse;

/// <summary>
/// Under each <see cref="AbusePattern"/> the leader stays up, serves another client, and releases everything afterwards. The long form
/// also requires a stable leader, and prints that client's latency.
/// </summary>
[Collection(AloneCollection.Name)]
public sealed class AbusiveClientSpec(SmallHeapCluster small, ITestOutputHelper output) : IClassFixture<SmallHeapCluster>
{
    /// <summary>The heap, and as much again for the runtime's native memory.</summary>
    private const long MemoryMbMax = (2 * HeapBytes) >> 20;

    private static readonly TimeSpan MeasureFor = TimeSpan.FromSeconds(SpecEnvironment.Length(0, 8));

    public static TheoryData<string> Patterns { get; } = [.. AbusePattern.All.Keys];

    private ThreeNodeCluster Cluster => small.Cluster;

    [Theory]
    [MemberData(nameof(Patterns))]
    public Task Member_survives_and_serves_others(string name) => Cluster.GuardAsync(async () =>
    {
        AbusePattern pattern = AbusePattern.All[name];
        byte[] bytes = pattern.Bytes();
        MemberProcess leader = await Cluster.LeaderAsync();
        (double Stopped, double Started) before = await CountersAsync(leader);
        await using var vitals = await Vitals.WatchAsync(Cluster);
        await using (var abuser = new Abuser())
        {
            Task abusing = AbuseAsync(abuser);
            output.WriteLine($"{name}: {await LatencyAsync(leader, abusing)}");
            await abusing;
        }

        await Poll.UntilAsync("the release of the budgets", Within, async () =>
            await MetricAsync(leader, "actor_etcd_client_buffered_bytes", "actor_etcd_client_watchers") == 0
            && await MetricAsync(leader, "actor_etcd_client_connections") < 5);
        output.WriteLine($"{name}: {await vitals.SummaryAsync()}");
        Assert.All(Cluster.Members, static member => Assert.DoesNotContain(nameof(OutOfMemoryException), member.Log, StringComparison.Ordinal));
        Assert.InRange(vitals.AnonymousMb, 0, MemoryMbMax);
        Assert.False(SpecEnvironment.IsLong && await vitals.HasChangedAsync(), "the leader changed");

        async Task AbuseAsync(Abuser abuser)
        {
            await abuser.StartAsync(leader, pattern.Connections, bytes);
            await Poll.UntilAsync("the member to meet the load", Within, async () =>
                await CountersAsync(leader) is var now && (now.Stopped > before.Stopped || now.Started >= before.Started + pattern.CallsWithinBudget));
        }
    });

    [Fact]
    public async Task Large_responses_in_gzip_leave_no_copies_on_the_heap()
    {
        const int Calls = 100, ValueBytes = 1_000_000;
        await using var member = await SmallHeapMember.StartAsync();
        await using var client = new RetryingClient([member.Process]);
        await client.UntilDoneAsync(EtcdMethods.Put, Put("large", ValueBytes), Within);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        async Task<long> AllocatedAsync() => (long)JsonNode.Parse(await http.GetStringAsync($"http://{member.Process.Endpoint}/debug/vars"))!["memstats"]!["TotalAlloc"]!;
        var (allocated, sent) = (await AllocatedAsync(), await MetricAsync(member.Process, "grpc_server_msg_sent_total"));

        await using var abuser = new Abuser();
        await abuser.StartAsync(member.Process, 1, AbusePattern.Calls(Calls, "KV/Range", Range("large"), window: 1 << 30, isCompressed: true));

        // Polling the metrics would allocate more than the calls do.
        await Poll.UntilAsync("the responses", Within, async () =>
        {
            await Task.Delay(TimeSpan.FromMilliseconds(500));
            return await MetricAsync(member.Process, "grpc_server_msg_sent_total") >= sent + Calls;
        });
        Assert.InRange(await AllocatedAsync() - allocated, 0, Calls * ValueBytes / 2);
    }

    /// <summary>The baseline for the latencies above: another client puts and reads as fast as 64 concurrent calls can.</summary>
    [LongFact]
    public async Task Member_serves_others_beside_a_busy_client()
    {
        MemberProcess leader = await Cluster.LeaderAsync();
        await using EtcdChannel channel = await leader.ConnectAsync();
        long start = Stopwatch.GetTimestamp();
        Task busy = Task.WhenAll(Enumerable.Range(0, 64).Select(async call =>
        {
            while (Stopwatch.GetElapsedTime(start) < MeasureFor)
            {
                await channel.UnaryAsync(EtcdMethods.Put, Put($"busy/{call}", 256), Within);
                Assert.Single((await channel.UnaryAsync(EtcdMethods.Range, Range($"busy/{call}"), Within)).Kvs);
            }
        }));

        output.WriteLine($"busy client: {await LatencyAsync(leader, busy)}");
        await busy;
    }

    private static async Task<(double Stopped, double Started)> CountersAsync(MemberProcess member) => (
        await MetricAsync(member, "actor_etcd_client_refusals_total", "actor_etcd_client_terminations_total"),
        await MetricAsync(member, "grpc_server_started_total", "etcd_http_received_total"));

    /// <summary>Puts and reads every 10 ms until the load has been met, and a little longer.</summary>
    private static async Task<string> LatencyAsync(MemberProcess member, Task load)
    {
        await using var client = new RetryingClient([member]);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        var latencies = new List<double>();
        long start = Stopwatch.GetTimestamp();
        for (int after = 0; after < 10 || Stopwatch.GetElapsedTime(start) < MeasureFor; after += load.IsCompleted ? 1 : 0)
        {
            await timer.WaitForNextTickAsync();
            long sent = Stopwatch.GetTimestamp();
            await client.UntilDoneAsync(EtcdMethods.Put, Put(AbusePattern.Watched, 100), Within);
            Assert.Single((await client.UntilDoneAsync(EtcdMethods.Range, Range(AbusePattern.Watched), Within)).Kvs);
            latencies.Add(Stopwatch.GetElapsedTime(sent).TotalMilliseconds);
        }

        latencies.Sort();
        return $"{latencies.Count} puts and reads, p50 {latencies[latencies.Count / 2]:F1} ms, p99 {latencies[latencies.Count * 99 / 100]:F1} ms, max {latencies[^1]:F0} ms";
    }
}
