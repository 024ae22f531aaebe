using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Forwarding;
using ActorEtcd.Host.Server.Api.Grpc;
using Akka.Actor;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>The proxy's <c>Watch</c> service, which coalesces many client watches into few upstream watches.</summary>
internal sealed class WatchProxy(Upstream upstream, KeyNamespace space, RevisionsSeen seen, IActorRef hub, ConnectionShare share)
{
    private const long FlushBytes = 64 * 1024;

    public void Register(GrpcMethodTable table)
        => table.BidiStream(Rpcs.Watch, WatchRequest.Parser, ServeAsync);

    private async ValueTask ServeAsync(GrpcRequestStream<WatchRequest> requests, GrpcCall call)
    {
        var context = CallContext.Of(call);
        var outbox = new WatchOutbox(watcher => hub.Tell(new RejoinWatch(watcher)), call.Account);
        var stream = new WatchStream(upstream, space, seen, hub, context, outbox, call.Account);
        var sending = SendAsync(outbox, call);
        call.EndRequestsWhenClientLeaves();
        try
        {
            while (await requests.MoveNextAsync())
            {
                await outbox.Responses.WaitForCapacityAsync(sending);
                await share.RunStreamRequestAsync(call, _ => stream.HandleAsync(requests.Current));
            }

            if (call.HasClientLeft)
            {
                return;
            }

            // As in etcd, a half-close does not close the stream: events continue until the client disconnects.
            await sending;
            context.Cancellation.ThrowIfCancellationRequested();
        }
        finally
        {
            stream.End();
            outbox.Complete();
            await sending;
        }
    }

    private static async Task SendAsync(WatchOutbox outbox, GrpcCall call)
    {
        try
        {
            while (await outbox.WaitAsync(call.CancellationToken))
            {
                while (outbox.TryRead(out var response))
                {
                    foreach (var fragment in response.Fragments())
                    {
                        await call.RespondAsync(fragment);
                        if (call.UnflushedBytes >= FlushBytes && !await call.FlushAsync())
                        {
                            return;
                        }
                    }
                }

                if (!await call.FlushAsync())
                {
                    return;
                }
            }
        }
        catch (GrpcStatusException failed)
        {
            call.Cancel(failed.Status);
        }
        catch (Exception gone) when (gone is OperationCanceledException or IOException)
        {
            // The client disconnected; the read loop completes the call.
        }
        catch (Exception failure)
        {
            // The read loop would wait for a request, and the client for events. After a full heap, it resumes.
            call.Cancel(EtcdErrors.Stopped);
            if (failure is not OutOfMemoryException)
            {
                throw;
            }
        }
    }
}
