using System.Diagnostics.CodeAnalysis;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Protos.Health;
using ActorEtcd.Host.Server.Api.Forwarding;
using ActorEtcd.Host.Server.Api.Grpc;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>Coalesces all health watches into one, because they need no user and stay open.</summary>
[SuppressMessage("Reliability", "CA1001", Justification = "The last watch that leaves a feed disposes it.")]
internal sealed class HealthProxy(Upstream upstream)
{
    private static readonly GrpcMethod<ReadOnlyMemory<byte>, byte[]> Watch = RawMethod.Of(Rpcs.HealthWatch.Service, Rpcs.HealthWatch.Method);
    private static readonly HealthCheckResponse Unknown = new() { Status = HealthCheckResponse.Types.ServingStatus.ServiceUnknown };

    private readonly Lock _gate = new();
    private Feed? _feed;

    public void Register(GrpcMethodTable table) => table.ServerStream(Rpcs.HealthWatch, HealthCheckRequest.Parser, WatchAsync);

    private async ValueTask WatchAsync(HealthCheckRequest request, GrpcCall call)
    {
        // Members have only the empty service name.
        if (request.Service.Length > 0)
        {
            await call.RespondAndFlushAsync(Unknown);
            await Task.Delay(Timeout.Infinite, call.CancellationToken);
        }

        var feed = Enter();
        try
        {
            var update = await feed.Latest.WaitAsync(call.CancellationToken);
            for (; update.Response is { } response; update = await update.Next.Task.WaitAsync(call.CancellationToken))
            {
                call.RespondEncoded(response);
                if (!await call.FlushAsync())
                {
                    return;
                }
            }

            call.Fail(update.Outcome);
        }
        finally
        {
            Leave(feed);
        }
    }

    private Feed Enter()
    {
        lock (_gate)
        {
            if (_feed is not { HasEnded: false })
            {
                _feed = new Feed(upstream);
            }

            _feed.Users++;
            return _feed;
        }
    }

    private void Leave(Feed feed)
    {
        lock (_gate)
        {
            if (--feed.Users > 0)
            {
                return;
            }

            _feed = _feed == feed ? null : _feed;
        }

        feed.Dispose();
    }

    /// <summary>A response of the member or, without one, the end of its stream.</summary>
    private sealed record Update(byte[]? Response, GrpcStatus Outcome)
    {
        public TaskCompletionSource<Update> Next { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    /// <summary>One watch on a member, as a chain of updates that each client follows at its own pace.</summary>
    private sealed class Feed : IDisposable
    {
        private readonly CancellationTokenSource _stop = new();
        private TaskCompletionSource<Update> _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private volatile Task<Update> _latest;

        public Feed(Upstream upstream)
        {
            _latest = _next.Task;
            _ = ReceiveAsync(upstream, _stop.Token);
        }

        /// <summary>Guarded by the lock of <see cref="HealthProxy"/>.</summary>
        public int Users { get; set; }

        public Task<Update> Latest => _latest;

        public bool HasEnded => _latest is { IsCompletedSuccessfully: true, Result.Response: null };

        public void Dispose()
        {
            _stop.Cancel();
            _stop.Dispose();
        }

        private async Task ReceiveAsync(Upstream upstream, CancellationToken stop)
        {
            var outcome = EtcdErrors.Stopped;
            try
            {
                var channel = await upstream.PickAsync(CallContext.Own(timeout: null, stop));
                await using var responses = channel.ServerStreaming(Watch, ReadOnlyMemory<byte>.Empty, cancellationToken: stop);
                await foreach (var response in responses.ReadAllAsync(stop))
                {
                    Publish(new Update(response, GrpcStatus.OK));
                }

                outcome = GrpcStatus.OK;
            }
            catch (GrpcCallException failure)
            {
                outcome = Upstream.StatusOf(failure);
            }
            catch (GrpcStatusException failure)
            {
                outcome = failure.Status;
            }
            catch (OperationCanceledException)
            {
                // The last client has left.
            }
            finally
            {
                Publish(new Update(Response: null, outcome));
            }
        }

        private void Publish(Update update)
        {
            var current = _next;
            (_latest, _next) = (Task.FromResult(update), update.Next);
            current.SetResult(update);
        }
    }
}
