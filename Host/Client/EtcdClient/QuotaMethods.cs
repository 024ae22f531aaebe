using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Actoretcdpb;

namespace ActorEtcd.Host.Client.EtcdClient;

/// <summary>The RPCs of the <c>Quota</c> service.</summary>
internal static class QuotaMethods
{
    private const string Service = "actoretcdpb.Quota";

    public static GrpcMethod<QuotaSetRequest, QuotaSetResponse> Set => GrpcMethod.Protobuf<QuotaSetRequest, QuotaSetResponse>(Service, "QuotaSet");

    public static GrpcMethod<QuotaDeleteRequest, QuotaDeleteResponse> Delete => GrpcMethod.Protobuf<QuotaDeleteRequest, QuotaDeleteResponse>(Service, "QuotaDelete");

    public static GrpcMethod<QuotaListRequest, QuotaListResponse> List => GrpcMethod.Protobuf<QuotaListRequest, QuotaListResponse>(Service, "QuotaList");
}
