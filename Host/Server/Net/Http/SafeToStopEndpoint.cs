using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Member.Runtime;
using ActorEtcd.Host.Server.Observability.Metrics;
using ActorEtcd.Raft.Arbiter;
using Microsoft.AspNetCore.Http;

namespace ActorEtcd.Host.Server.Net.Http;

/// <summary><c>/safe-to-stop</c>: the cluster's failure tolerance, and whether a member can stop. The default is this member.</summary>
internal sealed class SafeToStopEndpoint
{
    private readonly ClusterSurvey _survey;
    private readonly MemberId _self;
    private readonly Counter _safe;
    private readonly Counter _unsafe;
    private readonly Counter _invalid;

    public SafeToStopEndpoint(ClusterSurvey survey, MemberId self, MetricRegistry registry)
    {
        _survey = survey;
        _self = self;
        MetricFamily<Counter> checks = registry.Counters(
            "actor_etcd_safe_to_stop_checks_total", "Requests on /safe-to-stop, by result: safe, unsafe or invalid.", "result");
        (_safe, _unsafe, _invalid) = (checks.With("safe"), checks.With("unsafe"), checks.With("invalid"));
    }

    public HttpRouter Map(HttpRouter router) => router.MapGet(HttpRoutes.SafeToStop, ServeAsync);

    /// <summary>The report about this member, for its own dashboard.</summary>
    public async Task<SafeToStopReport> ReportAsync(CancellationToken cancellation)
    {
        ClusterReadiness cluster = await _survey.RunAsync().Observed().WaitAsync(cancellation);
        return ReportOf(cluster, cluster.Judge(_self.ToString()));
    }

    private async ValueTask ServeAsync(HttpCall call)
    {
        // A misspelt parameter must not yield the answer for this member instead.
        if (call.Query.Keys.Any(static name => name != SafeToStopReport.MemberParameter))
        {
            var invalid = new StopVerdict(StopOutcome.NoSuchMember, Member: null, $"unknown query parameter; use ?{SafeToStopReport.MemberParameter}=ID");
            await RespondAsync(call, ClusterReadiness.Unknown(invalid.Reason), invalid);
            return;
        }

        string member = call.Query.TryGetValue(SafeToStopReport.MemberParameter, out var given) ? given.ToString() : _self.ToString();
        ClusterReadiness cluster = await _survey.RunAsync().Observed().WaitAsync(call.Aborted);
        await RespondAsync(call, cluster, cluster.Judge(member));
    }

    private ValueTask RespondAsync(HttpCall call, ClusterReadiness cluster, StopVerdict verdict)
    {
        (int status, Counter checks) = verdict.Outcome switch
        {
            StopOutcome.Safe => (StatusCodes.Status200OK, _safe),
            StopOutcome.NoSuchMember => (StatusCodes.Status400BadRequest, _invalid),
            _ => (StatusCodes.Status503ServiceUnavailable, _unsafe),
        };
        checks.Increment();
        call.ResponseHeaders.CacheControl = "no-store";
        return call.RespondAsync(status, "application/json", ReportOf(cluster, verdict).ToJson() + "\n");
    }

    private static SafeToStopReport ReportOf(ClusterReadiness cluster, StopVerdict verdict)
        => new(
            verdict.Outcome == StopOutcome.Safe,
            verdict.Member?.Id.ToString() ?? string.Empty,
            verdict.Reason,
            cluster.FailureTolerance,
            cluster.Voters,
            cluster.ReadyVoters,
            [
                .. cluster.Members.Select(entry => new SafeToStopReport.Entry(
                    entry.Member.Id.ToString(),
                    entry.Member.Name,
                    entry.Member.IsLearner,
                    entry.Problem.Length == 0,
                    entry.Problem,
                    cluster.Warnings.GetValueOrDefault(entry.Member.Id, string.Empty))),
            ])
        {
            Pair = cluster.Pair is (not Protection.Off and var state, var reason) ? new(state.Label(), reason) : null,
        };
}
