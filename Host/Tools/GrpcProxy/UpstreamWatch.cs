using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Client.Retry;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Host.Server.Api.Forwarding;
using Akka.Actor;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>
/// A watch on the cluster, shared by any number of client watches. After a connection loss it resumes on another endpoint from the next
/// undelivered revision. Responses go to the range actor one at a time, which applies backpressure to the cluster.
/// </summary>
#pragma warning disable CA1001 // A CancellationTokenSource without a timer needs no disposal.
internal sealed class UpstreamWatch(Upstream upstream, KeyNamespace space, RevisionsSeen seen, IActorRef owner, ProxyWatcher source, TimeProvider time)
#pragma warning restore CA1001
{
    /// <summary>The watch ID of stream-wide responses.</summary>
    public const long NoWatchId = -1;

    /// <summary>The attempts at one revision for which memory lacks. They take several seconds.</summary>
    private const int NoMemoryAttemptsMax = 10;

    private static readonly Backoff Retry = new(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(1));

    /// <summary>A large response takes its place in the <see cref="ProxyMemory"/>.</summary>
    private static readonly GrpcMethod<WatchRequest, WatchResponse> Watch =
        new(EtcdMethods.Watch.Path, EtcdMethods.Watch.Size, EtcdMethods.Watch.Write, EtcdMethods.Watch.Parse)
        {
            Adopt = static bytes => HeapLimit.WithLargeArrays(bytes, WatchResponse.Parser.ParseFrom),
        };

    private static readonly GrpcStatus NoMemory = new(
        StatusCode.ResourceExhausted, "a revision is too large for the gRPC proxy; give it more memory");

    private readonly CancellationTokenSource _stop = new();
    private long _next = source.Next;
    private DuplexCall<WatchRequest, WatchResponse>? _call;
    private ProxyWatcher _source = source;

    /// <summary>The watcher whose metadata is used for the next connection. Always one of the current receivers.</summary>
    public ProxyWatcher Source
    {
        get => Volatile.Read(ref _source);
        set => Volatile.Write(ref _source, value);
    }

    public void Start() => _ = RunAsync();

    public void Stop() => _stop.Cancel();

    /// <summary>Requests a stream-wide progress notification. Does nothing while disconnected.</summary>
    public void AskProgress()
    {
        if (Volatile.Read(ref _call) is { } call)
        {
            // A send failure also surfaces in the read loop.
            _ = call.WriteAsync(new WatchRequest { ProgressRequest = new WatchProgressRequest() }).AsTask()
                .ContinueWith(static sent => _ = sent.Exception, TaskScheduler.Default);
        }
    }

    private async Task RunAsync()
    {
        // Counted apart, or the first lack of memory after a long outage would be the last.
        var (failures, withoutMemory) = (0, 0);
        while (!_stop.IsCancellationRequested)
        {
            var from = _next;
            try
            {
                if (await ReceiveAsync(Source))
                {
                    return;
                }

                (failures, withoutMemory) = (0, 0);
            }
            catch (GrpcStatusException rejection) when (IsFinal(rejection.Status)
                || (LacksMemory(rejection) && _next == from && withoutMemory >= NoMemoryAttemptsMax))
            {
                owner.Tell(new UpstreamRejected(this, rejection.Status));
                return;
            }
            catch (GrpcStatusException failure)
            {
                failures = _next == from ? failures + 1 : 0;
                withoutMemory = _next == from && LacksMemory(failure) ? withoutMemory + 1 : 0;
            }
            catch (OutOfMemoryException)
            {
                owner.Tell(new UpstreamRejected(this, NoMemory));
                return;
            }
            catch (OperationCanceledException)
            {
                return;
            }

            owner.Tell(new UpstreamLost(this));
            await Retry.WaitUnlessStoppedAsync(time, _stop.Token, failures);
        }
    }

    private static bool LacksMemory(GrpcStatusException failure) => failure.Status.Message == Upstream.NoMemory;

    // A response that is too large would be so again, and the watch would stay silent.
    private static bool IsFinal(GrpcStatus status) => Refusals.IsLoginEnded(status)
        || (status.Code == StatusCode.ResourceExhausted
            && status.Message != Upstream.NoMemory && status.Message != EtcdErrors.TooManyRequests.Message)
        || status.Code is StatusCode.Unauthenticated or StatusCode.PermissionDenied or StatusCode.InvalidArgument
            or StatusCode.FailedPrecondition or StatusCode.Unimplemented;

    /// <summary>Returns true if the cluster cancelled the watch, or false if the stream broke after at least one response.</summary>
    private async Task<bool> ReceiveAsync(ProxyWatcher from)
    {
        var context = CallContext.Own(timeout: null, _stop.Token);
        var channel = await upstream.PickAsync(context);
        var hasReceived = false;
        try
        {
            // A member reports no progress below an explicit start revision. While no response has shown the next revision, a watch
            // without a start revision is tried first, so that clients of an idle cluster still get progress notifications.
            for (var start = _next > seen.Newest ? 0 : _next; ; start = _next)
            {
                await using var call = channel.Duplex(
                    Watch, cancellationToken: _stop.Token, metadata: from.Context.Metadata);
                await call.WriteAsync(CreateRequest(from, start));
                var response = await call.ReadAsync(_stop.Token);
                hasReceived = true;
                if (start == 0 && !response.Canceled && !MissesNothing(response))
                {
                    continue;
                }

                Volatile.Write(ref _call, call);
                await DeliverAsync(response);
                while (!response.Canceled)
                {
                    response = await call.ReadAsync(_stop.Token);
                    await DeliverAsync(response);
                }

                return true;
            }
        }
        catch (GrpcCallException failure)
        {
            var status = failure.InnerException is OutOfMemoryException ? NoMemory : Upstream.StatusOf(failure);
            var hasBroken = hasReceived && !IsFinal(status) && status.Message != Upstream.NoMemory;
            return hasBroken ? false : throw status.ToException();
        }
        finally
        {
            Volatile.Write(ref _call, null);
        }
    }

    // Always requests progress notifications, because they advance the resume revision.
    private static WatchRequest CreateRequest(ProxyWatcher from, long start) => new()
    {
        CreateRequest = new WatchCreateRequest
        {
            Key = from.Keys.Key,
            RangeEnd = from.Keys.End,
            StartRevision = start,
            PrevKv = from.WantsPrevKv,
            ProgressNotify = true,
        },
    };

    /// <summary>A watch without a start revision delivers every event after the revision of its first response.</summary>
    private bool MissesNothing(WatchResponse first) => first is { Created: true, Header.Revision: > 0 } && first.Header.Revision < _next;

    private async Task DeliverAsync(WatchResponse response)
    {
        var revision = response.Header?.Revision ?? 0;
        seen.Add(revision);
        space.Out(response.Events);
        var isLive = response switch
        {
            { Events: [.., var last] } => last.Kv.ModRevision == revision,
            { Created: true } => revision < _next,
            _ => response is { Canceled: false, WatchId: not NoWatchId },
        };
        _next = WatchSession.NextAfter(response, _next);
        var handled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        owner.Tell(new UpstreamResponse(this, response, _next, isLive, handled));
        await handled.Task.WaitAsync(_stop.Token);
    }
}
