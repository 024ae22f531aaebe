using System.Globalization;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Server.Api.Gateway;
using ActorEtcd.Host.Server.Api.Grpc;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace ActorEtcd.Host.Server.Dashboard;

/// <summary>
/// Makes gRPC calls on behalf of a dashboard viewer, using the viewer's auth token. The dashboard has no permissions of its own.
/// </summary>
internal sealed class ClusterCalls(GrpcOptions options, ILogger logger)
{
    /// <param name="methods">The method table of the target member or cluster.</param>
    /// <param name="path">The method's JSON gateway path.</param>
    /// <exception cref="GrpcStatusException">The cluster returned an error, or the call timed out.</exception>
    public Task<TResponse> CallAsync<TResponse>(
        GrpcMethodTable methods, string path, IMessage request, DashboardCaller caller, TimeSpan timeout, CancellationToken cancellation)
        where TResponse : class, IMessage
        => CallAsync<TResponse>(methods, GatewayRoutes.All[path], request, caller, timeout, cancellation);

    /// <summary>Calls a method that need not have a gateway path.</summary>
    public async Task<TResponse> CallAsync<TResponse>(
        GrpcMethodTable methods, MethodDescriptor method, IMessage request, DashboardCaller caller, TimeSpan timeout, CancellationToken cancellation)
        where TResponse : class, IMessage
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        ended.CancelAfter(timeout);
        var call = Begin(method, caller, timeout, ended.Token);
        using var leaving = ended.Token.Register(call.Cancel);
        var running = call.RunAsync(methods, options, logger);
        try
        {
            await call.SendAsync(request);
            await call.CompleteRequestsAsync();
            var response = await call.ReceiveAsync() as TResponse;
            await running;
            return response is null || call.Outcome.Code != StatusCode.OK
                ? throw (ended.IsCancellationRequested && !cancellation.IsCancellationRequested ? GrpcStatus.DeadlineExceeded : call.Outcome).ToException()
                : response;
        }
        finally
        {
            await call.EndAsync();
            await running;
        }
    }

    /// <summary>
    /// Passes each response of a server stream to <paramref name="read"/> until it returns false or the stream completes.
    /// </summary>
    /// <exception cref="GrpcStatusException">The stream failed.</exception>
    public async Task ReadAsync(
        GrpcMethodTable methods, string path, IMessage request, DashboardCaller caller, Func<IMessage, ValueTask<bool>> read, CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var call = Begin(GatewayRoutes.All[path], caller, timeout: null, ended.Token);
        using var leaving = ended.Token.Register(call.Cancel);
        var running = call.RunAsync(methods, options, logger);
        var wantsMore = true;
        try
        {
            await call.SendAsync(request);
            await call.CompleteRequestsAsync();
            while (wantsMore && await call.ReceiveAsync() is { } response)
            {
                wantsMore = await read(response);
            }
        }
        finally
        {
            await ended.CancelAsync();
            await call.EndAsync();
            await running;
        }

        if (wantsMore && call.Outcome.Code != StatusCode.OK)
        {
            throw call.Outcome.ToException();
        }
    }

    private static LoopbackCall Begin(MethodDescriptor method, DashboardCaller caller, TimeSpan? timeout, CancellationToken ended)
    {
        var metadata = new HeaderDictionary();
        metadata["user-agent"] = CallOutcomes.OwnAgent;
        metadata[CallOutcomes.Probe.Key] = CallOutcomes.Probe.Value;
        if (caller.Token.Length > 0)
        {
            metadata["token"] = caller.Token;
        }

        if (caller.NeedsLeader)
        {
            metadata["hasleader"] = "true";
        }

        if (timeout is { } time)
        {
            metadata["grpc-timeout"] = ((long)time.TotalMilliseconds).ToString(CultureInfo.InvariantCulture) + "m";
        }

        return new LoopbackCall(method, metadata, caller.Connection, account: null, ended);
    }
}
