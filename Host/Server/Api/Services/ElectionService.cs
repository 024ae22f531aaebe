using ActorEtcd.Client;
using ActorEtcd.Concurrency;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Member.Api;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Protos.Mvccpb;
using ActorEtcd.Host.Protos.V3electionpb;
using ActorEtcd.Host.Server.Api.Grpc;
using Google.Protobuf;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>etcd's <c>v3election.Election</c> service: candidates queue up with a value; the first one leads.</summary>
internal sealed class ElectionService(EtcdNode node, ResponseHeaders headers)
{
    private const string LeaderMissing = "\"leader\" field must be provided";
    private const string NotLeader = "election: not leader";
    public const string NoLeader = "election: no leader";

    private readonly QueueWaiters _waiters = new(node);

    public void Register(GrpcMethodTable table) => table
        .Unary(Rpcs.Campaign, CampaignRequest.Parser, CampaignAsync)
        .Unary(Rpcs.Proclaim, ProclaimRequest.Parser, ProclaimAsync)
        .Unary(Rpcs.Leader, LeaderRequest.Parser, LeaderAsync)
        .ServerStream(Rpcs.Observe, LeaderRequest.Parser, ObserveAsync)
        .Unary(Rpcs.Resign, ResignRequest.Parser, ResignAsync);

    private ValueTask<CampaignResponse> CampaignAsync(CampaignRequest request, GrpcCall call) => QueueCalls.WaitAsync(node, call, request.Name.Memory, async credentials =>
    {
        var value = new Bytes(request.Value.Memory);
        var (held, joinedAt) = await _waiters.AcquireAsync(
            credentials, request.Name.Memory, request.Lease, value, call.IsSentElsewhere, call.CancellationToken);

        // etcd reports success to a candidate whose key is gone, which makes two leaders.
        return held is null ? throw QueueCalls.Failure(NotLeader) : new CampaignResponse
        {
            Header = headers.Message(joinedAt),
            Leader = new LeaderKey
            {
                Name = request.Name,
                Key = UnsafeByteOperations.UnsafeWrap(held.Key.Memory),
                Rev = held.FencingRevision,
                Lease = held.Lease.Value,
            },
        };
    });

    private ValueTask<ProclaimResponse> ProclaimAsync(ProclaimRequest request, GrpcCall call) => QueueCalls.RunAsync(node, call, async store =>
    {
        var leader = request.Leader ?? throw QueueCalls.Failure(LeaderMissing);
        var claim = new Claim(store, leader.Key.Memory, await QueueCalls.LeaseAsync(store, leader.Lease), leader.Rev);
        var changed = await claim.ProclaimAsync(request.Value.Memory, CancellationToken.None);
        return changed.Succeeded ? new ProclaimResponse { Header = headers.Message(changed.Revision) } : throw QueueCalls.Failure(NotLeader);
    });

    private ValueTask<ResignResponse> ResignAsync(ResignRequest request, GrpcCall call) => QueueCalls.RunAsync(node, call, async store =>
    {
        var leader = request.Leader ?? throw QueueCalls.Failure(LeaderMissing);
        var resigned = await new Claim(store, leader.Key.Memory, new LeaseId(leader.Lease), leader.Rev).ResignAsync(CancellationToken.None);
        return new ResignResponse { Header = headers.Message(resigned.Revision) };
    });

    private ValueTask<LeaderResponse> LeaderAsync(LeaderRequest request, GrpcCall call) => QueueCalls.RunAsync(node, call, async store =>
    {
        var first = await new KeyQueue(store, request.Name.Memory).LeaderAsync(CancellationToken.None);
        return first.Kvs.IsEmpty ? throw QueueCalls.Failure(NoLeader) : ResponseOf(first.Revision, first.Kvs[0]);
    });

    private async ValueTask ObserveAsync(LeaderRequest request, GrpcCall call) => await QueueCalls.WaitAsync(node, call, request.Name.Memory, async credentials =>
    {
        await new KeyQueue(new NodeStore(node, credentials), request.Name.Memory).ObserveAsync(
            async (revision, leader) =>
            {
                if (!leader.IsEmpty && !await call.RespondAndFlushAsync(ResponseOf(revision, leader.Memory)))
                {
                    throw EtcdErrors.Canceled.ToException();
                }
            },
            call.CancellationToken);
        return true;
    });

    private LeaderResponse ResponseOf(long revision, ReadOnlyMemory<byte> record) => new()
    {
        Header = headers.Message(revision),
        Kv = KeyValue.Parser.ParseFrom(record.Span),
    };
}
