using ActorEtcd.Client;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Grpc;
using Google.Protobuf;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>
/// Applies the <see cref="LearnerRule"/> of an RPC. It runs behind the <see cref="ServingGuard"/>,
/// because a member that is catching up may not have applied its own addition or promotion yet.
/// </summary>
internal sealed class LearnerGuard(EtcdNode node, IGrpcGuard next) : IGrpcGuard
{
    // Raft's status learns of an applied change later, possibly after the member has begun to serve.
    private bool IsLearner => node.Members.Find(node.Settings.Raft.Id) is { IsLearner: true };

    public GrpcHandler Wrap(RpcRoute route, GrpcHandler handler)
    {
        var guarded = next.Wrap(route, handler);
        return route.Learners switch
        {
            LearnerRule.LearnersToo => guarded,
            LearnerRule.LearnersIfSerializable
                => call => IsLearner && !IsSerializable(call) ? throw Refusal() : guarded(call),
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
