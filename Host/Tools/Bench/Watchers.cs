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
internal sealed class Watchers
{
    public const int MarkSize = 8;

    private readonly BenchOptions _options;
    private readonly Action<long> _arrived;
    private readonly int[] _ofKey;
    private readonly DuplexCall<WatchRequest, WatchResponse>[] _streams;
    private Task[] _readers = [];
    private double _openingSeconds;

    private Watchers(BenchOptions options, Action<long> arrived)
    {
        _options = options;
        _arrived = arrived;
        _ofKey = new int[options.Prefix ? 0 : options.KeySpaceSize];
        _streams = new DuplexCall<WatchRequest, WatchResponse>[options.Streams];
    }

    private long Count => (long)_options.Streams * _options.WatchersPerStream;

    /// <summary>Creates all watchers. From then on, <paramref name="arrived"/> is called with the tag of every event.</summary>
    public static async Task<Watchers> OpenAsync(BenchOptions options, BenchConnection[] connections, Action<long> arrived)
    {
        var watchers = new Watchers(options, arrived);
        long opening = Stopwatch.GetTimestamp();
        for (int i = 0; i < options.Streams; i++)
        {
            watchers._streams[i] = connections[i % connections.Length].Channel.Duplex(EtcdMethods.Watch);
            await watchers.CreateAsync(watchers._streams[i], first: (long)i * options.WatchersPerStream)
                .WaitAsync(options.Timeout);
        }

        watchers._openingSeconds = Stopwatch.GetElapsedTime(opening).TotalSeconds;
        watchers._readers = [.. watchers._streams.Select(watchers.ReadAsync)];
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

    public async Task CloseAsync()
    {
        foreach (DuplexCall<WatchRequest, WatchResponse> stream in _streams)
        {
            await stream.DisposeAsync();
        }

        await Task.WhenAll(_readers);
    }

    private async Task CreateAsync(DuplexCall<WatchRequest, WatchResponse> stream, long first)
    {
        for (int i = 0; i < _options.WatchersPerStream; i++)
        {
            await stream.WriteAsync(new WatchRequest { CreateRequest = _options.Prefix ? OnAll() : OnKey((first + i) % _options.KeySpaceSize) });
        }

        for (int created = 0; created < _options.WatchersPerStream;)
        {
            WatchResponse response = await stream.ReadAsync();
            created += response.Created ? 1 : 0;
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

    private async Task ReadAsync(DuplexCall<WatchRequest, WatchResponse> stream)
    {
        try
        {
            await foreach (WatchResponse response in stream.ReadAllAsync().ConfigureAwait(false))
            {
                foreach (Event change in response.Events)
                {
                    _arrived(BinaryPrimitives.ReadInt64LittleEndian(change.Kv.Value.Span));
                }
            }
        }
        catch (GrpcCallException)
        {
            // The run has finished, or the stream failed; in that case the run reports missing events.
        }
    }
}
