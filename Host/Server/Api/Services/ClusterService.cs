using System.Collections.Immutable;
using ActorEtcd.Client;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Observability.Metrics;
using ActorEtcd.Members;
using Google.Protobuf.Collections;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>etcd's <c>Cluster</c> service: the member list and its changes.</summary>
internal sealed class ClusterService(EtcdNode node, ResponseHeaders headers, MetricRegistry registry, TimeProvider time)
{
    private readonly MetricFamily<Counter> _refusedPromotions = registry.Counters(
        "etcd_server_learner_promote_failures", "Failed learner promotions while this member was the leader.", "Reason");

    public void Register(GrpcMethodTable table) => table
        .Unary(Rpcs.MemberList, MemberListRequest.Parser, ListAsync)
        .Unary(Rpcs.MemberAdd, MemberAddRequest.Parser, AddAsync)
        .Unary(Rpcs.MemberRemove, MemberRemoveRequest.Parser, RemoveAsync)
        .Unary(Rpcs.MemberUpdate, MemberUpdateRequest.Parser, UpdateAsync)
        .Unary(Rpcs.MemberPromote, MemberPromoteRequest.Parser, PromoteAsync);

    private static void Fill(RepeatedField<Protos.Etcdserverpb.Member> list, MemberTable members)
        => list.Add(members.Members.Values.Select(ToMessage));

    private static Protos.Etcdserverpb.Member ToMessage(Members.Member member)
    {
        var message = new Protos.Etcdserverpb.Member { ID = member.Id.Value, Name = member.Name, IsLearner = member.IsLearner };
        message.PeerURLs.Add(member.PeerUrls);
        message.ClientURLs.Add(member.ClientUrls);
        return message;
    }

    // etcd: types.NewURLs, which also sorts.
    private static ImmutableArray<string> Urls(IEnumerable<string> texts)
    {
        try
        {
            ImmutableArray<string> urls =
            [
                .. texts.Select(static text => EtcdUrl.Parse(text.Trim()).ToString()).Order(StringComparer.Ordinal),
            ];
            return urls.IsEmpty ? throw new EtcdException(EtcdError.MemberBadURLs) : urls;
        }
        catch (ConfigException)
        {
            throw new EtcdException(EtcdError.MemberBadURLs);
        }
    }

    // In etcd, the header of Cluster responses has cluster, member and term, but no revision.
    private ResponseHeader Header() => headers.Message(revision: 0);

    private ValueTask<Messages.MembersResult> ChangeAsync(MemberChange change, GrpcCall call)
        => call.WithinDeadline(node.ReconfigureAsync(change, CallCredentials.Of(call)));

    private async ValueTask<MemberListResponse> ListAsync(MemberListRequest request, GrpcCall call)
    {
        if (request.Linearizable)
        {
            await call.WithinDeadline(node.LinearizeAsync());
        }

        var response = new MemberListResponse { Header = Header() };
        Fill(response.Members, node.Members);
        return response;
    }

    private async ValueTask<MemberAddResponse> AddAsync(MemberAddRequest request, GrpcCall call)
    {
        var urls = Urls(request.PeerURLs);
        var id = ClusterIdentity.AddedMemberId(urls, time.GetUtcNow());
        var member = new Members.Member(id, Name: string.Empty, urls, ClientUrls: [], request.IsLearner);
        var result = await ChangeAsync(new MemberChange.Add(member, node.Settings.LearnersMax), call);
        var response = new MemberAddResponse { Header = Header(), Member = ToMessage(member) };
        Fill(response.Members, result.Members);
        return response;
    }

    private async ValueTask<MemberRemoveResponse> RemoveAsync(MemberRemoveRequest request, GrpcCall call)
    {
        var result = await ChangeAsync(new MemberChange.Remove(new MemberId(request.ID)), call);
        var response = new MemberRemoveResponse { Header = Header() };
        Fill(response.Members, result.Members);
        return response;
    }

    private async ValueTask<MemberUpdateResponse> UpdateAsync(MemberUpdateRequest request, GrpcCall call)
    {
        var result = await ChangeAsync(new MemberChange.Update(new MemberId(request.ID), Urls(request.PeerURLs)), call);
        var response = new MemberUpdateResponse { Header = Header() };
        Fill(response.Members, result.Members);
        return response;
    }

    private async ValueTask<MemberPromoteResponse> PromoteAsync(MemberPromoteRequest request, GrpcCall call)
    {
        try
        {
            var result = await ChangeAsync(new MemberChange.Promote(new MemberId(request.ID)), call);
            var response = new MemberPromoteResponse { Header = Header() };
            Fill(response.Members, result.Members);
            return response;
        }
        catch (EtcdException refusal) when (node.Status.Leader == node.Settings.Raft.Id)
        {
            _refusedPromotions.With(EtcdErrors.Of(refusal.Error).Message).Increment();
            throw;
        }
    }
}
