using System.Collections.Concurrent;
using System.Globalization;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;

namespace ActorEtcd.Specs.Processes.Host.Cluster;

/// <summary>
/// Clients that put new keys until stopped. Failed puts have an unknown outcome and are not retried, so only acknowledged keys are
/// guaranteed to exist.
/// </summary>
internal sealed class PutLoad : IAsyncDisposable
{
    public const string Prefix = "load/";
    private const int Clients = 8;
    private static readonly TimeSpan MilestoneWithin = TimeSpan.FromSeconds(180);
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(20);

    /// <summary>The interval between a client's puts, so that the load does not starve other specs.</summary>
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(SpecEnvironment.Length(brief: 20, full: 1));

    private readonly ConcurrentDictionary<string, string> _acknowledged = new();
    private readonly ConcurrentBag<string> _failures = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly Task[] _clients;
    private long _next;

    public PutLoad(ThreeNodeCluster cluster)
        : this(() => cluster.Members)
    {
    }

    /// <param name="members">Those that there are at the moment.</param>
    /// <param name="pace">The interval between the puts of one client.</param>
    public PutLoad(Func<IReadOnlyList<MemberProcess>> members, TimeSpan? pace = null)
    {
        _clients = [.. Enumerable.Range(0, Clients).Select(client => RunAsync(members, client, pace ?? Pace))];
    }

    public IReadOnlyDictionary<string, string> Acknowledged => _acknowledged;

    public Task ReachedAsync(int count)
    {
        return Poll.UntilAsync($"{count} acknowledged puts", MilestoneWithin, () =>
            _acknowledged.Count >= count
                ? Task.FromResult(true)
                : throw new InvalidOperationException(
                    $"{_acknowledged.Count} so far; failures: {string.Join("; ", _failures.Take(10))}"));
    }

    /// <summary>Waits for <paramref name="more"/> acknowledgements beyond those there are now.</summary>
    public Task GoesOnForAsync(int more)
    {
        return ReachedAsync(_acknowledged.Count + more);
    }

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_clients);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
    }

    private async Task RunAsync(Func<IReadOnlyList<MemberProcess>> members, int number, TimeSpan interval)
    {
        await using var client = new RetryingClient(members, number);
        using var pace = new PeriodicTimer(interval);
        while (!_stop.IsCancellationRequested)
        {
            string name = Interlocked.Increment(ref _next).ToString("D8", CultureInfo.InvariantCulture);
            var put = new PutRequest
            {
                Key = ByteString.CopyFromUtf8(Prefix + name),
                Value = ByteString.CopyFromUtf8("value " + name),
            };
            try
            {
                await client.AttemptAsync(EtcdMethods.Put, put);
                _acknowledged[Prefix + name] = "value " + name;
                await pace.WaitForNextTickAsync();
            }
            catch (GrpcCallException failure)
            {
                _failures.Add(failure.Message);
                await Task.Delay(PauseAfterFailure);
            }
        }
    }
}
