using System.Collections.Concurrent;
using System.Diagnostics;
using ActorEtcd.Auth;
using ActorEtcd.Client;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Observability.Usage;
using ActorEtcd.Store;
using ActorEtcd.Watch;
using Akka.Actor;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>etcd's <c>Watch</c> service: one stream actor per call.</summary>
internal sealed class WatchService(EtcdNode node, ResponseHeaders headers, WatchMetrics metrics, LoadMeter meter)
{
    /// <summary>Bytes written to the connection before a flush waits for the client.</summary>
    private const long FlushBytes = 64 * 1024;

    /// <summary>The most requests that wait in the mailbox of a stream's actor.</summary>
    private const int MailboxRequestsMax = 1000;

    private const string Name = "etcdserverpb.Watch";

    /// <summary>The few reasons for a refusal. Unread responses share them, because they are charged at a fixed size.</summary>
    private static readonly ConcurrentDictionary<(StatusCode Code, string Message), string> Reasons = new();

    /// <summary>Called for a watch that is refused for lack of permission. Its stream stays open, so no guard sees that.</summary>
    public Action<GrpcCall, WatchRange, GrpcStatus>? OnRefused { get; init; }

    public void Register(GrpcMethodTable table) => table.BidiStream(Rpcs.Watch, WatchRequest.Parser, ServeAsync).Quick(Name);

    private async ValueTask ServeAsync(GrpcRequestStream<WatchRequest> requests, GrpcCall call)
    {
        using var watchers = meter.OpenStream(call);
        var sink = new WatchSink(metrics.PendingEvents, call.Account) { Watchers = watchers };
        var charges = new WatcherCharges(call.Account);
        var stream = await node.OpenWatchStreamAsync(sink);
        sink.Stream = stream;
        metrics.Streams.Increment();
        var sending = SendAsync(sink, charges, call);
        var credentials = CallCredentials.Of(call);
        var isMailboxDrained = false;
        var (witness, connection) = (call.Witness, call.Connection);
        await using var future = new FutureWatchers(
            () => node.View.Revision, () => witness?.Hindered(connection, FutureWatchers.Error), TimeProvider.System);
        call.EndRequestsWhenClientLeaves();
        try
        {
            for (var count = 1; await requests.MoveNextAsync(); count++)
            {
                await sink.Responses.WaitForCapacityAsync(sending);
                if (requests.Current.CreateRequest is not { } request)
                {
                    Pass(requests.Current, stream, future);
                    isMailboxDrained = false;
                }
                else if (await AdmitAsync(CreateOf(request), charges, credentials) is var admission && admission.Refusal is { } refusal)
                {
                    // Clients match responses to create requests by their order.
                    await (isMailboxDrained ? Task.CompletedTask : DrainMailboxAsync(stream, call));
                    isMailboxDrained = true;
                    charges.Skip();
                    if (Refusals.Includes(refusal.Message))
                    {
                        OnRefused?.Invoke(call, admission.Create.Range, refusal);
                    }

                    call.Witness?.Failed(call, refusal);
                    sink.Write(Refused(refusal));
                }
                else
                {
                    stream.Tell(admission.Create);
                    future.Add(request.StartRevision);
                    isMailboxDrained = false;
                    if (node.Auth.IsEnabled)
                    {
                        meter.Authorized(call, watchers);
                    }
                }

                if (count % MailboxRequestsMax == 0)
                {
                    await DrainMailboxAsync(stream, call);
                }
            }

            if (call.HasClientLeft)
            {
                return;
            }

            // As in etcd, a half-close does not end the stream: events continue until the client disconnects.
            if (await sending is { } end)
            {
                throw end.ToException();
            }

            call.CancellationToken.ThrowIfCancellationRequested();
        }
        finally
        {
            stream.Tell(PoisonPill.Instance);
            sink.Complete();
            metrics.Streams.Decrement();
            await ((Task)sending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            sink.Discard();
            charges.ReleaseAll();

            // A failure to send is the cause of whatever ended the reading side.
            await sending;
        }
    }

    // etcd: isWatchPermitted. Checked for each watcher, because permissions may have changed since the stream was opened.
    private async ValueTask<(CreateWatch Create, GrpcStatus? Refusal)> AdmitAsync(CreateWatch create, WatcherCharges charges, Credentials credentials)
    {
        try
        {
            // The actor rejects a negative start revision, which etcd does before it checks permissions.
            var grant = create.StartRevision < 0 ? null : await node.GrantReadAsync(create.Range.Start, create.Range.End, credentials);
            return (create with { Grant = grant }, charges.TryAdmit(create.Range) ? null : EtcdErrors.TooManyRequests);
        }
        catch (EtcdException refusal)
        {
            return (create, StatusOf(refusal.Error));
        }
    }

    private static GrpcStatus StatusOf(EtcdError refusal) => EtcdErrors.Of(
        refusal is EtcdError.InvalidAuthToken or EtcdError.AuthOldRevision or EtcdError.UserEmpty ? refusal : EtcdError.PermissionDenied);

    private static string ReasonOf(GrpcStatus status)
        => Reasons.GetOrAdd((status.Code, status.Message), static status => $"rpc error: code = {status.Code} desc = {status.Message}");

    private WatchUpdate Refused(GrpcStatus status) => new(WatchUpdate.NoWatchId, node.View.Revision)
    {
        Created = true,
        Canceled = true,
        CancelReason = ReasonOf(status),
    };

    // Akka responds to Identify in mailbox order, and also for an actor that has stopped.
    private static Task<ActorIdentity> DrainMailboxAsync(IActorRef stream, GrpcCall call)
        => stream.Ask<ActorIdentity>(new Identify(null), Timeout.InfiniteTimeSpan, call.CancellationToken);

    private static void Pass(WatchRequest request, IActorRef stream, FutureWatchers future)
    {
        switch (request.RequestUnionCase)
        {
            case WatchRequest.RequestUnionOneofCase.CancelRequest:
                stream.Tell(new CancelWatch(request.CancelRequest.WatchId));
                future.Clear();
                break;
            case WatchRequest.RequestUnionOneofCase.ProgressRequest:
                stream.Tell(RequestProgress.Instance);
                break;
            default:
                // An empty request is ignored, as in etcd.
                break;
        }
    }

    // An empty key means the first possible one; an end of one zero byte means all keys from there on.
    private static CreateWatch CreateOf(WatchCreateRequest request)
    {
        Bytes key = request.Key.IsEmpty ? new byte[1] : request.Key.Memory;
        return new CreateWatch(new WatchRange(key, request.RangeEnd.Memory))
        {
            StartRevision = request.StartRevision,
            WatchId = request.WatchId,
            PrevKv = request.PrevKv,
            ProgressNotify = request.ProgressNotify,
            Fragment = request.Fragment,
            NoPut = request.Filters.Contains(WatchCreateRequest.Types.FilterType.Noput),
            NoDelete = request.Filters.Contains(WatchCreateRequest.Types.FilterType.Nodelete),
        };
    }

    // Returns the status that makes the client resume on a new stream; null if it has disconnected.
    private async Task<GrpcStatus?> SendAsync(WatchSink sink, WatcherCharges charges, GrpcCall call)
    {
        var cancellation = call.CancellationToken;
        var delay = new WatchDelay(TimeProvider.System);
        var watchers = 0;
        try
        {
            using var waking = cancellation.UnsafeRegister(static sink => ((WatchSink)sink!).Complete(), sink);
            while (await sink.WaitAsync() && !cancellation.IsCancellationRequested)
            {
                while (sink.TryRead(out var update))
                {
                    // The token belongs to the stream, and etcd's clients do not resume a watcher that is cancelled.
                    // One that was opened before auth was enabled has no token, although its client may have a login.
                    if (update.Refusal is EtcdError.InvalidAuthToken or EtcdError.UserEmpty)
                    {
                        return End(Refusals.LoginEnded);
                    }

                    var started = Stopwatch.GetTimestamp();
                    watchers += Count(update);
                    charges.Responded(update);
                    if (FailureIn(update) is { } failure)
                    {
                        call.Witness?.Failed(call, failure);
                    }

                    if (delay.IsLate(update, node.View.Revision))
                    {
                        ReportDelay();
                    }

                    if (!await (update.FragmentBytes > 0 ? RespondInFragmentsAsync(update) : RespondAsync(update)))
                    {
                        return null;
                    }

                    Measure(update, Stopwatch.GetElapsedTime(started).TotalSeconds);
                }

                if (!await FlushAsync(call.FlushAsync()))
                {
                    return null;
                }
            }

            return cancellation.IsCancellationRequested || call.HasClientLeft ? null : End(EtcdErrors.Stopped);
        }
        catch (Exception gone) when (gone is OperationCanceledException or IOException)
        {
            // The client disconnected; the reading side completes the call.
            return null;
        }
        catch (Exception failure)
        {
            // The reading side would wait for a request, and the client for events.
            call.Cancel(EtcdErrors.Stopped);
            if (failure is OutOfMemoryException or EtcdException or SegmentCorruptedException)
            {
                return EtcdErrors.Stopped;
            }

            throw;
        }
        finally
        {
            metrics.Watchers.Add(-watchers);
        }

        GrpcStatus End(GrpcStatus status)
        {
            call.Cancel(status);
            return status;
        }

        async ValueTask<bool> RespondAsync(WatchUpdate update)
        {
            await WriteAsync(call.RespondAsync(ResponseOf(update)));
            return call.UnflushedBytes < FlushBytes || await FlushAsync(call.FlushAsync());
        }

        async ValueTask<bool> RespondInFragmentsAsync(WatchUpdate update)
        {
            foreach (var fragment in update.Fragments())
            {
                if (!await RespondAsync(fragment))
                {
                    return false;
                }
            }

            return true;
        }

        void ReportDelay() => call.Witness?.Hindered(call.Connection, WatchDelay.Error);

        ValueTask WriteAsync(ValueTask write)
            => write.IsCompleted ? write : new(delay.WaitAsync(write.AsTask(), ReportDelay));

        ValueTask<bool> FlushAsync(ValueTask<bool> flush) => flush.IsCompleted ? flush : WaitAsync(flush.AsTask());

        async ValueTask<bool> WaitAsync(Task<bool> flush)
        {
            await delay.WaitAsync(flush, ReportDelay);
            return await flush;
        }
    }

    private static GrpcStatus? FailureIn(WatchUpdate update) => !update.Canceled ? null
        : update.CompactRevision > 0 ? EtcdErrors.Compacted
        : update.Refusal != EtcdError.None ? StatusOf(update.Refusal)
        : null;

    private void Measure(WatchUpdate update, double seconds)
    {
        if (!update.Events.IsEmpty)
        {
            metrics.SendingEvents.Observe(seconds);
            metrics.SendingEvent.Observe(seconds / update.Events.Count);
        }
        else if (update.Created || update.Canceled)
        {
            metrics.SendingControl.Observe(seconds);
        }
        else
        {
            metrics.SendingProgress.Observe(seconds);
        }
    }

    // A refused watcher is created and canceled in one response.
    private int Count(WatchUpdate update)
    {
        if (!update.Events.IsEmpty)
        {
            metrics.Events.Add(update.Events.Count);
        }

        var change = (update.Created ? 1 : 0) - (update.Canceled ? 1 : 0);
        if (change != 0)
        {
            metrics.Watchers.Add(change);
        }

        return change;
    }

    private ActorEtcd.Host.Server.Api.Grpc.Wire.WatchResponse ResponseOf(WatchUpdate update) => new()
    {
        Header = headers.At(update.HeaderRevision),
        WatchId = update.WatchId,
        Created = update.Created,
        Canceled = update.Canceled,
        CompactRevision = update.CompactRevision,
        CancelReason = update.Refusal == EtcdError.None ? update.CancelReason : ReasonOf(StatusOf(update.Refusal)),
        Fragment = update.Fragment,
        Events = update.Events,
    };
}
