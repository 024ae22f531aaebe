using ActorEtcd.Client;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Raft;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>
/// Applies the <see cref="ServingVerdict"/> to RPCs. Connections stay open: etcd's Go client would reconnect at once
/// after a GOAWAY, and refusing it would also end serializable reads and snapshots.
/// Invariant: a unary call is sent elsewhere only before its handler runs, so repeating it is safe.
/// </summary>
internal sealed class ServingGuard(EtcdNode node, IGrpcGuard next) : IGrpcGuard
{
    /// <summary>Half of the attempts after which the Go client gives up.</summary>
    private const int WaitsPerDeadline = 50;

    private static readonly TimeSpan BriefWait = TimeSpan.FromMilliseconds(70);
    private static readonly TimeSpan GoWaitMax = TimeSpan.FromMilliseconds(200);

    /// <summary>Another client's watch gets its events later, and its membership change a precise refusal.</summary>
    private static readonly Route[] BetterElsewhere =
        [Rpcs.Watch, Rpcs.MemberAdd, Rpcs.MemberRemove, Rpcs.MemberUpdate, Rpcs.MemberPromote];

    public GrpcHandler Wrap(Route route, GrpcHandler handler)
    {
        var guarded = next.Wrap(route, handler);
        var serve = route == Rpcs.Watch
            ? call => MovesWatches(call) ? WatchAsync(guarded, call) : guarded(call)
            : guarded;
        return route.RespondsEarly
            ? serve
            : call => node.Serving.Verdict().Serves ? serve(call) : AdmitAsync(route, serve, call);
    }

    /// <summary>Whether a call that requires a leader is left to this guard. Go would give up at "no leader".</summary>
    public bool Redirects(GrpcCall call) => IsGoClient(call) && node.Serving.Verdict(RequestClass.Read)
        is { Action: ServingAction.Wait } or { Reason: Outage.Backlog or Outage.Lagging };

    /// <summary>
    /// Awaits a renewal, or ends its stream in time for the client to renew elsewhere. Idle streams and those that
    /// work stay, because their client may have no other member.
    /// </summary>
    public async Task<T> AwaitRenewalAsync<T>(Task<T> renewal, GrpcCall call)
    {
        for (var waited = BriefWait; !renewal.IsCompleted; waited += BriefWait)
        {
            Task wait = renewal.WaitAsync(BriefWait, call.CancellationToken);
            await wait.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            call.CancellationToken.ThrowIfCancellationRequested();
            var verdict = node.Serving.Verdict(RequestClass.Read);
            var isStuck = verdict.Reason is Outage.Isolated or Outage.NoLeader or Outage.Removed
                || waited >= node.Settings.Raft.HealthPeriod;
            if (!renewal.IsCompleted && isStuck && RefusalOf(verdict, call) is { } refusal)
            {
                call.Cancel(refusal);
                throw refusal.ToException();
            }
        }

        return await renewal;
    }

    private static bool IsGoClient(GrpcCall call) => call.RequestHeaders.ContainsKey("client-api-version")
        && call.RequestHeaders["user-agent"].ToString().Contains("grpc-go/", StringComparison.Ordinal);

    // A plain watch stays, as in etcd: when it resumes, it can meet a compaction or get an event from before its start.
    private static bool MovesWatches(GrpcCall call)
        => IsGoClient(call) && LeaderRequirement.IsRequested(call.RequestHeaders);

    // A Go client that finds no other member comes back, and its attempts should last for most of its deadline.
    private static TimeSpan WaitOf(GrpcCall call) => !IsGoClient(call) ? BriefWait
        : call.Remaining / WaitsPerDeadline is { } share && share < GoWaitMax ? share
        : GoWaitMax;

    private bool FailsOver(GrpcCall call)
        => !node.Serving.IsAlone && (IsGoClient(call) || call.RequestHeaders.ContainsKey(CallOutcomes.FailsOver.Key));

    private bool HasNewerToken(GrpcCall call)
        => node.Auth.IsEnabled && CallCredentials.IdentityOf(call).Token is { } token && node.IsBehind(token);

    private GrpcStatus? RefusalOf(ServingVerdict verdict, GrpcCall call) => verdict.Serves ? null
        : FailsOver(call) ? IsGoClient(call) ? CallOutcomes.TryElsewhere : EtcdErrors.NoLeader
        : verdict.Refuses ? EtcdErrors.Of(verdict.Error)
        : null;

    private async ValueTask AdmitAsync(Route route, GrpcHandler handler, GrpcCall call)
    {
        var failsOver = FailsOver(call);
        var request = RequestClasses.Of(route, call);
        if (request == RequestClass.Local && failsOver && (BetterElsewhere.Contains(route) || HasNewerToken(call)))
        {
            request = RequestClass.Read;
        }

        var verdict = failsOver
            ? await node.Serving.SettleAsync(request, WaitOf(call), call.CancellationToken)
            : node.Serving.Verdict(request);
        if (RefusalOf(verdict, call) is { } refusal)
        {
            throw refusal.ToException();
        }

        await node.WaitUntilServingAsync(call.CancellationToken);
        await handler(call);
    }

    /// <summary>The Go client resumes its watches at its next endpoint.</summary>
    private async ValueTask WatchAsync(GrpcHandler handler, GrpcCall call)
    {
        using var ended = new CancellationTokenSource();
        call.MakeCancellable();
        var ending = EndInOutageAsync(call, ended.Token);
        try
        {
            await handler(call);
        }
        finally
        {
            // The call's object is reused, so nothing may cancel it later.
            await ended.CancelAsync();
            await ending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task EndInOutageAsync(GrpcCall call, CancellationToken ended)
    {
        await node.Serving.WaitAsync(_ => node.Serving.Verdict(RequestClass.Read).Refuses, ended);
        call.Cancel(CallOutcomes.TryElsewhere);
    }
}
