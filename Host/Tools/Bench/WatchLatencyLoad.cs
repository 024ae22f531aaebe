using System.Buffers.Binary;
using System.Diagnostics;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.Bench;

/// <summary>
/// The <c>watch-latency</c> benchmark. A put completes when the last watcher of its key has received the event; only then does the
/// client send its next put. Each value is tagged with the client's number.
/// </summary>
internal sealed class WatchLatencyLoad(BenchOptions options)
{
    private const long NotYet = long.MaxValue;
    private const long WarmingUp = 0;

    private readonly KeySource _keys = new(options);
    private readonly long[] _missing = new long[options.Clients];
    private readonly long[] _respondedAt = new long[options.Clients];
    private readonly LatencyHistogram _afterResponse = new();
    private readonly TaskCompletionSource[] _delivered = new TaskCompletionSource[options.Clients];

    public static async Task<BenchResult> RunAsync(BenchOptions options)
    {
        return await new WatchLatencyLoad(options).RunAsync();
    }

    private async Task<BenchResult> RunAsync()
    {
        BenchConnection[] connections = await BenchConnections.OpenAsync(options);
        Watchers watchers = await Watchers.OpenAsync(options, connections, Arrived);
        var run = new LoadRun(options);
        BenchResult result = await run.CompleteAsync(Enumerable.Range(0, options.Clients).Select(
            client => ClientAsync(run, client, connections[client % connections.Length], watchers)));
        await watchers.DisposeAsync();
        watchers.Report(result);
        result.Add("after_response_ms_p50", BenchResult.Milliseconds(_afterResponse.Percentile(50)));
        await BenchConnections.CloseAsync(connections);
        return result;
    }

    /// <summary>Aborts on the first failed put, because its late events would be attributed to the next one.</summary>
    private async Task ClientAsync(LoadRun run, int client, BenchConnection connection, Watchers watchers)
    {
        var key = new byte[options.KeySize];
        var value = new byte[options.ValueSize];
        BinaryPrimitives.WriteInt64LittleEndian(value, client);
        while (run.TryTake(out long number))
        {
            long since = await run.DueAsync(number).ConfigureAwait(false);
            long keyNumber = _keys.Next();
            KeySource.Write(keyNumber, key);
            Task delivered = Expect(client, watchers.Of(keyNumber));
            var put = new PutRequest { Key = ByteString.CopyFrom(key), Value = ByteString.CopyFrom(value) };
            Volatile.Write(ref _respondedAt[client], number < options.Warmup ? WarmingUp : NotYet);
            await connection.CallAsync(EtcdMethods.Put, put).ConfigureAwait(false);
            Interlocked.CompareExchange(ref _respondedAt[client], Stopwatch.GetTimestamp(), NotYet);
            try
            {
                await delivered.WaitAsync(options.Timeout).ConfigureAwait(false);
            }
            catch (TimeoutException)
            {
                string what = $"{Volatile.Read(ref _missing[client])} watchers have no event after {options.Timeout.TotalSeconds} s";
                throw new GrpcCallException(StatusCode.DeadlineExceeded, what);
            }

            run.Succeeded(number, since);
        }
    }

    private Task Expect(int client, long events)
    {
        if (events == 0)
        {
            return Task.CompletedTask;
        }

        _delivered[client] = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Volatile.Write(ref _missing[client], events);
        return _delivered[client].Task;
    }

    private void Arrived(long client)
    {
        long respondedAt = Volatile.Read(ref _respondedAt[client]);
        if (respondedAt != WarmingUp)
        {
            _afterResponse.Record(respondedAt == NotYet ? 0 : (long)Stopwatch.GetElapsedTime(respondedAt).TotalNanoseconds);
        }

        if (Interlocked.Decrement(ref _missing[client]) == 0)
        {
            _delivered[client].SetResult();
        }
    }
}
