using System.Diagnostics;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;

namespace ActorEtcd.Specs.Processes.Chaos.Matrix;

/// <summary>Observes a pair from outside: the state that its members report, and which of them serve.</summary>
internal sealed class PairChecks(ChaosCluster cluster, MatrixArbiter arbiter, ChaosLog log)
{
    private static readonly TimeSpan StateWithin = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan ScrapeInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan ProbeWithin = TimeSpan.FromSeconds(3);
    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false });

    public static Task WaitForStateAsync(string state, IEnumerable<MemberProcess> members) =>
        Poll.UntilAsync($"the state '{state}'", StateWithin, async () =>
        {
            await Task.Delay(ScrapeInterval);
            string gauge = $"actor_etcd_pair_state{{state=\"{state}\"}} 1";
            string[] pages = await Task.WhenAll(
                members.Select(member => Http.GetStringAsync(new Uri($"{member.Settings.ListenClientUrl}/metrics"))));
            return pages.All(page => page.Contains(gauge, StringComparison.Ordinal));
        });

    /// <summary>The members report what they last read, so the arbiter is asked too.</summary>
    public async Task WaitUntilProtectedAsync()
    {
        await Poll.UntilAsync("exactly one record", StateWithin, async () => await arbiter.CountRecordsAsync() == 1);
        await WaitForStateAsync("protected", cluster.Members);
        log.Fault("the pair is protected");
    }

    /// <summary>That many members must serve a write and a linearizable read, and the others neither.</summary>
    public async Task ExpectServingAsync(int count)
    {
        bool[][] served = await Task.WhenAll(cluster.Members.Select(
            member => Task.WhenAll(ServesAsync(member, WriteAsync), ServesAsync(member, ReadAsync))));
        string seen = string.Join("; ", cluster.Members.Zip(
            served, static (member, kinds) => $"{member.Settings.Name} writes: {kinds[0]}, reads: {kinds[1]}"));
        log.Fault(seen);
        if (served.Count(static kinds => kinds[0]) != count || served.Any(static kinds => kinds[0] != kinds[1]))
        {
            log.Violation($"{count} of the pair should serve, but {seen}");
        }
    }

    private static async Task<bool> ServesAsync(MemberProcess member, Func<EtcdChannel, Task> request)
    {
        try
        {
            using var timeout = new CancellationTokenSource(ProbeWithin);
            await using EtcdChannel channel = await member.ConnectAsync(timeout.Token);
            await request(channel);
            return true;
        }
        catch (Exception refusal) when (refusal is GrpcCallException or OperationCanceledException)
        {
            return false;
        }
    }

    private static async Task ReadAsync(EtcdChannel channel) => await channel.UnaryAsync(
        EtcdMethods.Range, new RangeRequest { Key = ByteString.CopyFromUtf8("any") }, ProbeWithin);

    /// <summary>The checkers must know every write of the history.</summary>
    private async Task WriteAsync(EtcdChannel channel)
    {
        string key = $"{GoWorkload.KeysOfOthers}-{Guid.NewGuid()}";
        var write = new Write(0, key, key, -1, null, Stopwatch.GetTimestamp(), FinishedAt: 0, Revision: 0);
        try
        {
            var put = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(key) };
            PutResponse response = await channel.UnaryAsync(EtcdMethods.Put, put, ProbeWithin);
            write = write with { FinishedAt = Stopwatch.GetTimestamp(), Revision = response.Header.Revision };
        }
        finally
        {
            log.Add(write);
        }
    }
}
