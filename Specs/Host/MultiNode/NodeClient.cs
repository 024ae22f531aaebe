using System.Collections.Concurrent;
using System.Globalization;
using ActorEtcd.Client;
using ActorEtcd.Messages;
using ActorEtcd.Store;
using ActorEtcd.Watch;
using Akka.Actor;

namespace ActorEtcd.Specs.Host.MultiNode;

/// <summary>
/// A sequential client on one member. It writes and reads back its own keys, increments a shared counter and watches all keys,
/// recording acknowledgements and violations.
/// </summary>
internal sealed class NodeClient(EtcdNode node, string name)
{
    /// <summary>The pause between rounds, which leaves CPU time for peer traffic.</summary>
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(10);

    /// <summary>The client's timeout. Without it, a request lost with a connection would fail much later.</summary>
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(3);

    private static readonly Bytes Counter = Bytes.FromUtf8("counter");

    private readonly ConcurrentDictionary<long, long> _acknowledged = new();
    private readonly ConcurrentDictionary<long, EtcdError> _refused = new();
    private readonly ConcurrentDictionary<long, ulong> _led = new();
    private readonly ConcurrentQueue<string> _violations = new();
    private volatile bool _isStopping;
    private Task _run = Task.CompletedTask;
    private long _sequence;
    private long _counterSeen;
    private long _counted;
    private long _countUnknown;
    private long _revisionSeen;

    public EtcdNode Node => node;

    public string Name => name;

    public WatchLog Watch { get; } = new();

    public long Acknowledged => _acknowledged.Count;

    /// <summary>The number of the put that was begun last.</summary>
    public long Begun => Interlocked.Read(ref _sequence);

    /// <summary>Increments of the counter that were acknowledged.</summary>
    public long Counted => Interlocked.Read(ref _counted);

    /// <summary>Increments with an unknown outcome.</summary>
    public long CountUnknown => Interlocked.Read(ref _countUnknown);

    /// <summary>The terms and, as seen here, their leaders.</summary>
    public IEnumerable<KeyValuePair<long, ulong>> Led => _led;

    public IEnumerable<string> Violations => _violations;

    public async Task StartAsync()
    {
        var stream = await node.OpenWatchStreamAsync(Watch);
        stream.Tell(new CreateWatch(new WatchRange(new byte[1], new byte[1])) { StartRevision = WatchLog.FirstRevision });
        _run = Task.Run(RunAsync);
    }

    /// <summary>How many of the puts that were begun after this one were acknowledged.</summary>
    public int AcknowledgedAfter(long put) => _acknowledged.Keys.Count(sequence => sequence > put);

    /// <summary>Stops after the current round.</summary>
    public async Task StopAsync()
    {
        _isStopping = true;
        await _run;
    }

    /// <summary>The acknowledged puts that are missing from a store.</summary>
    public IEnumerable<string> MissingIn(StoreView view)
    {
        foreach (var (sequence, revision) in _acknowledged)
        {
            var found = view.TryGet(KeyOf(sequence), 0, out var record) ? KeyValue.Parse(record.Span).ModRevision : 0;
            if (found != revision)
            {
                yield return $"put {sequence} of {name}, acknowledged at revision {revision}, is of revision {found}";
            }
        }
    }

    /// <summary>The puts in a store whose error said that they were not applied.</summary>
    public IEnumerable<string> RefusedIn(StoreView view) => _refused
        .Where(put => view.TryGet(KeyOf(put.Key), 0, out _))
        .Select(put => $"put {put.Key} of {name} was applied, although it was refused with {put.Value}");

    public static long CounterIn(StoreView view) => view.TryGet(Counter, 0, out var record) ? NumberIn(record) : 0;

    public static long NumberIn(RangeResult result) => result.Kvs.IsEmpty ? 0 : NumberIn(result.Kvs[0]);

    public static Bytes TextOf(long number) => Bytes.FromUtf8(number.ToString(CultureInfo.InvariantCulture));

    private static long NumberIn(ReadOnlyMemory<byte> record) => long.Parse(KeyValue.Parse(record.Span).Value, CultureInfo.InvariantCulture);

    private Bytes KeyOf(long sequence) => Bytes.FromUtf8($"put/{name}/{sequence:d8}");

    private async Task RunAsync()
    {
        using var timer = new PeriodicTimer(Pace);
        while (!_isStopping)
        {
            Observe();
            await PutAsync();
            Observe();
            await CountAsync();
            await timer.WaitForNextTickAsync();
        }
    }

    private void Observe()
    {
        var status = node.Status;
        if (status.HasLeader && _led.GetOrAdd(status.Term, status.Leader.Value) is var leader && leader != status.Leader.Value)
        {
            _violations.Enqueue($"term {status.Term} has the leaders {leader:x} and {status.Leader}");
        }

        var revision = node.View.Revision;
        if (revision < _revisionSeen)
        {
            _violations.Enqueue($"revision {_revisionSeen} went back to {revision}");
        }

        _revisionSeen = revision;
    }

    private async Task PutAsync()
    {
        var sequence = Interlocked.Increment(ref _sequence);
        try
        {
            var put = await ResponseOf(node.PutAsync(new PutRequest(KeyOf(sequence), name)));
            _acknowledged[sequence] = put.Revision;
            var read = await ResponseOf(node.RangeAsync(new RangeRequest { Key = KeyOf(sequence) }));
            if (read.Kvs.IsEmpty || KeyValue.Parse(read.Kvs[0].Span).ModRevision != put.Revision)
            {
                _violations.Enqueue($"a linearizable read did not see put {sequence} of revision {put.Revision}");
            }
        }
        catch (EtcdException refusal) when (!refusal.MayHaveBeenApplied && !_acknowledged.ContainsKey(sequence))
        {
            _refused[sequence] = refusal.Error;
        }
        catch (Exception refusal) when (refusal is EtcdException or TimeoutException)
        {
            // The outcome is unknown, so nothing is asserted about this write.
        }
    }

    private async Task CountAsync()
    {
        var isProposed = false;
        try
        {
            var value = NumberIn(await ResponseOf(node.RangeAsync(new RangeRequest { Key = Counter })));
            if (value < _counterSeen)
            {
                _violations.Enqueue($"the counter was read as {value} after it was known to be {_counterSeen}");
            }

            _counterSeen = value;
            var compare = value == 0
                ? new Compare(CompareResult.Equal, CompareTarget.Version, Counter)
                : new Compare(CompareResult.Equal, CompareTarget.Value, Counter, Value: TextOf(value));
            isProposed = true;
            var result = (TxnResult)await ResponseOf(node.TxnAsync(new TxnRequest([compare], [new PutRequest(Counter, TextOf(value + 1))], [])));
            if (result.Succeeded)
            {
                Interlocked.Increment(ref _counted);
                _counterSeen = value + 1;
            }
        }
        catch (Exception refusal) when (refusal is EtcdException or TimeoutException)
        {
            Interlocked.Add(ref _countUnknown, isProposed ? 1 : 0);
        }
    }

    private static Task<T> ResponseOf<T>(ValueTask<T> request) => request.AsTask().WaitAsync(ResponseTimeout);
}
