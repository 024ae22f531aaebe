using ActorEtcd.Client;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Raft.Health;
using ActorEtcd.Raft.Serving;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>
/// Applies the <see cref="ServingVerdict"/> to RPCs. Only etcd's Go client and ours are refused. Others may take a
/// quick error for the whole cluster's, so they get etcd's signals: a wait, or with a full disk a lost connection.
/// A client that belongs elsewhere is also asked to dial again, because its address may be that of a load balancer.
/// Invariant: a unary call is sent elsewhere only before its handler runs, so repeating it is safe. The exception is
/// a wait for a lock, whose repetition keeps its place in the queue.
/// </summary>
internal sealed class ServingGuard(EtcdNode node, IGrpcGuard next) : IGrpcGuard
{
    /// <summary>Half of the attempts after which the Go client gives up.</summary>
    private const int WaitsPerDeadline = 50;

    private static readonly TimeSpan BriefWait = TimeSpan.FromMilliseconds(70);
    private static readonly TimeSpan GoWaitMax = TimeSpan.FromMilliseconds(200);

    private int _movableWatches;
    private long _watchMovedAt;

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>
    /// The Go client's round robin can reopen a moved watch here, so for a while that is sent on again. A client that
    /// still returns afterwards has no other member, and learns that there is no leader.
    /// </summary>
    private bool AreWatchesMoving => Volatile.Read(ref _movableWatches) > 0
        || (Volatile.Read(ref _watchMovedAt) is not 0 and var movedAt
            && Time.GetElapsedTime(movedAt) < node.Settings.Raft.HealthPeriod);

    public GrpcHandler Wrap(RpcRoute route, GrpcHandler handler)
    {
        var guarded = next.Wrap(route, handler);
        var serve = route == Rpcs.Watch
            ? call => IsOwnClient(call) ? guarded(call) : RunUntilAsync(guarded, call, EndWatchAsync)
            : route == Rpcs.Lock || route == Rpcs.Campaign ? call => RunUntilAsync(guarded, call, FollowLeaseAsync)
            : guarded;
        return route.RespondsEarly
            ? serve
            : call => node.Serving.Verdict().Serves ? serve(call) : AdmitAsync(route, serve, call);
    }

    /// <summary>Whether a call that requires a leader is left to this guard. Go would give up at "no leader".</summary>
    public bool Redirects(GrpcCall call) => IsGoClient(call) && node.Serving.Verdict(RequestClass.Read) switch
    {
        { Action: ServingAction.Wait } or { Reason: Outage.Backlog or Outage.Lagging } => true,
        { Refuses: true } => IsWatch(call) && AreWatchesMoving,

        // During an election. If that fails, the outage moves the watch.
        _ => IsWatch(call),
    };

    /// <summary>Call it before a refusal is sent, so that the client's next attempt takes a new connection.</summary>
    public void AskToRedial(GrpcCall call, GrpcStatus? refusal)
    {
        // Our clients close the connection themselves, which moves their streams. They would keep one that drains.
        var closesItself = IsOwnClient(call) && !call.RequestHeaders.ContainsKey(CallOutcomes.StaysConnected.Key)
            && refusal is { } status && CallOutcomes.IsRefusedForNow(status.Message);

        // Each new connection restarts the Go client's round robin, which may choose this member again. If the
        // connection stays, the client goes on to its next endpoint, or shows with a second call that it has none.
        var mayTryNextEndpoint = IsGoClient(call) && call.IsFirstAttempt;
        if (!closesItself && !mayTryNextEndpoint && node.Serving.IsWorthLeaving)
        {
            call.Account?.Link.AskToRedial();
        }
    }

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
            if (!renewal.IsCompleted && isStuck && Refuse(verdict, call, isUnprocessed: false) is { } refusal)
            {
                call.Cancel(refusal);
                throw refusal.ToException();
            }
        }

        return await renewal;
    }

    private static bool IsGoClient(GrpcCall call) => call.RequestHeaders.ContainsKey("client-api-version")
        && call.RequestHeaders["user-agent"].ToString().Contains("grpc-go/", StringComparison.Ordinal);

    private static bool IsOwnClient(GrpcCall call) => call.RequestHeaders["user-agent"] == CallOutcomes.OwnAgent
        || call.RequestHeaders.ContainsKey(CallOutcomes.FailsOver.Key);

    private static bool IsKnownClient(GrpcCall call) => IsGoClient(call) || IsOwnClient(call);

    private static bool IsWatch(GrpcCall call) => call.Method.Path == Rpcs.Watch.Path;

    // A plain watch stays, as in etcd: when it resumes, it can meet a compaction or get an event from before its start.
    private static bool MovesWatches(GrpcCall call)
        => IsGoClient(call) && LeaderRequirement.IsRequested(call.RequestHeaders);

    // A Go client that finds no other member comes back, and its attempts should last for most of its deadline.
    private static TimeSpan WaitOf(GrpcCall call) => !IsGoClient(call) || IsWatch(call) ? BriefWait
        : call.Remaining / WaitsPerDeadline is { } share && share < GoWaitMax ? share
        : GoWaitMax;

    // The ending runs beside the handler, and may cancel the call.
    private static async ValueTask RunUntilAsync(
        GrpcHandler handler, GrpcCall call, Func<GrpcCall, CancellationToken, Task> end)
    {
        using var ended = new CancellationTokenSource();
        call.MakeCancellable();
        var ending = end(call, ended.Token);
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

    private bool FailsOver(GrpcCall call)
        => !node.Serving.IsAlone && (IsGoClient(call) || call.RequestHeaders.ContainsKey(CallOutcomes.FailsOver.Key));

    private bool HasNewerToken(GrpcCall call)
        => node.Auth.IsEnabled && CallCredentials.IdentityOf(call).Token is { } token && node.IsBehind(token);

    private bool PrefersCurrentMember(RpcRoute route, GrpcCall call) => FailsOver(call)
        ? route.IsBetterElsewhere || HasNewerToken(call)
        : !IsKnownClient(call) && route.IsStaleWhenFull;

    /// <returns>The status that must end the call; null if it goes on.</returns>
    private GrpcStatus? Refuse(ServingVerdict verdict, GrpcCall call, bool isUnprocessed)
    {
        var refusal = verdict.Serves ? null
            : FailsOver(call) ? IsGoClient(call) ? CallOutcomes.TryElsewhere : EtcdErrors.NoLeader
            : IsKnownClient(call) ? verdict.Refuses ? EtcdErrors.Of(verdict.Error) : null
            : node.HasFullDisk() ? Dismiss(call, isUnprocessed)
            : null;
        if (refusal is not null || verdict.Refuses)
        {
            AskToRedial(call, refusal);
        }

        return refusal;
    }

    private GrpcStatus Dismiss(GrpcCall call, bool isUnprocessed)
    {
        call.DismissClient(node.HasFullDisk, isUnprocessed);
        return EtcdErrors.Stopped;
    }

    private async ValueTask AdmitAsync(RpcRoute route, GrpcHandler handler, GrpcCall call)
    {
        var failsOver = FailsOver(call);
        var request = RequestClasses.Of(route, call);
        if (request == RequestClass.Local && PrefersCurrentMember(route, call))
        {
            request = RequestClass.Read;
        }

        var verdict = failsOver
            ? await node.Serving.SettleAsync(request, WaitOf(call), call.CancellationToken)
            : node.Serving.Verdict(request);
        if (Refuse(verdict, call, isUnprocessed: true) is { } refusal)
        {
            throw refusal.ToException();
        }

        await node.WaitUntilServingAsync(call.CancellationToken);
        await handler(call);
    }

    /// <summary>Ends the stream when its client should resume it at another member.</summary>
    private Task EndWatchAsync(GrpcCall call, CancellationToken ended)
        => MovesWatches(call) ? EndInOutageAsync(call, ended)
            : IsGoClient(call) ? Task.WhenAll(EndWhenFullAsync(call, ended), FollowLeaseAsync(call, ended))
            : EndWhenFullAsync(call, ended);

    private async Task EndInOutageAsync(GrpcCall call, CancellationToken ended)
    {
        Interlocked.Increment(ref _movableWatches);
        try
        {
            if (await node.Serving.TryWaitAsync(
                _ => node.Serving.Verdict(RequestClass.Read).Refuses || node.Dismisses(RequestClass.Read), ended))
            {
                Volatile.Write(ref _watchMovedAt, Time.GetTimestamp());
                call.Cancel(CallOutcomes.TryElsewhere);
            }
        }
        finally
        {
            Interlocked.Decrement(ref _movableWatches);
        }
    }

    private Task FollowLeaseAsync(GrpcCall call, CancellationToken ended) => LeaseFollowing.EndAsync(
        node.Serving, call, IsGoClient(call) ? CallOutcomes.TryElsewhere : EtcdErrors.Of(EtcdError.Timeout), ended);

    // The watch would stay silent until there is space again, whereas etcd's exit moves it.
    private async Task EndWhenFullAsync(GrpcCall call, CancellationToken ended)
    {
        if (await node.Serving.TryWaitAsync(_ => node.Dismisses(RequestClass.Read), ended))
        {
            call.Cancel(IsGoClient(call) ? CallOutcomes.TryElsewhere : Dismiss(call, isUnprocessed: false));
        }
    }
}
