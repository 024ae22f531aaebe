using System.Diagnostics;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Forwarding;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>
/// Multiplexes the keep-alives of one client identity over a single upstream stream. A request without credentials shares the response of
/// an in-flight or very recent renewal of the same lease. One with credentials needs a renewal that was sent after it arrived, because only
/// the cluster knows whether they still suffice.
/// </summary>
internal sealed class LeaseRenewals(Upstream upstream, CallContext context) : IAsyncDisposable
{
    private const int CachedResponsesMax = 10_000;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly SemaphoreSlim _opening = new(1);
    private readonly Dictionary<long, Renewal> _pending = [];
    private readonly Dictionary<long, (LeaseKeepAliveResponse Response, long SentAt)> _responses = [];
    private DuplexCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse>? _call;
    private Task _reading = Task.CompletedTask;

    /// <summary>The number of client streams using this instance. Guarded by <see cref="LeaseProxy"/>'s lock.</summary>
    public int Users { get; set; }

    /// <exception cref="GrpcStatusException">The cluster returned an error or is unreachable.</exception>
    public async Task<LeaseKeepAliveResponse> RenewAsync(long lease, CancellationToken cancellation)
    {
        var arrivedAt = Stopwatch.GetTimestamp();
        while (true)
        {
            Renewal? renewal;
            var isOwn = false;
            lock (_gate)
            {
                if (_responses.TryGetValue(lease, out var last) && Share(last.Response, last.SentAt, arrivedAt) is { } recent)
                {
                    return recent;
                }

                if (!_pending.TryGetValue(lease, out renewal))
                {
                    _pending.Add(lease, renewal = new Renewal());
                    isOwn = true;
                }
            }

            if (isOwn)
            {
                await SendAsync(lease, renewal);
            }

            if (Share(await WaitAsync(renewal.Task, cancellation), renewal.SentAt, arrivedAt) is { } response)
            {
                return response;
            }
        }
    }

    private async Task<LeaseKeepAliveResponse> WaitAsync(Task<LeaseKeepAliveResponse> response, CancellationToken cancellation)
    {
        try
        {
            return await response.WaitAsync(RequestTimeout, cancellation);
        }
        catch (TimeoutException)
        {
            // Cancel the stream, so that all waiting clients retry through another endpoint.
            _call?.Cancel();
            throw EtcdErrors.Timeout.ToException();
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_call is { } call)
        {
            await call.DisposeAsync();
        }

        await _reading;
        _opening.Dispose();
    }

    // A client counts the TTL from its own request, so a renewal that was sent earlier is worth less to it. Null if it is too old.
    private LeaseKeepAliveResponse? Share(LeaseKeepAliveResponse response, long sentAt, long arrivedAt)
    {
        if (sentAt >= arrivedAt)
        {
            return response;
        }

        var age = Stopwatch.GetElapsedTime(sentAt, arrivedAt).TotalSeconds;
        return context.IsAnonymous && response.TTL > 1 && age * 10 <= response.TTL && age < AnonymousAccess.Window.TotalSeconds
            ? new LeaseKeepAliveResponse(response) { TTL = response.TTL - 1 }
            : null;
    }

    private async Task SendAsync(long lease, Renewal pending)
    {
        try
        {
            var call = await OpenAsync();
            await call.WriteAsync(new LeaseKeepAliveRequest { ID = lease });
        }
        catch (Exception failure) when (failure is GrpcCallException or GrpcStatusException or OperationCanceledException)
        {
            Fail(lease, pending, AsStatus(failure));
        }
    }

    private async Task<DuplexCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse>> OpenAsync()
    {
        await _opening.WaitAsync();
        try
        {
            if (_call is { } open)
            {
                return open;
            }

            var channel = await upstream.PickAsync(CallContext.Own(timeout: null, CancellationToken.None));
            var call = channel.Duplex(EtcdMethods.LeaseKeepAlive, metadata: context.Metadata);
            _call = call;
            _reading = ReadAsync(call);
            return call;
        }
        finally
        {
            _opening.Release();
        }
    }

    private async Task ReadAsync(DuplexCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call)
    {
        try
        {
            while (true)
            {
                Complete(await call.ReadAsync());
            }
        }
        catch (GrpcCallException failure)
        {
            _call = null;
            Renewal[] lost;
            lock (_gate)
            {
                lost = [.. _pending.Values];
                _pending.Clear();
            }

            foreach (var pending in lost)
            {
                pending.TrySetException(AsStatus(failure));
            }
        }
    }

    private void Complete(LeaseKeepAliveResponse response)
    {
        Renewal? pending;
        lock (_gate)
        {
            if (!_pending.Remove(response.ID, out pending))
            {
                return;
            }

            if (_responses.Count >= CachedResponsesMax)
            {
                _responses.Clear();
            }

            _responses[response.ID] = (response, pending.SentAt);
        }

        pending.TrySetResult(response);
    }

    private void Fail(long lease, Renewal pending, GrpcStatusException failure)
    {
        lock (_gate)
        {
            if (_pending.TryGetValue(lease, out var current) && current == pending)
            {
                _pending.Remove(lease);
            }
        }

        pending.TrySetException(failure);
    }

    private static GrpcStatusException AsStatus(Exception failure) => failure switch
    {
        GrpcStatusException status => status,
        GrpcCallException { Code: StatusCode.Canceled or StatusCode.Unknown } => EtcdErrors.Stopped.ToException(),
        GrpcCallException call => Upstream.StatusOf(call).ToException(),
        _ => GrpcStatus.Canceled.ToException(),
    };

    private sealed class Renewal() : TaskCompletionSource<LeaseKeepAliveResponse>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public long SentAt { get; } = Stopwatch.GetTimestamp();
    }
}
