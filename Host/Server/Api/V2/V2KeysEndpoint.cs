using System.Diagnostics;
using System.Text;
using ActorEtcd.Client;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Server.Net.Http;
using ActorEtcd.Messages;
using ActorEtcd.Raft.Serving;
using ActorEtcd.V2;
using Microsoft.AspNetCore.Http;

namespace ActorEtcd.Host.Server.Api.V2;

/// <summary><c>/v2/keys</c>: reads, changes and watches of the v2 store.</summary>
internal sealed class V2KeysEndpoint(
    EtcdNode node, V2Access access, V2Metrics metrics, TimeProvider time, CancellationToken stopping)
{
    private const string Prefix = "/v2/keys";

    /// <summary>Longer paths are refused, which bounds the depth of the tree.</summary>
    private const int PathCharsMax = 8 * 1024;

    private const int PieceBytes = 32 * 1024;

    private static readonly TimeSpan IdleCheckInterval = TimeSpan.FromSeconds(1);

    private volatile EncodedEvent? _lastEncoded;

    public async ValueTask ServeAsync(HttpCall call)
    {
        if (!await V2Responses.AllowsAsync(call, "HEAD", "GET", "PUT", "POST", "DELETE"))
        {
            return;
        }

        V2Responses.SetClusterHeader(call, node);
        string path = call.GoPath;
        if (path.Length > PathCharsMax)
        {
            await call.ErrorAsync(StatusCodes.Status414UriTooLong, "Request-URI Too Long");
            return;
        }

        V2KeyRequest request;
        try
        {
            V2Form form = await V2Form.ReadAsync(call);
            request = V2KeyRequest.Read(call.Method, path[Prefix.Length..], form, V2Time.Now(time));
        }
        catch (V2RequestException rejection)
        {
            await V2Responses.ErrorAsync(call, rejection.Error);
            return;
        }

        var grant = new V2Grant(access, call, request);
        if (call.UsersCheck is not null && (access.DependsOnKey(request.Request) || !await grant.HoldsAsync()))
        {
            // The guard catches up with the leader, and calls again.
            throw new EtcdException(EtcdError.PermissionDenied);
        }

        if (!await grant.HoldsAsync())
        {
            await V2Responses.NoKeyAccessAsync(call);
        }
        else if (request.IsWait && !request.IsQuorum)
        {
            await WatchAsync(call, request, grant);
        }
        else
        {
            await DoAsync(call, request, grant);
        }
    }

    private async ValueTask DoAsync(HttpCall call, V2KeyRequest request, V2Grant grant)
    {
        string method = call.Method == "GET" && request.IsQuorum ? V2Request.QuorumGet : call.Method;
        long start = Stopwatch.GetTimestamp();
        var (storeEvent, error) = await ExecuteAsync(call, request);

        // Counted only now, because the guard repeats an attempt that was withdrawn.
        using V2Metrics.Timing timing = metrics.Received(method, start);

        // A quorum read may have applied a change of the users, and data that came after it.
        if (request.Request.Method is "GET" or "HEAD" && !await grant.HoldsAsync())
        {
            await V2Responses.NoKeyAccessAsync(call);
            return;
        }

        if (storeEvent is null)
        {
            timing.Fail(error!.Status);
            await V2Responses.ErrorAsync(call, error);
            return;
        }

        V2Responses.SetIndexHeaders(call, node, storeEvent.StoreIndex);
        bool isWrite = storeEvent.Action is V2Action.Set or V2Action.CompareAndSwap or V2Action.Create or V2Action.Update;
        await V2Responses.EventAsync(call, storeEvent, request.WithoutNodes && isWrite);
    }

    private async ValueTask<(V2Event? Event, V2Error? Error)> ExecuteAsync(HttpCall call, V2KeyRequest request)
    {
        V2Request operation = request.Request;
        try
        {
            bool isRead = operation.Method is "GET" or "HEAD";
            bool isQuorum = request.IsQuorum && operation.Method == "GET";
            RequestClass change = operation.Method == "DELETE" ? RequestClass.Write : RequestClass.Growth;
            if (node.Dismisses(isRead ? RequestClass.Read : change))
            {
                call.Account?.Link.Abort?.Invoke();
                throw new EtcdException(EtcdError.NoSpace);
            }

            if (node.SendsElsewhere(isRead ? RequestClass.Read : change))
            {
                call.Account?.Link.AskToRedial();
            }

            if (isRead)
            {
                return await node.V2GetAsync(operation.Path, operation.IsRecursive, isQuorum, operation.Time);
            }

            V2Result result = await node.V2Async(operation, call.Caller);
            return (result.Event, result.Error);
        }
        catch (EtcdException rejection) when (call.UsersCheck?.TryWithdraw() != true)
        {
            return (null, new V2Error(V2ErrorCode.RaftInternal, EtcdErrors.Of(rejection.Error).Message, 0));
        }
    }

    private async ValueTask WatchAsync(HttpCall call, V2KeyRequest request, V2Grant grant)
    {
        var watcher = new V2Watcher();
        V2Request operation = request.Request;
        node.V2Watch(new V2Watch(operation.Path, operation.IsRecursive, request.IsStream, request.Since, watcher));
        try
        {
            var (index, error) = await watcher.StartedAsync;
            if (error is not null)
            {
                await V2Responses.ErrorAsync(call, error);
                return;
            }

            // Flush the headers now, so that the client knows that the watch is established.
            V2Responses.SetIndexHeaders(call, node, index);
            call.ResponseHeaders.ContentType = "application/json";
            call.SetStatus(StatusCodes.Status200OK);
            await call.ResponseBody.FlushAsync(call.Aborted);
            using var ends = CancellationTokenSource.CreateLinkedTokenSource(call.Aborted, stopping);
            await WriteEventsAsync(call, watcher, grant, request.IsStream, ends.Token);
        }
        finally
        {
            node.V2Unwatch(watcher);
        }
    }

    // All watchers of an event want it at about the same time, and share one copy.
    private byte[] Encode(V2Event storeEvent)
    {
        EncodedEvent? last = _lastEncoded;
        if (!ReferenceEquals(last?.Event, storeEvent))
        {
            _lastEncoded = last = new EncodedEvent(storeEvent, Encoding.UTF8.GetBytes(V2Json.Of(storeEvent)));
        }

        return last!.Json;
    }

    private async Task WriteEventsAsync(HttpCall call, V2Watcher watcher, V2Grant grant, bool isStream, CancellationToken ends)
    {
        try
        {
            while (await NextAsync(watcher, grant, ends) is { } storeEvent)
            {
                for (ReadOnlyMemory<byte> rest = Encode(storeEvent); !rest.IsEmpty; rest = rest[Math.Min(rest.Length, PieceBytes)..])
                {
                    await call.ResponseBody.WriteAsync(rest[..Math.Min(rest.Length, PieceBytes)], ends);
                }

                if (!isStream)
                {
                    return;
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The client disconnected or the server is stopping.
        }
    }

    /// <returns>Null if the watch has ended, or its user has lost the permission.</returns>
    private async ValueTask<V2Event?> NextAsync(V2Watcher watcher, V2Grant grant, CancellationToken ends)
    {
        Task ready = watcher.Events.WaitToReadAsync(ends).AsTask();
        while (!ready.IsCompleted && !ends.IsCancellationRequested && await grant.HoldsAsync())
        {
            await ready.WaitAsync(IdleCheckInterval, time, ends).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        // The users are published before the events of the same batch, so this check is at least as recent as the event.
        return watcher.Events.TryRead(out V2Event? next) && await grant.HoldsAsync() ? next : null;
    }

    private sealed record EncodedEvent(V2Event Event, byte[] Json);
}
