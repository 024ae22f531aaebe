using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Client.Retry;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Forwarding;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>
/// Tracks whether the cluster has a leader, for require-leader clients. It holds a require-leader watch, which the cluster closes when
/// the leader is lost (etcd: <c>grpcproxy/leader</c>). A broken connection says nothing about the leader, and must not be reported as
/// its loss: clients cancel their watches for good on that error.
/// </summary>
internal sealed class LeaderMonitor : IAsyncDisposable
{
    private const long NeverReached = long.MaxValue - 2;

    private static readonly ByteString Key = ByteString.CopyFromUtf8("__lostleader");
    private static readonly Backoff Retry = Backoff.Constant(TimeSpan.FromMilliseconds(100));

    // A member that has just restarted rejects the watch until it hears from the leader.
    private static readonly TimeSpan RejectionsTolerated = TimeSpan.FromSeconds(3);

    private readonly Upstream _upstream;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _watching;
    private volatile bool _isLost;
    private bool _isEstablished;
    private long? _rejectedSince;

    public LeaderMonitor(Upstream upstream, TimeProvider time)
    {
        _upstream = upstream;
        _time = time;
        _watching = WatchAsync();
    }

    /// <summary>Initially true; false from when the cluster reports that it has no leader until the watch is re-established.</summary>
    public bool HasLeader => !_isLost;

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _watching;
        _stop.Dispose();
    }

    private async Task WatchAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                await WatchOnceAsync();
            }
            catch (GrpcCallException failure) when (failure.Detail == EtcdErrors.NoLeader.Message)
            {
                // A member waits for several election timeouts before it closes an established watch.
                _rejectedSince ??= _time.GetTimestamp();
                _isLost |= _isEstablished || _time.GetElapsedTime(_rejectedSince.Value) >= RejectionsTolerated;
            }
            catch (Exception failure) when (failure is GrpcStatusException or GrpcCallException)
            {
                _rejectedSince = null;
            }
            catch (OperationCanceledException) when (_stop.IsCancellationRequested)
            {
                return;
            }

            await Retry.WaitUnlessStoppedAsync(_time, _stop.Token);
        }
    }

    private async Task WatchOnceAsync()
    {
        _isEstablished = false;
        var context = CallContext.Own(timeout: null, _stop.Token, requiresLeader: true);
        var channel = await _upstream.PickAsync(context);
        await using var call = channel.Duplex(EtcdMethods.Watch, cancellationToken: _stop.Token, metadata: context.Metadata);

        // If the member has already rejected the call, the write fails without the reason and the read reports it.
        var create = new WatchRequest { CreateRequest = new WatchCreateRequest { Key = Key, StartRevision = NeverReached } };
        await call.WriteAsync(create).AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (true)
        {
            // With auth enabled the watch is rejected, but the stream stays open and still signals leader loss.
            await call.ReadAsync(_stop.Token);
            (_isLost, _isEstablished, _rejectedSince) = (false, true, null);
        }
    }
}
