using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Diagnosis;
using ActorEtcd.Host.Server.Net.Http;

namespace ActorEtcd.Host.Server.Dashboard;

/// <summary>
/// Serves the member list, each member's status, and the findings. None of these calls goes through Raft.
/// </summary>
internal sealed class ClusterOverview(MemberConnections links, ClusterCalls calls, LeaderTracker leader, MetricSampler sampler)
{
    private static readonly TimeSpan ListTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(1);

    public async ValueTask ServeAsync(HttpCall http)
    {
        var caller = DashboardCaller.Of(http);
        var list = await calls.CallAsync<MemberListResponse>(
            links.Any, "cluster/member/list", new MemberListRequest(), caller, ListTimeout, http.Aborted);
        await links.IdentifyAsync(calls, caller, http.Aborted);
        await links.UpdateMembersAsync(list.Members);
        sampler.UpdateMembers(list.Members);
        var responses = await Task.WhenAll(list.Members.Select(member => CallAsync(member, caller, http.Aborted)));
        leader.Observe(responses.Select(static response => response.Status).OfType<StatusResponse>());
        var reports = await sampler.WithMetricsAsync(
            [.. responses.Select(static one => (ReportOf(one), one.Status is not null || one.NeedsSignIn))],
            http.Aborted);
        await JsonReply.RespondAsync(http, json => Write(json, list, responses, reports));
    }

    private void Write(Utf8JsonWriter json, MemberListResponse list, StatusResult[] responses, MemberReport[] reports)
    {
        json.WriteMessage("header", list.Header);
        json.WriteString("now", DateTimeOffset.UtcNow);
        json.WriteString("actor_etcd_version", typeof(ClusterOverview).Assembly.GetName().Version?.ToString(3));
        if (links.Local is { } local)
        {
            json.WriteString("served_by", local.Id.ToString(CultureInfo.InvariantCulture));
            json.WriteNumber("quota_bytes", local.QuotaBytes);
        }

        if (leader.Current is { } current)
        {
            json.WriteStartObject("leader");
            json.WriteString("ID", current.Member.ToString(CultureInfo.InvariantCulture));
            json.WriteString("since", current.Since);
            json.WriteBoolean("exact", current.IsExact);
            json.WriteEndObject();
        }

        WriteFindings(json, new ClusterReport(
            [.. reports.OrderBy(static one => one.Name, StringComparer.Ordinal)], DateTimeOffset.UtcNow));
        json.WriteStartArray("members");
        foreach (var (response, report) in responses.Zip(reports))
        {
            json.WriteStartObject();
            json.WriteMessage("member", response.Member);
            json.WriteNumber("latency_ms", Math.Round(response.Latency.TotalMilliseconds, 2));
            json.WriteString("release", report.Metrics?.Release);
            if (response.Status is { } status)
            {
                json.WriteMessage("status", status);
            }
            else if (response.NeedsSignIn)
            {
                json.WriteBoolean("needs_sign_in", true);
            }
            else
            {
                json.WriteString("error", response.Error);
            }

            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static void WriteFindings(Utf8JsonWriter json, ClusterReport cluster)
    {
        new Findings(cluster).WriteTo(json);
        json.WriteString("pair", PairFindings.StateOf(cluster));
        if (CopyFindings.BackupAgeOf(cluster) is { } age)
        {
            json.WriteNumber("backup_age", age);
        }

        if (CopyFindings.StandbyLagOf(cluster) is { } lag)
        {
            json.WriteNumber("standby_lag", lag);
        }
    }

    private static MemberReport ReportOf(StatusResult response)
        => MemberReport.Of(response.Member) with { Status = response.Status, Error = response.Error };

    private async Task<StatusResult> CallAsync(ActorEtcd.Host.Protos.Etcdserverpb.Member member, DashboardCaller caller, CancellationToken cancellation)
    {
        if (links.Of(member.ID) is not { } methods)
        {
            return new StatusResult(member, Status: null, TimeSpan.Zero, member.Name.Length == 0 ? "not started yet" : "it advertises no client URL");
        }

        var start = Stopwatch.GetTimestamp();
        try
        {
            var status = await calls.CallAsync<StatusResponse>(methods, "maintenance/status", new StatusRequest(), caller, StatusTimeout, cancellation);
            return new StatusResult(member, status, Stopwatch.GetElapsedTime(start), string.Empty);
        }
        catch (GrpcStatusException refusal) when (refusal.Status.Code == StatusCode.Unauthenticated)
        {
            // A member forgets simple tokens when it restarts. A sign-in needs a quorum, so the page must work without.
            return new StatusResult(member, Status: null, Stopwatch.GetElapsedTime(start), "") { NeedsSignIn = true };
        }
        catch (GrpcStatusException failure)
        {
            var error = failure.Status.Code == StatusCode.DeadlineExceeded
                ? "it gave no status within 1 s"
                : failure.Status.Message;
            return new StatusResult(member, Status: null, Stopwatch.GetElapsedTime(start), error);
        }
    }

    private sealed record StatusResult(
        ActorEtcd.Host.Protos.Etcdserverpb.Member Member, StatusResponse? Status, TimeSpan Latency, string Error)
    {
        /// <summary>Whether the member responded, but does not know the viewer's token.</summary>
        public bool NeedsSignIn { get; init; }
    }
}
