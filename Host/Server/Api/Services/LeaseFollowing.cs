using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Raft.Health;
using ActorEtcd.Raft.Serving;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>
/// Ends a waiting call once its connection's lease would have expired at this member. The renewals have gone elsewhere
/// by then, so a waiter that stayed would get its lock and never learn that, and nobody else would get it. It does not
/// go sooner, because a watch that resumes can meet a compaction.
/// </summary>
internal static class LeaseFollowing
{
    /// <summary>Clients renew after a third of the TTL.</summary>
    private const double LeastRemainingShare = 2.0 / 3;

    private static readonly TimeSpan TtlMax = TimeSpan.FromDays(1);

    public static async Task EndAsync(ServingTracker member, GrpcCall call, GrpcStatus status, CancellationToken ended)
    {
        if (call.Account is not { } connection)
        {
            return;
        }

        ServingVerdict verdict;
        do
        {
            await member.WaitAsync(
                _ => connection.ShortestLeaseTtl <= TtlMax && !member.Verdict(RequestClass.Read).Serves, ended);
            var remaining = connection.ShortestLeaseTtl * LeastRemainingShare;
            verdict = await member.SettleAsync(RequestClass.Read, remaining, ended);
        }
        while (!BelongsElsewhere());

        call.Cancel(status);

        bool BelongsElsewhere() => verdict.Reason == Outage.Removed || (!verdict.Serves && member.MayOthersServe);
    }
}
