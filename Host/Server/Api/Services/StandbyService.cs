using ActorEtcd.Client;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Member.Standby;
using ActorEtcd.Host.Member.Standby.Promotion;
using ActorEtcd.Host.Protos.Actoretcdpb;
using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Observability.Audit;
using ActorEtcd.Messages;
using Akka.Event;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>The RPCs behind <c>etcdctl standby</c>. Any member serves them; with auth enabled, only to root.</summary>
internal sealed class StandbyService(EtcdNode node, ResponseHeaders headers, MemberStandby standby)
{
    private const long TimeoutMillisecondsMax = int.MaxValue;
    private const long BumpRevisionMax = 1L << 56;

    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan DetachTimeout = TimeSpan.FromSeconds(10);

    public void Register(GrpcMethodTable table) => table
        .Unary<StandbyStatusRequest, StandbyStatusResponse>(Rpcs.StandbyStatus, StandbyStatusRequest.Parser, StatusAsync)
        .BidiStream(Rpcs.StandbyPromote, PromoteRequest.Parser, PromoteAsync)
        .Unary<AbortPromotionRequest, AbortPromotionResponse>(Rpcs.StandbyAbort, AbortPromotionRequest.Parser, AbortAsync)
        .Unary<DetachRequest, DetachResponse>(Rpcs.StandbyDetach, DetachRequest.Parser, DetachAsync);

    private static TimeSpan TimeoutOf(long milliseconds) => milliseconds is > 0 and <= TimeoutMillisecondsMax
        ? TimeSpan.FromMilliseconds(milliseconds)
        : throw new GrpcStatusException(StatusCode.InvalidArgument, "a timeout must be between 1 ms and 24 days");

    private static string PhaseOf(PromotionState state) => state.IsDetached ? "detached" : state.Phase.ToString().ToLowerInvariant();

    private static GrpcStatusException Refusal(string message) => new(StatusCode.FailedPrecondition, message);

    private GrpcStatusException NotFollowing() => Refusal(node.Standby is not { IsActive: true }
        ? "this cluster is not a standby; give the endpoints of the cluster that was started empty with --standby-of"
        : $"member {node.Members.Find(node.Settings.Raft.Id)?.Name} was started without --standby-of; restart it with that flag, "
            + "because the cluster does not follow while it leads");

    private StandbyFollower RequireFollower() => standby.Follower ?? throw NotFollowing();

    private SourceCluster SourceOf(TimeSpan timeout) => new(standby.Client!, standby.Settings!.ClientOptions(), node.Standby?.SourceClusterId ?? 0, node.Members, timeout);

    private StandbyCluster ClusterOf(StandbyFollower follower, TimeSpan timeout) => new(new StandbyNode(node), follower, timeout, TimeProvider.System);

    private async ValueTask<StandbyStatusResponse> StatusAsync(StandbyStatusRequest request, GrpcCall call)
    {
        if (node.Standby is null && !node.IsActiveStandby)
        {
            throw NotFollowing();
        }

        // A member that lags could report a phase that has ended.
        var response = new StandbyStatusResponse();
        if (node.Status.Leader.IsNone)
        {
            response.Problems.Add("this member has no leader, so the standby may not be following; check its other members");
        }
        else if (!node.Status.IsLearner)
        {
            await call.WithinDeadline(node.LinearizeAsync());
        }

        var state = StandbyCluster.StateOf(node.Standby);
        (response.Header, response.Phase) = (headers.Message(), PhaseOf(state));
        if (state.Phase == StandbyPhase.Promoted)
        {
            return response;
        }

        if (standby.Follower is not { } follower)
        {
            response.Problems.Add(NotFollowing().Status.Message);
            return response;
        }

        var status = standby.Status;
        response.Source.AddRange(standby.Settings!.Endpoints.Select(static endpoint => endpoint.Text));
        (response.SourceRevision, response.LagRevisions, response.LagMilliseconds) = (status.SourceRevision, status.LagRevisions, (long)status.Lag.TotalMilliseconds);
        if (status.LastComparison is { } comparison)
        {
            (response.HashOutcome, response.HashRevision) = (comparison.Outcome.ToString().ToLowerInvariant(), comparison.Revision);
        }

        if (node.Status.Leader != node.Settings.Raft.Id && node.Members.Find(node.Status.Leader) is { } leader)
        {
            response.LeaderUrls.AddRange(leader.ClientUrls);
        }

        await using var source = SourceOf(StatusTimeout);
        response.Problems.AddRange(await StandbyProblems.ListAsync(status, ClusterOf(follower, StatusTimeout), source, call.CancellationToken));
        if (response.Problems.Count == 0)
        {
            // The first copy may have finished meanwhile, and a healthy status must not say "loading".
            (response.Header, response.Phase) = (headers.Message(), PhaseOf(StandbyCluster.StateOf(node.Standby)));
        }

        return response;
    }

    private async ValueTask PromoteAsync(GrpcRequestStream<PromoteRequest> requests, GrpcCall call)
    {
        if (!await requests.MoveNextAsync())
        {
            return;
        }

        call.Audit?.Details.AddRange((AuditRecord.DryRun, requests.Current.DryRun), ("force", requests.Current.Force));

        // The guard has checked the stream when it was opened, which may be long ago.
        await call.WithinDeadline(node.LinearizeAsync(isReserved: true));
        var grant = await node.GrantAdminAsync(CallCredentials.Of(call));

        var options = requests.Current;
        var timeout = TimeoutOf(options.StepTimeoutMilliseconds);
        if (options.BumpRevision is < 0 or > BumpRevisionMax)
        {
            throw new GrpcStatusException(StatusCode.InvalidArgument, $"--bump-revision must be between 0 and {BumpRevisionMax}");
        }

        var client = new Operator(requests, call, standby.Log, RequireRootAsync);
        if (node.Standby is { Phase: StandbyPhase.Promoted, IsDetached: false })
        {
            await client.ReportAsync(PromoteEvent.Types.Kind.Done, Promoter.AlreadyPromoted);
            return;
        }

        var follower = RequireFollower();
        await using var source = SourceOf(timeout);
        try
        {
            await new Promoter(ClusterOf(follower, timeout), source, client, options, TimeProvider.System).RunAsync(call.CancellationToken);
        }
        catch (PromotionException failure)
        {
            standby.Log(LogLevel.WarningLevel, $"promotion failed: {failure.Message.ReplaceLineEndings(" ")}");
            var refusal = Refusal(failure.Message);
            await client.StopReadingAsync(refusal.Status);
            throw refusal;
        }

        // An operator can take hours to acknowledge a step.
        async Task RequireRootAsync()
        {
            await ClusterOf(RequireFollower(), timeout).ReadAsync(call.CancellationToken);
            if (grant.Check() != EtcdError.None)
            {
                throw new PromotionException("permission denied: whoever started this promotion is no longer root; run the command again as root");
            }
        }
    }

    private async ValueTask<AbortPromotionResponse> AbortAsync(AbortPromotionRequest request, GrpcCall call)
    {
        var timeout = TimeoutOf(request.StepTimeoutMilliseconds);
        var follower = RequireFollower();
        await using var source = SourceOf(timeout);
        try
        {
            string outcome = await new PromotionAbort(ClusterOf(follower, timeout), source).RunAsync(only: null, call.CancellationToken);
            standby.Log(LogLevel.InfoLevel, $"promotion: {outcome}");
            return new AbortPromotionResponse { Text = outcome };
        }
        catch (PromotionException failure)
        {
            throw Refusal(failure.Message);
        }
    }

    private async ValueTask<DetachResponse> DetachAsync(DetachRequest request, GrpcCall call)
    {
        try
        {
            string outcome = await Detachment.RunAsync(ClusterOf(RequireFollower(), DetachTimeout), call.CancellationToken);
            standby.Log(LogLevel.InfoLevel, $"standby: {outcome.ReplaceLineEndings(" ")}");
            return new DetachResponse { Header = headers.Message(), Text = outcome };
        }
        catch (PromotionException failure)
        {
            throw Refusal(failure.Message);
        }
    }

    private sealed class Operator(GrpcRequestStream<PromoteRequest> requests, GrpcCall call, Action<LogLevel, string> log, Func<Task> requireRoot)
        : IPromotionOperator
    {
        private Task _reading = Task.CompletedTask;

        public async Task ReportAsync(PromoteEvent.Types.Kind kind, string text)
        {
            log(LogLevel.InfoLevel, $"promotion: {text.ReplaceLineEndings(" ")}");
            try
            {
                await call.RespondAndFlushAsync(new PromoteEvent { Kind = kind, Text = text });
            }
            catch (IOException)
            {
                // The client has gone, which cancels the call's token.
            }
        }

        public Task AwaitAcknowledgementAsync() => _reading = ReadAsync();

        /// <summary>A read must not outlive the handler.</summary>
        public async Task StopReadingAsync(GrpcStatus status)
        {
            if (!_reading.IsCompleted)
            {
                call.Cancel(status);
                await _reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        private async Task ReadAsync()
        {
            if (!await requests.MoveNextAsync())
            {
                throw new OperationCanceledException();
            }

            await requireRoot();
        }
    }
}
