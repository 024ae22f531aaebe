using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Client.Retry;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Host.Server.Api.Forwarding;
using Akka.Actor;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>
/// A watch on the cluster, shared by any number of client watches. After a connection loss it resumes on another endpoint from the next
/// undelivered revision. Responses go to the hub one at a time, which applies backpressure to the cluster.
/// </summary>
#pragma warning disable CA1001 // A CancellationTokenSource without a timer needs no disposal.
internal sealed class UpstreamWatch(Upstream upstream, KeyNamespace space, RevisionsSeen seen, IActorRef owner, ProxyWatcher source, TimeProvider time)
#pragma warning restore CA1001
{
    /// <summary>The watch ID of stream-wide responses.</summary>
    public const long NoWatchId = -1;

    private const int RefusalsMax = 15;

    private static readonly Backoff Retry = new(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(1));

    private static readonly GrpcMethod<ReadOnlyMemory<byte>, byte[]> Watch =
        RawMethod.Of(EtcdMethods.WatchService, "Watch");

    private readonly CancellationTokenSource _stop = new();
    private long _next = source.Next;
    private int _failures, _refusals;
    private DuplexCall<ReadOnlyMemory<byte>, byte[]>? _call;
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
            _ = call.WriteAsync(new WatchRequest { ProgressRequest = new() }.ToByteArray()).AsTask()
                .ContinueWith(static sent => _ = sent.Exception, TaskScheduler.Default);
        }
    }

    private async Task RunAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                await ReceiveAsync(Source);
                return;
            }
            catch (GrpcStatusException failure) when (!IsFinal(failure.Status))
            {
                // Without memory, each attempt costs the member a read. Its store keeps the events meanwhile.
                _failures += failure.Status.Code == StatusCode.ResourceExhausted ? 4 : 0;
            }
            catch (OperationCanceledException)
            {
                return;
            }
            catch (Exception failure)
            {
                var status = (failure as GrpcStatusException)?.Status ?? new(StatusCode.Internal, failure.Message);
                owner.Tell(new UpstreamRejected(this, status));
                return;
            }

            owner.Tell(new UpstreamLost(this));
            await Retry.WaitUnlessStoppedAsync(time, _stop.Token, _failures++);
        }
    }

    // The watch would stay silent with a response that is too large, or with members that stay full.
    private bool IsFinal(GrpcStatus status) => Refusals.IsLoginEnded(status)
        || (status.Code == StatusCode.ResourceExhausted && status.Message != Upstream.NoMemory
            && (status.Message != EtcdErrors.TooManyRequests.Message || _refusals++ >= RefusalsMax))
        || status.Code is StatusCode.Unauthenticated or StatusCode.PermissionDenied or StatusCode.InvalidArgument
            or StatusCode.FailedPrecondition or StatusCode.Unimplemented;

    /// <summary>Returns when the cluster cancels the watch.</summary>
    private async Task ReceiveAsync(ProxyWatcher from)
    {
        var channel = await upstream.PickAsync(CallContext.Own(timeout: null, _stop.Token));
        try
        {
            // A member reports no progress below an explicit start revision. While no response has shown the next revision, a watch
            // without a start revision is tried first, so that clients of an idle cluster still get progress notifications.
            for (var start = _next > seen.Newest ? 0 : _next; ; start = _next)
            {
                await using var call = channel.Duplex(
                    Watch, cancellationToken: _stop.Token, metadata: from.Context.Metadata);
                await call.WriteAsync(CreateRequest(from, start).ToByteArray());
                var first = await call.ReadAsync(_stop.Token);
                if (start == 0 && !MissesNothing(WatchResponse.Parser.ParseFrom(first)))
                {
                    continue;
                }

                Volatile.Write(ref _call, call);
                for (var goesOn = await DeliverAsync(first); goesOn;)
                {
                    goesOn = await DeliverAsync(await call.ReadAsync(_stop.Token));
                }

                return;
            }
        }
        catch (GrpcCallException failure)
        {
            throw Upstream.StatusOf(failure).ToException();
        }
        finally
        {
            Volatile.Write(ref _call, null);
        }
    }

    // Progress notifications advance the resume revision, and so do the events that a filter would hide.
    private static WatchRequest CreateRequest(ProxyWatcher from, long start) => new()
    {
        CreateRequest = new WatchCreateRequest
        {
            Key = from.Sharing.Keys.Key,
            RangeEnd = from.Sharing.Keys.End,
            StartRevision = start,
            PrevKv = from.Sharing.PrevKv,
            ProgressNotify = true,
        },
    };

    /// <summary>A watch without a start revision delivers every event after the revision of its first response.</summary>
    private bool MissesNothing(WatchResponse first)
        => first.Canceled || (first is { Created: true, Header.Revision: > 0 } && first.Header.Revision < _next);

    /// <returns>Whether the watch goes on.</returns>
    private async Task<bool> DeliverAsync(byte[] encoded)
    {
        var stripped = space.Out(encoded, WatchResponse.Descriptor);
        var response = RelayedResponse.Parse(stripped, Source.Sharing.Filters, out var last);
        var (head, revision) = (response.Head, response.Head.Header?.Revision ?? 0);
        seen.Add(revision);
        var isLive = last > 0 ? last == revision
            : head.Created ? revision < _next
            : head is { Canceled: false, WatchId: not NoWatchId };
        var next = last > 0 ? Math.Max(_next, last + 1) : WatchSession.NextAfter(head, _next);
        if (last > 0 && response.Events.IsEmpty)
        {
            // The hub would take the rest for a progress notification.
            _next = next;
            return true;
        }

        var handled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        owner.Tell(new UpstreamResponse(this, response, next, isLive, handled));
        (_next, _failures, _refusals) = (next, 0, 0);
        await handled.Task.WaitAsync(_stop.Token);
        return !head.Canceled;
    }
}
