using ActorEtcd.Client;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Grpc;
using Google.Protobuf;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>
/// A learner serves only local requests: serializable ranges, its status, usage and snapshots (etcd:
/// <c>isRPCSupportedForLearner</c> in <c>etcdserver/api/v3rpc</c>). It runs behind the <see cref="ServingGuard"/>,
/// because a member that is catching up may not have applied its own addition or promotion yet.
/// </summary>
internal sealed class LearnerGuard(EtcdNode node, IGrpcGuard next) : IGrpcGuard
{
    // Raft's status learns of an applied change later, possibly after the member has begun to serve.
    private bool IsLearner => node.Members.Find(node.Settings.Raft.Id) is { IsLearner: true };

    public GrpcHandler Wrap(Route route, GrpcHandler handler)
    {
        var guarded = next.Wrap(route, handler);
        return (route.Service, route.Method) switch
        {
            ("etcdserverpb.Maintenance", "Status" or "Snapshot") or ("actoretcdpb.Usage", _) or ("actoretcdpb.Standby", "Status") => guarded,
            ("etcdserverpb.KV", "Range") => call => IsLearner && !IsSerializable(call) ? throw Refusal() : guarded(call),
            _ when route.Service.StartsWith("grpc.", StringComparison.Ordinal) => guarded,
            _ => call => IsLearner ? throw Refusal() : guarded(call),
        };
    }

    private static EtcdException Refusal() => new(EtcdError.NotSupportedForLearner);

    private static bool IsSerializable(GrpcCall call)
    {
        try
        {
            return RangeRequest.Parser.WithDiscardUnknownFields(true).ParseFrom(call.Request).Serializable;
        }
        catch (InvalidProtocolBufferException)
        {
            return false;
        }
    }
}
