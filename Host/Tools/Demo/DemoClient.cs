using System.Diagnostics;
using System.Net.Sockets;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.Demo;

/// <summary>Keeps writing one key at one member. It neither retries nor fails over, which would hide what the demo shows.</summary>
internal sealed class DemoClient : IAsyncDisposable
{
    public const int IntervalMilliseconds = 20;

    /// <summary>The default of etcdctl.</summary>
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan NoticeableWait = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly ulong _clusterId;
    private readonly Task _writing;
    private volatile GrpcChannel? _channel;
    private volatile string? _lastError;
    private WriteCounts _counts;

    // The timestamps at which the latest write, and the latest acknowledged one, began.
    private long _attempted;
    private long _acknowledged;

    public DemoClient(Uri url, ulong clusterId, string key)
    {
        Url = url;
        _clusterId = clusterId;
        _writing = WriteAsync(ByteString.CopyFromUtf8(key));
    }

    public Uri Url { get; }

    /// <summary>What the client experiences at this moment.</summary>
    public string Activity => _lastError is { } error ? $"failing: {error}"
        : Stopwatch.GetElapsedTime(Volatile.Read(ref _attempted)) > NoticeableWait ? "waiting" : "writing";

    /// <summary>Whether a write that began after the timestamp was acknowledged.</summary>
    public bool HasWrittenSince(long timestamp) => Volatile.Read(ref _acknowledged) > timestamp;

    /// <summary>Returns the counts since the previous call.</summary>
    public WriteCounts TakeCounts()
    {
        lock (_gate)
        {
            var counts = _counts;
            _counts = default;
            return counts;
        }
    }

    /// <returns>Null if the member does not report its status.</returns>
    public async Task<StatusResponse?> StatusAsync(CancellationToken cancellationToken)
    {
        try
        {
            return _channel is { } channel
                ? await channel.UnaryAsync(EtcdMethods.Status, new StatusRequest(), StatusTimeout, cancellationToken)
                : null;
        }
        catch (GrpcCallException)
        {
            return null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await DisconnectAsync();
        _stop.Dispose();
    }

    private async Task WriteAsync(ByteString key)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(IntervalMilliseconds));
        for (long number = 1; await timer.WaitForNextTickAsync(_stop.Token); number++)
        {
            long start = Stopwatch.GetTimestamp();
            Volatile.Write(ref _attempted, start);
            string? error = await TryPutAsync(new PutRequest { Key = key, Value = ByteString.CopyFromUtf8($"{number}") });
            lock (_gate)
            {
                _lastError = error;
                _counts = error is null ? _counts.WithAcknowledged(Stopwatch.GetElapsedTime(start)) : _counts.WithFailed();
                _acknowledged = error is null ? start : _acknowledged;
            }
        }
    }

    /// <returns>The error, or null.</returns>
    private async Task<string?> TryPutAsync(PutRequest put)
    {
        try
        {
            if (_channel is not { TakesCalls: true })
            {
                await DisconnectAsync();
                _channel = await ConnectAsync();
            }

            await _channel.UnaryAsync(EtcdMethods.Put, put, WriteTimeout, _stop.Token);
            return null;
        }
        catch (GrpcCallException failure)
        {
            return failure.InnerException is SocketException ? "no connection" : failure.Detail;
        }
    }

    // Any server can take the port of a member that is down. A channel never reconnects, so one check covers all its writes.
    private async Task<GrpcChannel> ConnectAsync()
    {
        var channel = await GrpcChannel.ConnectAsync(Url.Host, Url.Port, cancellationToken: _stop.Token);
        try
        {
            var status = await channel.UnaryAsync(EtcdMethods.Status, new StatusRequest(), WriteTimeout, _stop.Token);
            return status.Header?.ClusterId == _clusterId
                ? channel
                : throw new GrpcCallException(StatusCode.FailedPrecondition, $"another cluster has port {Url.Port}");
        }
        catch
        {
            await channel.DisposeAsync();
            throw;
        }
    }

    private ValueTask DisconnectAsync() => Interlocked.Exchange(ref _channel, null)?.DisposeAsync() ?? ValueTask.CompletedTask;
}
