using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Protos.V3electionpb;
using ActorEtcd.Host.Protos.V3lockpb;
using ActorEtcd.Host.Server.Api.Forwarding;
using ActorEtcd.Host.Server.Api.Grpc;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>
/// Applies the namespace to methods that are otherwise forwarded unchanged. Unlike etcd's proxy, this includes locks, elections and leases,
/// and a method that is neither confined nor listed as harmless is refused.
/// </summary>
internal sealed class NamespacedMethods(Upstream upstream, KeyNamespace space, NamespacedLeases leases)
{
    private const string Lock = "v3lockpb.Lock";
    private const string Election = "v3electionpb.Election";

    /// <summary>The handler for a method that nothing confines.</summary>
    public static GrpcHandler ForwardOrRefuse(RpcRoute route, GrpcHandler forward)
        => route.IsHarmless ? forward : _ => throw Refusal(route.Method);

    public void Register(GrpcMethodTable table)
    {
        table.Unary(Rpcs.LeaseTimeToLive, LeaseTimeToLiveRequest.Parser, leases.TimeToLiveAsync);
        table.Unary(Rpcs.LeaseRevoke, LeaseRevokeRequest.Parser, leases.RevokeAsync);
        Unary(table, EtcdMethods.Maintenance, "Alarm", AlarmRequest.Parser, AlarmResponse.Parser, RequireListing, static _ => { }, mayRepeat: true);
        Unary(table, Lock, "Lock", LockRequest.Parser, LockResponse.Parser, request => request.Name = space.In(request.Name), response => response.Key = space.Out(response.Key), static request => request.Lease);
        Unary(table, Lock, "Unlock", UnlockRequest.Parser, UnlockResponse.Parser, request => request.Key = space.In(request.Key), static _ => { });
        Unary(table, Election, "Campaign", CampaignRequest.Parser, CampaignResponse.Parser, request => request.Name = space.In(request.Name), response => Out(response.Leader), static request => request.Lease);
        Unary(table, Election, "Proclaim", ProclaimRequest.Parser, ProclaimResponse.Parser, request => In(request.Leader), static _ => { }, static request => request.Leader?.Lease ?? 0);
        Unary(table, Election, "Resign", ResignRequest.Parser, ResignResponse.Parser, request => In(request.Leader), static _ => { });
        Unary(
            table, Election, "Leader", LeaderRequest.Parser, LeaderResponse.Parser, In,
            response => response.Kv?.Key = space.Out(response.Kv.Key), mayRepeat: true);
        Stream(table, Election, "Observe", LeaderRequest.Parser, LeaderResponse.Descriptor, In);
        Stream(
            table, EtcdMethods.Kv, "RangeStream", RangeRequest.Parser, RangeStreamResponse.Descriptor,
            request => space.In(request));
    }

    private static GrpcStatusException Refusal(string what)
        => new(StatusCode.PermissionDenied, $"grpc-proxy: {what} cannot be confined to a namespace; send it to a member");

    // etcdctl's health check lists the alarms.
    private static void RequireListing(AlarmRequest request)
    {
        if (request.Action != AlarmRequest.Types.AlarmAction.Get)
        {
            throw Refusal("changing an alarm");
        }
    }

    private void In(LeaderRequest request) => request.Name = space.In(request.Name);

    private void In(LeaderKey? leader)
    {
        if (leader is not null)
        {
            leader.Name = space.In(leader.Name);
            leader.Key = space.In(leader.Key);
        }
    }

    private void Out(LeaderKey? leader)
    {
        if (leader is not null)
        {
            leader.Name = space.Out(leader.Name);
            leader.Key = space.Out(leader.Key);
        }
    }

    private void Unary<TRequest, TResponse>(
        GrpcMethodTable table,
        string service,
        string name,
        MessageParser<TRequest> requests,
        MessageParser<TResponse> responses,
        Action<TRequest> takeIn,
        Action<TResponse> takeOut,
        Func<TRequest, long>? leaseOf = null,
        bool mayRepeat = false)
        where TRequest : IMessage<TRequest>
        where TResponse : IMessage<TResponse>
    {
        var method = RawMethod.Of(service, name);
        table.Unary(Rpcs.Of(service, name), space.ParserOf(requests), async (TRequest request, GrpcCall call) =>
        {
            takeIn(request);
            await leases.RequireUsableAsync(leaseOf?.Invoke(request) ?? 0, call);
            var reply = responses.ParseFrom(await upstream.UnaryAsync(method, request.ToByteArray(), CallContext.Of(call), mayRepeat));
            takeOut(reply);
            return reply;
        });
    }

    private void Stream<TRequest>(
        GrpcMethodTable table,
        string service,
        string name,
        MessageParser<TRequest> requests,
        MessageDescriptor responses,
        Action<TRequest> takeIn)
        where TRequest : IMessage<TRequest>
    {
        var (method, forwarder) = (RawMethod.Of(service, name), new CallForwarder(upstream));
        table.ServerStream(Rpcs.Of(service, name), space.ParserOf(requests), (request, call) =>
        {
            takeIn(request);
            return forwarder.ServerStreamAsync(call, method, request.ToByteArray(), one => space.Out(one, responses));
        });
    }
}
