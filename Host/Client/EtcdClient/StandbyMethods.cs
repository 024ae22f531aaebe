using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Actoretcdpb;

namespace ActorEtcd.Host.Client.EtcdClient;

/// <summary>The RPCs of the <c>Standby</c> service.</summary>
internal static class StandbyMethods
{
    public const string Service = "actoretcdpb.Standby";

    public static GrpcMethod<StandbyStatusRequest, StandbyStatusResponse> Status
        => GrpcMethod.Protobuf<StandbyStatusRequest, StandbyStatusResponse>(Service, "Status");

    public static GrpcMethod<PromoteRequest, PromoteEvent> Promote => GrpcMethod.Protobuf<PromoteRequest, PromoteEvent>(Service, "Promote");

    public static GrpcMethod<AbortPromotionRequest, AbortPromotionResponse> Abort
        => GrpcMethod.Protobuf<AbortPromotionRequest, AbortPromotionResponse>(Service, "Abort");

    public static GrpcMethod<DetachRequest, DetachResponse> Detach => GrpcMethod.Protobuf<DetachRequest, DetachResponse>(Service, "Detach");
}
