using System.Buffers.Binary;
using System.Diagnostics;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.Bench;

/// <summary>
/// The <c>watch</c> benchmark: creates watchers, then puts to their keys. Each value is tagged with its send time, from which event
/// latency is measured.
/// </summary>
internal sealed class WatchLoad(BenchOptions options)
{
    private static readonly TimeSpan IdleMax = TimeSpan.FromSeconds(10);

    private readonly LatencyHistogram _eventLatencies = new();
    private readonly KeySource _keys = new(options);
    private long _expectedEvents;
    private long _lastEventAt;

    public static async Task<BenchResult> RunAsync(BenchOptions options)
    {
        return await new WatchLoad(options).RunAsync();
    }

    private async Task<BenchResult> RunAsync()
    {
        BenchConnection[] connections = await BenchConnections.OpenAsync(options);
        Watchers watchers = await Watchers.OpenAsync(options, connections, Arrived);
        long start = Stopwatch.GetTimestamp();
        var puts = new LoadRun(options);
        BenchResult result = await puts.CompleteAsync(Enumerable.Range(0, options.Clients).Select(
            client => PutAsync(puts, connections[client % connections.Length], watchers)));
        await DrainAsync();
        long end = Math.Max(start + 1, Volatile.Read(ref _lastEventAt));
        double seconds = Stopwatch.GetElapsedTime(start, end).TotalSeconds;
        await watchers.DisposeAsync();
        watchers.Report(result);
        Report(result, seconds);
        await BenchConnections.CloseAsync(connections);
        return result;
    }

    private void Report(BenchResult result, double seconds)
    {
        result.Add("events", _eventLatencies.Count);
        result.Add("events_missing", _expectedEvents - _eventLatencies.Count);
        result.Add("events_per_second", Math.Round(_eventLatencies.Count / seconds, 1));
        result.Add("event_latency_ms_average", Math.Round(_eventLatencies.MeanNanoseconds / 1e6, 3));
        result.Add("event_latency_ms_p50", Math.Round(_eventLatencies.Percentile(50) / 1e6, 3));
        result.Add("event_latency_ms_p99", Math.Round(_eventLatencies.Percentile(99) / 1e6, 3));
        result.Add("event_latency_ms_max", Math.Round(_eventLatencies.MaxNanoseconds / 1e6, 3));
    }

    private async Task PutAsync(LoadRun puts, BenchConnection connection, Watchers watchers)
    {
        var key = new byte[options.KeySize];
        var value = new byte[options.ValueSize];
        while (puts.TryTake(out long number))
        {
            long since = await puts.DueAsync(number).ConfigureAwait(false);
            long keyNumber = _keys.Next();
            KeySource.Write(keyNumber, key);
            BinaryPrimitives.WriteInt64LittleEndian(value, Stopwatch.GetTimestamp());
            try
            {
                var put = new PutRequest { Key = ByteString.CopyFrom(key), Value = ByteString.CopyFrom(value) };
                await connection.CallAsync(EtcdMethods.Put, put).ConfigureAwait(false);
                Interlocked.Add(ref _expectedEvents, watchers.Of(keyNumber));
                puts.Succeeded(number, since);
            }
            catch (GrpcCallException failure)
            {
                puts.Failed(number, failure);
            }
        }
    }

    private void Arrived(long sent)
    {
        long now = Stopwatch.GetTimestamp();
        Volatile.Write(ref _lastEventAt, now);
        _eventLatencies.Record((long)Stopwatch.GetElapsedTime(sent, now).TotalNanoseconds);
    }

    private async Task DrainAsync()
    {
        long idleSince = Stopwatch.GetTimestamp();
        while (_eventLatencies.Count < Volatile.Read(ref _expectedEvents))
        {
            long last = Math.Max(idleSince, Volatile.Read(ref _lastEventAt));
            if (Stopwatch.GetElapsedTime(last) > IdleMax)
            {
                return;
            }

            await Task.Delay(1);
        }
    }
}
