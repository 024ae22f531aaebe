using System.Buffers.Binary;
using System.Diagnostics;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Protos.Mvccpb;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.Bench;

/// <summary>
/// The watchers of a benchmark run. The first eight bytes of each written value are a tag that is read back from its events.
/// </summary>
internal sealed class Watchers : IAsyncDisposable
{
    public const int MarkSize = 8;

    private const int UnconfirmedMax = 1000;

    private readonly BenchOptions _options;
    private readonly Action<long> _arrived;
    private readonly int[] _ofKey;
    private readonly CancellationTokenSource _closing = new();
    private readonly List<Task> _streams = [];
    private double _openingSeconds;

    private Watchers(BenchOptions options, Action<long> arrived)
    {
        _options = options;
        _arrived = arrived;
        _ofKey = new int[options.Prefix ? 0 : options.KeySpaceSize];
    }

    private long Count => (long)_options.Streams * _options.WatchersPerStream;

    /// <summary>Creates all watchers. From then on, <paramref name="arrived"/> is called with the tag of every event.</summary>
    public static async Task<Watchers> OpenAsync(BenchOptions options, BenchConnection[] connections, Action<long> arrived)
    {
        var watchers = new Watchers(options, arrived);
        long opening = Stopwatch.GetTimestamp();
        for (int i = 0; i < options.Streams; i++)
        {
            var created = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            GrpcChannel channel = connections[i % connections.Length].Channel;
            Task stream = watchers.RunAsync(channel, first: (long)i * options.WatchersPerStream, created);
            watchers._streams.Add(stream);
            await await Task.WhenAny(created.Task, stream).WaitAsync(options.Timeout);
        }

        watchers._openingSeconds = Stopwatch.GetElapsedTime(opening).TotalSeconds;
        return watchers;
    }

    /// <summary>Returns the number of events expected from a put to the given key.</summary>
    public long Of(long key)
    {
        return _options.Prefix ? Count : _ofKey[key];
    }

    public void Report(BenchResult result)
    {
        result.Add("watchers", Count);
        result.Add("watchers_per_second", Math.Round(Count / _openingSeconds, 1));
    }

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync();

        // The run reports the events that a failed stream has missed.
        await Task.WhenAll(_streams).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _closing.Dispose();
    }

    // A broken stream is not resumed, because that would hide its failure in the latencies.
    private async Task RunAsync(GrpcChannel channel, long first, TaskCompletionSource created)
    {
        int missing = _options.WatchersPerStream;
        using var session = new WatchSession { UnconfirmedMax = UnconfirmedMax, Confirmed = OnConfirmed };
        for (int i = 0; i < _options.WatchersPerStream; i++)
        {
            await session.AddAsync(_options.Prefix ? OnAll() : OnKey((first + i) % _options.KeySpaceSize), OnResponse);
        }

        await session.RunOnAsync(channel, _closing.Token);

        void OnConfirmed()
        {
            if (--missing == 0)
            {
                created.SetResult();
            }
        }
    }

    private WatchCreateRequest OnKey(long number)
    {
        _ofKey[number]++;
        return new WatchCreateRequest { Key = KeyOf(number) };
    }

    private WatchCreateRequest OnAll()
    {
        ByteString first = KeyOf(0);
        int shared = first.Span.CommonPrefixLength(KeyOf(_options.KeySpaceSize - 1).Span);
        ByteString prefix = ByteString.CopyFrom(first.Span[..shared]);
        return new WatchCreateRequest { Key = shared > 0 ? prefix : KeyRange.Zero, RangeEnd = KeyRange.PrefixEnd(prefix) };
    }

    private ByteString KeyOf(long number)
    {
        var key = new byte[_options.KeySize];
        KeySource.Write(number, key);
        return ByteString.CopyFrom(key);
    }

    private Task OnResponse(WatchResponse response)
    {
        foreach (Event change in response.Events)
        {
            _arrived(BinaryPrimitives.ReadInt64LittleEndian(change.Kv.Value.Span));
        }

        return Task.CompletedTask;
    }
}
