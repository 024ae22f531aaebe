using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Diagnosis;
using ActorEtcd.Host.Tools.Diagnose;
using Xunit;
using ListedMember = ActorEtcd.Host.Protos.Etcdserverpb.Member;

namespace ActorEtcd.Specs.Host.Tools.Diagnose;

/// <summary>
/// The findings for made-up responses. An endpoint is "MEMBER LIST LEADER", where the leader 0 is none, and then its
/// traits. A silent one is "MEMBER ERROR". Endpoints are separated by commas.
/// </summary>
public sealed class MemberRosterSpec
{
    [Theory]
    [InlineData("1 1 1, 2 123 2, 3 123 2", "split_brain 123")]
    [InlineData("1 1 1 anonymous, 2 123 2 anonymous, 3 123 2 anonymous", "split_brain 123")]
    [InlineData("1 1 1, 2 123 0, 3 123 0", "split_brain 123")]
    [InlineData("1 1 1, 2 123 2, 3 timeout", "split_brain 12")]
    [InlineData("1 145 4, 4 145 4, 5 145 4, 2 123 2, 3 123 2", "split_brain 12345")]
    [InlineData("1 1 1 copy, 1 123 1, 2 123 1, 3 123 1", "split_brain 1123")]
    [InlineData("1 1 1, 2 12 2 alone", "split_brain 12")]
    public void Two_quorums_are_a_split_brain(string endpoints, string expected)
        => Assert.Equal(expected, CausesOf(endpoints));

    [Theory]
    [InlineData("1 1 2 behind, 2 123 2, 3 123 2", "")]
    [InlineData("2 12 1 behind, 1 123 1, 3 123 1", "")]
    [InlineData("1 123 1, 2 123 2, 3 123 2", "")]
    [InlineData("1 123 1 isolated behind, 2 23 2, 3 23 2", "other_cluster")]
    [InlineData("1 123 1 isolated behind, 4 345 4, 5 345 4, 3 345 4", "other_cluster")]
    [InlineData("3 123 0 isolated, 1 12 1, 2 12 1", "other_cluster")]
    [InlineData("1 1 1, 1 1 1 copy", "other_cluster")]
    [InlineData("1 1 1, 1 1 1", "")]
    public void Member_that_lags_or_was_deposed_is_no_split_brain(string endpoints, string expected)
        => Assert.Equal(expected, CausesOf(endpoints));

    [Theory]
    [InlineData("1 123 0 isolated anonymous", "unknown 23, unknown")]
    [InlineData("1 123 1 isolated anonymous", "unknown 23, unknown")]
    [InlineData("1 12 0 isolated anonymous waiting", "pair 1, unknown 2, unknown")]
    [InlineData("1 123 0 isolated, 2 refused, 3 refused", "unreachable 23, no_quorum")]
    [InlineData("1 123 0 isolated anonymous, 2 refused, 3 refused", "unreachable 23, no_quorum")]
    public void Quorum_is_lost_only_if_those_that_were_not_asked_are_none(string endpoints, string expected)
        => Assert.Equal(expected, CausesOf(endpoints));

    [Theory]
    [InlineData("timeout")]
    [InlineData("refused")]
    public void Voters_that_do_not_respond_may_serve_behind_a_broken_network(string error)
    {
        var next = FindingsOf($"1 123 0 isolated, 2 {error}, 3 {error}").All[^1].Next;
        Assert.StartsWith("First run 'actor-etcd diagnose' beside m2 and m3", next, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("1 1 1 anonymous", "")]
    [InlineData("1 1 1 no-grpc", "unknown 1")]
    [InlineData("1 1 1 no-read", "unknown 1")]
    [InlineData("1 1 1 no-second-status", "unknown 1")]
    [InlineData("1 1 1 no-second-metrics", "unknown 1")]
    [InlineData("1 123 1, 2 123 1, 3 expired", "certificate_expired 3")]
    public void Member_that_responds_in_part_is_not_healthy(string endpoints, string expected)
        => Assert.Equal(expected, CausesOf(endpoints));

    [Fact]
    public void Learner_as_the_only_endpoint_leaves_the_others_unasked()
    {
        var findings = FindingsOf("3 123 1 learner").All;
        Assert.Equal(["Each of 1 and 2 was not asked."], findings.Select(static one => one.Summary));
        Assert.Contains("a learner does not list", findings[0].Evidence, StringComparison.Ordinal);
    }

    [Fact]
    public void First_endpoint_that_is_silent_still_chooses_the_cluster()
    {
        var cluster = FindingsOf("1 refused, 7 7 7 stray, 2 123 2, 3 123 2").Cluster;
        Assert.Equal("127.0.0.1:7", Assert.Single(cluster.Strangers).Endpoint);
    }

    [Theory]
    [InlineData("1 1 1 stray, 2 123 2 misses-1, 3 123 2 misses-1")]
    [InlineData("2 123 2 misses-1, 1 1 1 stray")]
    public void Rebuilt_host_is_blamed_in_any_order(string endpoints)
        => Assert.StartsWith("other_cluster 1", CausesOf(endpoints), StringComparison.Ordinal);

    [Fact]
    public void Members_that_were_restored_from_different_snapshots_are_not_serving()
    {
        var findings = FindingsOf("1 123 0 isolated unlisted, 2 123 0 isolated unlisted stray");
        Assert.Equal(
            "2 has another cluster id than its peers, so they refuse each other.", findings.All[0].Summary);
        Assert.Equal(Verdict.NotServing, findings.Verdict);
    }

    [Fact]
    public void Member_that_stops_between_the_samples_is_not_said_to_run() => Assert.Equal(
        "unreachable 1", CausesOf("1 123 2 no-second-status, 2 123 2 misses-1, 3 123 2 misses-1"));

    [Theory]
    [InlineData("1 0 1", "proxy")]
    [InlineData("1 123 1 balanced", "proxy")]
    [InlineData("9 123 1 balanced, 1 123 1, 2 123 1, 3 123 1", "")]
    [InlineData("1 rejected", "handshake")]
    [InlineData("1 refused", "no_response 0")]
    public void Proxy_or_rejected_caller_is_no_cluster_that_is_down(string endpoints, string expected)
        => Assert.Equal(expected, CausesOf(endpoints));

    private static string CausesOf(string endpoints) => string.Join(", ", FindingsOf(endpoints).All.Select(
        static one => $"{Wording.Label(one.Cause)} {string.Concat(one.Members.Select(static of => of.Id))}".TrimEnd()));

    private static Findings FindingsOf(string endpoints)
    {
        var roster = new MemberRoster([.. endpoints.Split(", ").Select(static one => ReportOf(one.Split(' ')))], []);
        return new(roster.ToReport(DateTimeOffset.UnixEpoch, warn: static _ => { }));
    }

    private static EndpointReport ReportOf(string[] words)
    {
        var report = new EndpointReport(ClientEndpoint.Parse($"127.0.0.1:{words[0]}"));
        if (words is [_, var error])
        {
            report.StatusError = error switch
            {
                "expired" => "x509: certificate has expired or is not yet valid",
                "rejected" => "remote error: tls: certificate required",
                _ => error,
            };
            return report;
        }

        var (id, leader) = (MetricSet.IdOf(words[0]), MetricSet.IdOf(words[2]));
        ulong[] listed = [.. words[1].Select(static digit => (ulong)(digit - '0'))];
        report.Metrics = report.Earlier = MetricsOf(id, leader, listed, words);
        report.Read = words.Contains("no-read") ? null : new(TimeSpan.Zero);
        report.MetricsError = words.Contains("no-second-metrics") ? "reset" : null;
        report.StatusError = words.Contains("anonymous") ? EtcdErrors.UserEmpty.Message
            : words.Contains("no-grpc") || words.Contains("no-second-status") ? "reset"
            : null;
        if (words.Contains("anonymous") || words.Contains("no-grpc"))
        {
            return report;
        }

        var header = new ResponseHeader { ClusterId = words.Contains("stray") ? 2u : 1u, MemberId = id };
        header.MemberId += words.Contains("balanced") ? 1u : 0;
        report.Status = new() { Header = header, Leader = leader };
        report.ListError = words.Contains("learner") ? EtcdErrors.NotSupportedForLearner.Message
            : words.Contains("unlisted") ? EtcdErrors.NoLeader.Message
            : null;
        report.List = report.ListError is null ? new() { Header = header } : null;
        report.List?.Members.Add(listed.Select(
            static one => new ListedMember { ID = one, Name = $"m{one}", ClientURLs = { $"http://127.0.0.1:{one}" } }));
        return report;
    }

    private static MetricSet MetricsOf(ulong id, ulong leader, ulong[] listed, string[] traits)
    {
        int IsDown(ulong peer) => traits.Contains("isolated") || traits.Contains($"misses-{peer}") ? 1 : 0;

        string[] lines =
        [
            "actor_etcd_version{version=\"0.7.0\"} 1",
            $"process_start_time_seconds {(traits.Contains("copy") ? 2 : 1)}",
            $"etcd_server_id{{server_id=\"{id}\"}} 1",
            $"etcd_server_proposals_applied_total {(traits.Contains("behind") ? 1 : 2)}",
            $"etcd_server_has_leader {(leader != 0 ? 1 : 0)}",
            $"etcd_server_is_leader {(leader == id ? 1 : 0)}",
            $"actor_etcd_pair_reason{{reason=\"held_here\"}} {(traits.Contains("alone") ? 1 : 0)}",
            $"actor_etcd_pair_reason{{reason=\"awaits_holder\"}} {(traits.Contains("waiting") ? 1 : 0)}",
            .. listed.Select(static one => $"etcd_network_known_peers{{Remote=\"{one}\"}} 1"),
            .. listed.Where(one => one != id)
                .Select(one => $"actor_etcd_peer_link_down{{peer=\"{one}\"}} {IsDown(one)}"),
        ];
        return new(string.Join('\n', lines), TimeSpan.Zero);
    }
}
