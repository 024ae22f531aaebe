using System.Buffers;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Server.Api.Grpc;
using Google.Protobuf.Reflection;

namespace ActorEtcd.Host.Server.Api.Forwarding;

/// <summary>Forwards calls unchanged: messages in both directions, cancellation, deadline and status.</summary>
internal sealed class CallForwarder(Upstream upstream)
{
    private const int BulkMessageBytes = 16 * 1024;

    public static GrpcMethodType TypeOf(MethodDescriptor method) => (method.IsClientStreaming, method.IsServerStreaming) switch
    {
        (false, false) => GrpcMethodType.Unary,
        (false, true) => GrpcMethodType.ServerStream,
        (true, false) => GrpcMethodType.ClientStream,
        _ => GrpcMethodType.BidiStream,
    };

    public GrpcHandler HandlerOf(RpcRoute route, GrpcMethodType type)
    {
        var method = RawMethod.Of(route.Service, route.Method);
        return type switch
        {
            GrpcMethodType.Unary => call => UnaryAsync(call, method, route.Repetition == Repetition.Idempotent),
            GrpcMethodType.ServerStream => call => ServerStreamAsync(call, method, call.Request.ToArray()),
            _ => call => PumpAsync(call, method),
        };
    }

    /// <param name="rewrite">Changes each response, which it may do in place.</param>
    public async ValueTask ServerStreamAsync(
        GrpcCall call,
        GrpcMethod<ReadOnlyMemory<byte>, byte[]> method,
        byte[] request,
        Func<byte[], ReadOnlyMemory<byte>>? rewrite = null)
    {
        var context = CallContext.Of(call);
        upstream.CheckSize(request.Length);
        var channel = await upstream.PickAsync(context);
        try
        {
            await using var responses = channel.ServerStreaming(
                method, request, context.Remaining, context.Cancellation, context.Metadata);
            await ReceiveAsync(call, responses, rewrite);
        }
        catch (GrpcCallException failure)
        {
            throw Upstream.StatusOf(failure).ToException();
        }
    }

    private async ValueTask UnaryAsync(GrpcCall call, GrpcMethod<ReadOnlyMemory<byte>, byte[]> method, bool mayRepeat)
        => await call.RespondEncodedAsync(
            await upstream.UnaryAsync(method, call.Request.ToArray(), CallContext.Of(call), mayRepeat));

    private async ValueTask PumpAsync(GrpcCall call, GrpcMethod<ReadOnlyMemory<byte>, byte[]> method)
    {
        var context = CallContext.Of(call);
        var channel = await upstream.PickAsync(context);
        await using var duplex = Open(channel, method, context);
        var sending = SendAsync(call, duplex);
        var outcome = GrpcStatus.OK;
        try
        {
            await ReceiveAsync(call, duplex, rewrite: null);
        }
        catch (GrpcCallException failure)
        {
            outcome = Upstream.StatusOf(failure);
        }
        finally
        {
            // The call ends when the upstream call does, even if the client is still sending.
            call.Cancel(GrpcStatus.OK);
            outcome = await sending ?? outcome;
        }

        call.Fail(outcome);
    }

    private static DuplexCall<ReadOnlyMemory<byte>, byte[]> Open(GrpcChannel channel, GrpcMethod<ReadOnlyMemory<byte>, byte[]> method, CallContext context)
    {
        try
        {
            return channel.Duplex(method, context.Remaining, context.Cancellation, context.Metadata);
        }
        catch (GrpcCallException failure)
        {
            throw Upstream.StatusOf(failure).ToException();
        }
    }

    private static async Task ReceiveAsync(
        GrpcCall call, DuplexCall<ReadOnlyMemory<byte>, byte[]> duplex, Func<byte[], ReadOnlyMemory<byte>>? rewrite)
    {
        while (await duplex.TryReadAsync(call.CancellationToken) is (true, var message))
        {
            call.Audit?.Response ??= message;

            // If the client stops reading, the member fills the window. With small messages that takes long.
            call.Reserve(message.Length < BulkMessageBytes ? 0 : 2 * Upstream.StreamWindowBytes);
            await call.RespondEncodedAsync(rewrite?.Invoke(message) ?? message);
            if (!await call.FlushAsync())
            {
                return;
            }
        }
    }

    /// <summary>Forwards requests until the client half-closes. Returns a status only if the proxy itself fails the call.</summary>
    private async Task<GrpcStatus?> SendAsync(GrpcCall call, DuplexCall<ReadOnlyMemory<byte>, byte[]> duplex)
    {
        try
        {
            while (await call.ReadAsync())
            {
                upstream.CheckSize((int)call.Request.Length);
                await duplex.WriteAsync(call.Request.ToArray());
            }

            duplex.CompleteRequests();
        }
        catch (GrpcStatusException refusal) when (refusal.Status.Code != StatusCode.OK)
        {
            duplex.Cancel();
            return refusal.Status;
        }
        catch (Exception ended) when (ended is GrpcStatusException or GrpcCallException or OperationCanceledException or IOException)
        {
            duplex.Cancel();
        }

        return null;
    }
}
