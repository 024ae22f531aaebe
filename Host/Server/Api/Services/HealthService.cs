using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Protos.Health;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Raft.Serving;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>The gRPC health service. As in etcd it has only the empty service name, which is SERVING while the member takes all requests.</summary>
internal sealed class HealthService(ServingTracker member)
{
    private static readonly HealthCheckResponse Serving =
        new() { Status = HealthCheckResponse.Types.ServingStatus.Serving };

    private static readonly HealthCheckResponse NotServing =
        new() { Status = HealthCheckResponse.Types.ServingStatus.NotServing };

    private static readonly HealthCheckResponse Unknown =
        new() { Status = HealthCheckResponse.Types.ServingStatus.ServiceUnknown };

    public void Register(GrpcMethodTable table) => table
        .Unary(Rpcs.HealthCheck, HealthCheckRequest.Parser, Check)
        .Unary(Rpcs.HealthList, HealthListRequest.Parser, List)
        .ServerStream(Rpcs.HealthWatch, HealthCheckRequest.Parser, WatchAsync);

    private HealthCheckResponse Current => member.Verdict().Serves ? Serving : NotServing;

    private ValueTask<HealthCheckResponse> Check(HealthCheckRequest request, GrpcCall call)
        => request.Service.Length == 0
            ? new ValueTask<HealthCheckResponse>(Current)
            : throw new GrpcStatusException(StatusCode.NotFound, "unknown service");

    private ValueTask<HealthListResponse> List(HealthListRequest request, GrpcCall call)
        => new(new HealthListResponse { Statuses = { [string.Empty] = Current } });

    private async ValueTask WatchAsync(HealthCheckRequest request, GrpcCall call)
    {
        if (request.Service.Length > 0)
        {
            await call.RespondAndFlushAsync(Unknown);
            await Task.Delay(Timeout.Infinite, call.CancellationToken);
        }

        while (true)
        {
            var sent = Current;
            await call.RespondAndFlushAsync(sent);
            await member.WaitAsync(_ => Current.Status != sent.Status, call.CancellationToken);
        }
    }
}
