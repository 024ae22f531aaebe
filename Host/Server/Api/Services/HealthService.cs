using ActorEtcd.Host.Grpc;
using ActorEtcd.Host.Protos.Health;
using ActorEtcd.Host.Routes;

namespace ActorEtcd.Host.Services;

/// <summary>The gRPC health service. As in etcd it has only the empty service name, which is always SERVING.</summary>
internal static class HealthService
{
    private static readonly HealthCheckResponse Serving =
        new() { Status = HealthCheckResponse.Types.ServingStatus.Serving };

    private static readonly HealthCheckResponse Unknown =
        new() { Status = HealthCheckResponse.Types.ServingStatus.ServiceUnknown };

    public static void Register(GrpcMethodTable table) => table
        .Unary(Rpcs.HealthCheck, HealthCheckRequest.Parser, Check)
        .Unary(Rpcs.HealthList, HealthListRequest.Parser, List)
        .ServerStream(Rpcs.HealthWatch, HealthCheckRequest.Parser, WatchAsync);

    private static ValueTask<HealthCheckResponse> Check(HealthCheckRequest request, GrpcCall call)
        => request.Service.Length == 0
            ? new ValueTask<HealthCheckResponse>(Serving)
            : throw new GrpcStatusException(StatusCode.NotFound, "unknown service");

    private static ValueTask<HealthListResponse> List(HealthListRequest request, GrpcCall call)
        => new(new HealthListResponse { Statuses = { [string.Empty] = Serving } });

    // The status never changes, so it is sent once and the stream stays open.
    private static async ValueTask WatchAsync(HealthCheckRequest request, GrpcCall call)
    {
        await call.RespondAndFlushAsync(request.Service.Length == 0 ? Serving : Unknown);
        await Task.Delay(Timeout.Infinite, call.CancellationToken);
    }
}
