using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Protos.Actoretcdpb;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Services;
using ActorEtcd.Host.Server.Net.Http;

namespace ActorEtcd.Host.Server.Dashboard;

/// <summary>Serves the usage of all members, in the format of <c>etcdctl top -w json</c>.</summary>
internal sealed class ClusterUsage(MemberConnections links, ClusterCalls calls)
{
    private const int RowsDefault = 20;
    private const int RowsMax = 500;

    private static readonly TimeSpan SizesTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LoadTimeout = TimeSpan.FromSeconds(3);

    public async ValueTask ServeAsync(HttpCall http)
    {
        var request = await JsonReply.ReadAsync(http);
        var caller = DashboardCaller.Of(http);
        var list = await calls.CallAsync<MemberListResponse>(
            links.Any, "cluster/member/list", new MemberListRequest(), caller, SizesTimeout, http.Aborted);
        await links.IdentifyAsync(calls, caller, http.Aborted);
        await links.UpdateMembersAsync(list.Members);

        // The member that just responded comes first and provides the sizes.
        var members = list.Members.Where(static member => member.Name.Length > 0).OrderByDescending(member => member.ID == list.Header.MemberId);
        var report = await UsageReport.CollectAsync(
            JsonReply.BytesOf(request, "prefix"), [.. members.Select(member => (member.Name, CallOf(member.ID, caller, http.Aborted)))]);
        if (report.Responses.Count == 0)
        {
            throw report.Failures is [var first, ..] ? first.Error : new GrpcStatusException(StatusCode.Unavailable, "no member has started yet");
        }

        var limit = Math.Clamp(JsonReply.NumberOf(request, "limit", RowsDefault), 1, RowsMax);
        await JsonReply.RespondAsync(http, json => report.WriteJson(json, JsonReply.TextOf(request, "sort"), limit));
    }

    private Func<UsageRequest, Task<UsageResponse>> CallOf(ulong member, DashboardCaller caller, CancellationToken cancellation)
        => request => calls.CallAsync<UsageResponse>(
            links.Of(member) ?? throw new GrpcStatusException(StatusCode.Unavailable, "it advertises no client URL"),
            ServiceDescriptors.UsageTop,
            request,
            caller,
            request.LoadOnly ? LoadTimeout : SizesTimeout,
            cancellation);
}
