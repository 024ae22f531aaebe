using System.Diagnostics;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Logging;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Server.Api.Grpc;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>Logs one line per call. Message contents are omitted, because keys and values may be sensitive.</summary>
internal sealed class CallLog(LogWriter log) : IGrpcGuard
{
    public GrpcHandler Wrap(RpcRoute route, GrpcHandler handler) => async call =>
    {
        var begun = Stopwatch.GetTimestamp();
        var requestBytes = call.Request.Length;
        var code = StatusCode.OK;
        try
        {
            await handler(call);
        }
        catch (GrpcStatusException failure)
        {
            code = failure.Status.Code;
            throw;
        }
        finally
        {
            log.Write(
                LogSeverity.Info,
                "grpc-proxy",
                "finished call",
                ("grpc.service", route.Service),
                ("grpc.method", route.Method),
                ("grpc.code", code.ToString()),
                ("grpc.time_ms", (long)Stopwatch.GetElapsedTime(begun).TotalMilliseconds),
                ("peer", call.RemoteEndPoint?.ToString()),
                ("request-bytes", requestBytes),
                ("response-bytes", call.SentBytes));
        }
    };
}
