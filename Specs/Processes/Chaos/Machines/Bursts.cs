using System.Collections.Concurrent;
using System.Diagnostics;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Chaos.Faults;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Processes.Chaos.Machines;

/// <summary>
/// Sends one member many expensive requests at once. Every answer must be right, and no heap may run out. In a healthy
/// cluster they may be refused but not break, and the member must go on serving a light client.
/// </summary>
internal sealed class Bursts(ChaosCluster cluster, ChaosLog log, ChaosSettings settings)
{
    public const string Starved = "the light client waited";

    private const string LightKey = "light/0";
    private const int Connections = 7;
    private const int LightClient = 80;
    private const int LightRounds = 20;
    private const int ExcusesMax = 2;

    private static readonly TimeSpan ConnectWithin = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan UnderFaultsFor = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan BetweenBursts = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Breath = TimeSpan.FromMilliseconds(30);

    private readonly Random _random = new(settings.Seed + 800);
    private readonly ConcurrentDictionary<string, bool> _answered = [];

    /// <summary>The longest that the light client waited for a put or a read.</summary>
    public TimeSpan LongestWait { get; private set; }

    /// <summary>Three seconds of one core.</summary>
    private TimeSpan WaitMax => TimeSpan.FromSeconds(3) * (1000.0 / (settings.Machine?.Millicores ?? 1000));

    public async Task BesideFaultsAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            using var over = CancellationTokenSource.CreateLinkedTokenSource(stop);
            over.CancelAfter(UnderFaultsFor);
            await BurstAsync(cluster.Members[_random.Next(cluster.Members.Count)], isHealthy: false, over.Token);
            await Pauses.OrStopAsync(BetweenBursts, stop);
        }
    }

    /// <summary>The burst lasts until the light client is done, so that client cannot simply outwait it.</summary>
    public async Task BesideLightClientAsync()
    {
        int place = _random.Next(cluster.Members.Count);
        int refusals = Refusals();
        _answered.Clear();
        using var over = new CancellationTokenSource();
        Task burst = BurstAsync(cluster.Members[place], isHealthy: true, over.Token);
        try
        {
            await StayServedAsync(place);
        }
        finally
        {
            await over.CancelAsync();
            await burst;
        }

        if (Refusals() > refusals)
        {
            log.Violation("the light client was refused with 'too many requests'");
        }

        if (cluster.Logged("OutOfMemory") is { } line)
        {
            log.Violation($"a heap ran out: {line}");
        }
    }

    /// <summary>Those of the expensive requests are not in the log.</summary>
    private int Refusals() => log.Errors
        .Where(static error => error.Key.Contains("too many requests", StringComparison.Ordinal))
        .Sum(static error => error.Value);

    private async Task StayServedAsync(int place)
    {
        using var stalls = new StallDetector(isOfProcess: true);
        await using var client = new ChaosClient(cluster.Members, log, LightClient);
        (int puts, int longWaits) = (0, 0);
        long start = Stopwatch.GetTimestamp();
        bool IsUnfinished(int round) => round < LightRounds || _answered.Count < BulkKeys.Requests.Length;
        for (int round = 0; IsUnfinished(round) && log.Violations.IsEmpty; round++)
        {
            await TimeAsync("a put", async () => (await client.PutAsync(place, LightKey, $"l:{puts++}")).Value != null);
            await TimeAsync("a read", async () => await client.ReadAsync(place, LightKey, linearizable: true) != null);
            await Task.Delay(Breath);
            if (Stopwatch.GetElapsedTime(start) > ChaosCluster.ReadyWithin)
            {
                log.Violation($"the burst does not end; answered: {string.Join(", ", _answered.Keys)}");
            }
        }

        async Task TimeAsync(string what, Func<Task<bool>> attempt)
        {
            long asked = Stopwatch.GetTimestamp();
            await Poll.UntilAsync($"{what} of the light client", ChaosCluster.ReadyWithin, attempt);
            TimeSpan wait = Stopwatch.GetElapsedTime(asked);
            LongestWait = wait > LongestWait ? wait : LongestWait;

            if (wait > WaitMax && !IsExcused(wait))
            {
                log.Violation($"{Starved} {wait.TotalSeconds:F1} s for {what} at {client.NameOf(place)}; {stalls}");
            }
        }

        // A stall of this length can also cause an election, which loses the request.
        bool IsExcused(TimeSpan wait) => ++longWaits <= ExcusesMax
            && stalls.Explains(DateTimeOffset.UtcNow, ChaosCluster.ElectionTimeout, ChaosCluster.ElectionTimeout, wait);
    }

    private Task BurstAsync(MemberProcess member, bool isHealthy, CancellationToken stop)
    {
        log.Fault($"a burst of expensive requests at {member.Settings.Name}");

        // The thread pool's, because the runner's few threads would hold up the other clients.
        return Task.WhenAll(
            Enumerable.Range(0, Connections).Select(_ => Task.Run(AskAllAsync, CancellationToken.None)));

        async Task AskAllAsync()
        {
            try
            {
                await using EtcdChannel channel = await ChaosCluster.ConnectDirectlyAsync(member, ConnectWithin, stop);
                await Task.WhenAll(BulkKeys.Requests.Select(
                    request => RepeatAsync(request.Name, () => request.AskAsync(channel, stop), isHealthy, stop)));
            }
            catch (GrpcCallException failure) when (isHealthy)
            {
                log.Violation($"a burst could not reach {member.Settings.Name}: {failure.Message}");
            }
            catch (Exception over) when (over is GrpcCallException or OperationCanceledException)
            {
                // A fault has hit the member, or the burst has ended.
            }
        }
    }

    private async Task RepeatAsync(string name, Func<Task<bool>> ask, bool isHealthy, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                if (!await ask())
                {
                    log.Violation($"an expensive request got a wrong answer: {name}");
                }

                log.Count(name, Outcome.Acknowledged);
                _answered[name] = true;
            }
            catch (GrpcCallException failure) when (IsRefusal(failure))
            {
                log.Count(name, Outcome.Failed);
                await Pauses.OrStopAsync(Breath, stop);
            }
            catch (GrpcCallException failure) when (isHealthy)
            {
                log.Violation($"an expensive request broke: {name}: {failure.Message}");
                return;
            }
        }
    }

    /// <summary>The member is busy, or its leader has changed.</summary>
    private static bool IsRefusal(GrpcCallException failure)
        => failure.Code is StatusCode.ResourceExhausted or StatusCode.Unavailable
            && failure.Detail.StartsWith("etcdserver: ", StringComparison.Ordinal);
}
