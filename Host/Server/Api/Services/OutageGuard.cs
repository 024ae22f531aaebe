using System.Buffers;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Messages;
using ActorEtcd.Raft;
using ActorEtcd.Store;
using ActorEtcd.Wire;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>
/// During an <see cref="Outage"/>, refuses the calls that need a quorum and sends etcd's Go client to its other endpoints. Connections stay
/// open: that client would reconnect at once after a GOAWAY, and refusing it would also end serializable reads and snapshots.
/// Invariant: a unary call is refused before its handler runs, so repeating it is safe.
/// </summary>
/// <param name="streamTime">For how long a stream that was opened during the outage stays. Its client may have no other member.</param>
internal sealed class OutageGuard(ServingTracker member, TimeSpan streamTime, IGrpcGuard next) : IGrpcGuard
{
    /// <summary>After this text the Go client repeats even a write, at its next endpoint (etcd: <c>isSafeRetryMutableRPC</c>).</summary>
    public static readonly GrpcStatus TryElsewhere = new(StatusCode.Unavailable, "there is no connection available");

    private static readonly Route[] NeedQuorum =
        [Rpcs.Put, Rpcs.DeleteRange, Rpcs.LeaseTimeToLive, Rpcs.Authenticate, Rpcs.AuthStatus, Rpcs.Unlock, Rpcs.Resign, Rpcs.Leader];

    public GrpcHandler Wrap(Route route, GrpcHandler handler)
    {
        var guarded = next.Wrap(route, handler);
        return route == Rpcs.Watch || route == Rpcs.LeaseKeepAlive
            ? call => IsGoClient(call) && MayEnd(route, call) ? ServeUntilOutageAsync(guarded, call) : guarded(call)
            : call => member.Outage != Outage.None && NeedsQuorum(route, call)
                ? throw (IsGoClient(call) ? TryElsewhere : EtcdErrors.NoLeader).ToException()
                : guarded(call);
    }

    private static bool IsGoClient(GrpcCall call)
        => call.RequestHeaders.ContainsKey("client-api-version") && call.RequestHeaders["user-agent"].ToString().Contains("grpc-go/", StringComparison.Ordinal);

    /// <summary>An idle watch would resume at a revision that may be compacted by now. One that requires a leader is ended anyway.</summary>
    private static bool MayEnd(Route route, GrpcCall call) => route != Rpcs.Watch || LeaderRequirement.IsRequested(call.RequestHeaders);

    private static bool NeedsQuorum(Route route, GrpcCall call)
    {
        try
        {
            return route == Rpcs.Range || route == Rpcs.RangeStream ? TxnReads.NeedsQuorum(KvCodec.ReadRange(call.Request.ToArray()))
                : route == Rpcs.Txn ? TxnReads.NeedsQuorum(KvService.DecodeTxn(call))
                : route == Rpcs.MemberList ? GrpcCall.Parse(Protos.Etcdserverpb.MemberListRequest.Parser, call.Request).Linearizable
                : route.NeedsCurrentUsers || NeedQuorum.Contains(route);
        }
        catch (MalformedMessageException)
        {
            // The handler reports it.
            return false;
        }
    }

    /// <summary>The Go client resumes these streams at its next endpoint.</summary>
    private async ValueTask ServeUntilOutageAsync(GrpcHandler handler, GrpcCall call)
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
        await Task.Delay(member.Outage == Outage.None ? TimeSpan.Zero : streamTime, ended);
        await member.WaitAsync(_ => member.Outage != Outage.None, ended);
        call.Cancel(TryElsewhere);
    }
}
