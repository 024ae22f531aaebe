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
        if (call.Account?.Link is not { } connection)
        {
            return;
        }

        bool belongsElsewhere;
        do
        {
            if (!await member.TryWaitAsync(
                _ => connection.ShortestLeaseTtl <= TtlMax && !member.Verdict(RequestClass.Read).Serves, ended))
            {
                return;
            }

            // A quorum that returns meanwhile needs time for its election.
            var couldOthersServe = member.MayOthersServe;
            var remaining = connection.ShortestLeaseTtl * LeastRemainingShare;
            var verdict = await member.SettleAsync(RequestClass.Read, remaining, ended);
            belongsElsewhere = verdict.Reason == Outage.Removed
                || (!verdict.Serves && couldOthersServe && member.MayOthersServe);
        }
        while (!belongsElsewhere);

        call.Cancel(status);
    }
}
