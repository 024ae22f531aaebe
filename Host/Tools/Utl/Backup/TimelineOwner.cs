using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Actoretcdpb;
using ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Host.Tools.Utl.Backup;

/// <summary>Recognizes the timelines that a running cluster has written.</summary>
/// <param name="ClusterId">The id in its responses.</param>
/// <param name="StandbyMembers">Its members if it may be or have been a standby, whose responses have the id of its source; otherwise null.</param>
internal sealed record TimelineOwner(ulong ClusterId, IReadOnlyCollection<ulong>? StandbyMembers)
{
    public static async Task<TimelineOwner> OfAsync(ClusterClient client, TimeSpan timeout)
    {
        var list = await client.CallAsync(EtcdMethods.MemberList, new MemberListRequest(), timeout, isRead: true);
        try
        {
            await client.CallAsync(StandbyMethods.Status, new StandbyStatusRequest(), timeout, isRead: true);
        }
        catch (ClientRpcException refusal) when (refusal.Code is StatusCode.FailedPrecondition or StatusCode.Unimplemented)
        {
            return new TimelineOwner(list.Header.ClusterId, StandbyMembers: null);
        }
        catch (ClientRpcException)
        {
            // Only root may ask, so it may have been a standby.
        }

        return new TimelineOwner(list.Header.ClusterId, [.. list.Members.Select(static member => member.ID)]);
    }

    public bool Owns(BackupTimeline timeline)
        => StandbyMembers is { } members ? timeline.Slices.Any(slice => members.Contains(slice.Run.Member)) : timeline.ClusterId == ClusterId;
}
