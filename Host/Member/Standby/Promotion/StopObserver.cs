using System.Diagnostics;
using System.Net.Sockets;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Client.Retry;
using ActorEtcd.Host.Protos.Etcdserverpb;
using Google.Protobuf;

namespace ActorEtcd.Host.Member.Standby.Promotion;

/// <summary>
/// Decides whether a source member has stopped serving. A timeout proves nothing, because the member may be paused or partitioned.
/// A refused connection is not enough either: etcd closes its listener first, and serves open streams for seconds more. So the
/// observer holds a stream of its own, and requires both its end and a refused connection.
/// </summary>
internal sealed class StopObserver(ClientEndpoint endpoint, ClusterClientOptions options, TimeSpan timeout) : IAsyncDisposable
{
    private const string LearnerRefusal = "etcdserver: rpc not supported for learner";

    /// <summary>Replaces the stream if the member refused connections from the start. With default flags, etcd's shutdown takes 7 s.</summary>
    private static readonly TimeSpan ShutdownMax = TimeSpan.FromSeconds(10);
    private static readonly Backoff Probes = new(TimeSpan.FromMilliseconds(10), TimeSpan.FromMilliseconds(250));

    private GrpcChannel? _channel;
    private Task _stream = Task.CompletedTask;
    private bool _sawStream;
    private long _refusedSince;

    /// <summary>The member that serves the open stream; 0 if there is none.</summary>
    public ulong Member { get; private set; }

    public bool IsLearner { get; private set; }

    public bool IsAwaited { get; set; }

    /// <summary>Why the member does not count as stopped; null if it does.</summary>
    public string? State { get; private set; } = "serving";

    /// <summary>Opens the stream unless it is open.</summary>
    public async Task ConnectAsync(CancellationToken cancellationToken)
    {
        if (!_stream.IsCompleted)
        {
            return;
        }

        await DisposeAsync().ConfigureAwait(false);
        Member = 0;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(timeout);
        try
        {
            _channel = await GrpcChannel.ConnectAsync(endpoint.Address, endpoint.Authority, ChannelOptions(), limit.Token).ConfigureAwait(false);

            // A watch needs neither a leader nor a token to get a response with a header.
            var watch = _channel.Duplex(EtcdMethods.Watch, cancellationToken: CancellationToken.None);
            await watch.WriteAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = ByteString.CopyFromUtf8("standby-fence") } }).ConfigureAwait(false);
            Member = (await watch.ReadAsync(limit.Token).ConfigureAwait(false)).Header?.MemberId ?? 0;
            (_stream, _sawStream, _refusedSince, State) = (HoldAsync(watch), true, 0, "serving");
        }
        catch (GrpcCallException failure) when (failure.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionRefused })
        {
            _refusedSince = _refusedSince == 0 ? Stopwatch.GetTimestamp() : _refusedSince;
            State = _sawStream || Stopwatch.GetElapsedTime(_refusedSince) > ShutdownMax ? null : "possibly still shutting down";
        }
        catch (GrpcCallException failure)
        {
            // A dying process resets the connections in its backlog, which does not refute what the stream has shown.
            (IsLearner, _refusedSince, State) = (failure.Detail == LearnerRefusal, 0, failure.Detail);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            (_sawStream, _refusedSince, State) = (false, 0, "no response, which does not prove that it has stopped");
        }
    }

    public async Task<bool> IsStoppedAsync(CancellationToken cancellationToken)
    {
        await ConnectAsync(cancellationToken).ConfigureAwait(false);
        return State is null;
    }

    public async Task AwaitStopAsync(CancellationToken cancellationToken)
    {
        var retries = 0;
        while (!await IsStoppedAsync(cancellationToken).ConfigureAwait(false))
        {
            if (_stream.IsCompleted)
            {
                await Probes.WaitAsync(TimeProvider.System, cancellationToken, retries++).ConfigureAwait(false);
            }

            await _stream.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    public ValueTask DisposeAsync() => Interlocked.Exchange(ref _channel, null)?.DisposeAsync() ?? ValueTask.CompletedTask;

    private static async Task HoldAsync(DuplexCall<WatchRequest, WatchResponse> watch)
    {
        try
        {
            while ((await watch.TryReadAsync().ConfigureAwait(false)).HasValue)
            {
                // Only the end matters.
            }
        }
        catch (GrpcCallException)
        {
            // That is the end.
        }
    }

    // No keepalive: it would end the stream of a member that is only paused.
    private GrpcChannelOptions ChannelOptions() => new()
    {
        ConnectTimeout = Timeout.InfiniteTimeSpan,
        Tls = endpoint.IsSecure ?? options.Tls is { IsDefault: true }
            ? (options.Tls ?? ClientTls.Load("", "", "", "", skipsVerification: false, isDefault: true)).OptionsFor(endpoint.Host)
            : null,
    };
}
