using ActorEtcd.Host.Member.Runtime;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Members;
using ActorEtcd.Raft.Arbiter;
using ActorEtcd.Specs.Host.Server.Api.Grpc;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Runtime;

/// <summary>Which member is safe to stop. A cluster is written with one letter per member: R a ready voter, D one that is down, L a learner.</summary>
public sealed class ClusterReadinessSpec
{
    private const ulong ClusterId = 0xc1;

    [Theory]
    [InlineData("R", 0, false)]
    [InlineData("RR", 0, false)]
    [InlineData("RRL", 0, false)]
    [InlineData("LR", 0, true)]
    [InlineData("RRR", 1, true)]
    [InlineData("RRD", 0, false)]
    [InlineData("RRDL", 0, false)]
    [InlineData("DRR", 0, true)]
    [InlineData("DDR", 0, false)]
    [InlineData("RRRR", 1, true)]
    [InlineData("RRRD", 0, false)]
    [InlineData("RRRRR", 2, true)]
    [InlineData("RRRRD", 1, true)]
    [InlineData("RRRDD", 0, false)]
    public void First_member_is_safe_to_stop_only_if_the_other_ready_voters_form_a_quorum(string cluster, int tolerance, bool isSafe)
    {
        var readiness = ClusterReadiness.Of(TableOf(cluster), ReportsOf(cluster));

        Assert.Equal((tolerance, isSafe ? StopOutcome.Safe : StopOutcome.Unsafe), (readiness.FailureTolerance, readiness.Judge("m1").Outcome));
    }

    /// <summary>O has read an open record, B has not, H is the holder, and F a holder whose arbiter fails.</summary>
    [Theory]
    [InlineData("OO", "", "protected", 1, true)]
    [InlineData("OOL", "", "protected", 1, true)]
    [InlineData("OO", "is stopping", "protected", 0, false)]
    [InlineData("OB", "", "unprotected", 0, false)]
    [InlineData("BO", "", "unprotected", 0, false)]
    [InlineData("OR", "", "unprotected", 0, false)]
    [InlineData("OD", "", "unprotected", 0, false)]
    [InlineData("DH", "", "alone", 0, true)]
    [InlineData("BH", "", "alone", 0, true)]
    [InlineData("BH", "is stopping", "alone", 0, false)]
    [InlineData("BF", "", "alone", 0, false)]
    [InlineData("HB", "", "alone", 0, false)]
    [InlineData("HO", "", "alone", 0, false)]
    public void First_member_of_a_pair_is_safe_to_stop_only_if_the_second_would_continue(
        string pair, string problemOfSecond, string state, int tolerance, bool isSafe)
    {
        var reports = ReportsOf(pair).Zip(pair, (report, kind) => report with
        {
            Problem = report is { Id: 2, IsReady: true } ? problemOfSecond : report.Problem,
            Pair = kind is 'R' or 'D' or 'L' ? null : new(kind is 'H' or 'F', kind is 'O' or 'H', "its reason"),
        });

        var readiness = ClusterReadiness.Of(TableOf(pair), reports);

        Assert.Equal((state, tolerance), (readiness.Pair.State.Label(), readiness.FailureTolerance));
        Assert.Equal(isSafe, readiness.Judge("m1").Outcome == StopOutcome.Safe);
    }

    [Fact]
    public void Sick_member_of_a_protected_pair_is_safe_to_stop()
    {
        var open = new PairReadiness(IsHolder: false, CanSparePeer: true, "");
        var sick = Ready(1) with { Pair = open, Problem = "has a full disk" };

        var readiness = ClusterReadiness.Of(TableOf("RR"), [sick, Ready(2) with { Pair = open }]);

        Assert.Equal(StopOutcome.Safe, readiness.Judge("m1").Outcome);
    }

    [Fact]
    public void Learner_beside_a_holder_is_not_promoted()
    {
        MemberReadiness[] reports = [Ready(1) with { Pair = new(true, true, "") }, Ready(2), Ready(3)];

        Assert.NotNull(ClusterReadiness.Of(TableOf("RRL"), reports).ObstacleToPromoting(new MemberId(3)));
    }

    [Fact]
    public void Reasons_of_a_pair_have_the_labels_that_the_manual_lists() => Assert.All(
        Enum.GetValues<PairReason>(),
        static reason => Assert.Matches(
            $@"pair_reason.* {reason.Label()}\b", Repository.Read("docs/reference/metrics.md")));

    [Fact]
    public void Reason_with_a_member_down_names_that_member() => Assert.Equal(
        "without m1, 1 of 3 voters is ready and the quorum is 2: m3 does not respond",
        ClusterReadiness.Of(TableOf("RRD"), ReportsOf("RRD")).Judge("1").Reason);

    [Fact]
    public void Voters_that_cannot_reach_each_other_do_not_count()
    {
        var verdict = ClusterReadiness.Of(TableOf("RRR"), [new(1, "", [2, 3]), new(2, "", [1]), new(3, "", [1])]).Judge("m1");

        Assert.Equal(StopOutcome.Unsafe, verdict.Outcome);
        Assert.EndsWith("m2 is not connected to m3; m3 is not connected to m2", verdict.Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("RL", 0, null)]
    [InlineData("RRRL", 0, null)]
    [InlineData("RRRDL", 0, null)]
    [InlineData("RRDL", 0, "m3 does not respond; repair or remove the voters that stay unready")]
    [InlineData("RRDLL", 0, "m3 does not respond; repair or remove the voters that stay unready")]
    [InlineData("RRRL", 1, "m4 has a slow disk")]
    [InlineData("RRRL", 4, null)]
    [InlineData("LRRRL", 4, null)]
    public void Learner_is_promoted_unless_it_would_weaken_the_quorum(string cluster, int slowLast, string? obstacle)
    {
        var reports = ReportsOf(cluster)
            .Select((each, i) => i < cluster.Length - slowLast ? each : each with { Warning = "has a slow disk" });
        var learner = new MemberId((ulong)cluster.Length);

        Assert.Equal(obstacle, ClusterReadiness.Of(TableOf(cluster), reports).ObstacleToPromoting(learner));
    }

    [Fact]
    public void Lost_connection_to_a_voter_that_is_down_is_no_problem_of_the_others()
    {
        var reports = ReportsOf("RRRRD").Select(static report => report with { Peers = [1, 2, 3, 4] });

        Assert.Equal(StopOutcome.Safe, ClusterReadiness.Of(TableOf("RRRRD"), reports).Judge("m1").Outcome);
    }

    [Fact]
    public void Voter_added_during_the_survey_does_not_count()
        => Assert.Equal(StopOutcome.Unsafe, ClusterReadiness.Of(TableOf("RRRR"), ReportsOf("RRR")).Judge("m1").Outcome);

    [Fact]
    public void Missing_connection_to_a_voter_added_during_the_survey_is_no_problem_of_the_others()
    {
        var reports = ReportsOf("RRRR").Select(static report => report with { Peers = [1, 2, 3, 4] });

        Assert.Equal(StopOutcome.Safe, ClusterReadiness.Of(TableOf("RRRRR"), reports).Judge("m1").Outcome);
    }

    [Theory]
    [InlineData("")]
    [InlineData("0")]
    [InlineData("m9")]
    [InlineData("m1,m2")]
    public void Member_that_is_not_in_the_list_is_not_safe(string member)
        => Assert.Equal(StopOutcome.NoSuchMember, ClusterReadiness.Of(TableOf("RRR"), ReportsOf("RRR")).Judge(member).Outcome);

    [Fact]
    public async Task Survey_without_a_leader_calls_nothing_safe()
    {
        var survey = new ClusterSurvey(
            static () => TableOf("LRRR"), static () => Task.FromResult<string?>("has no leader"), static member => Task.FromResult(Ready(member.Id.Value)));

        Assert.Equal(StopOutcome.Unsafe, (await survey.RunAsync()).Judge("m1").Outcome);
    }

    [Fact]
    public async Task Requests_during_a_survey_share_the_next_one()
    {
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var confirmed = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var survey = new ClusterSurvey(
            static () => TableOf("R"),
            () =>
            {
                begun.TrySetResult();
                return confirmed.Task;
            },
            static member => Task.FromResult(Ready(member.Id.Value)));
        var first = survey.RunAsync();
        await begun.Task;

        var (second, third) = (survey.RunAsync(), survey.RunAsync());
        confirmed.SetResult(null);

        Assert.NotSame(await first, await second);
        Assert.Same(await second, await third);
    }

    [Theory]
    [InlineData(200, "c1", """{"id":1,"problem":"","peers":[],"newer":1}""", "")]
    [InlineData(404, "c1", "404 page not found", "does not respond")]
    [InlineData(200, "c2", """{"id":1,"problem":"","peers":[]}""", "does not respond")]
    [InlineData(200, "c1", """{"id":2,"problem":"","peers":[]}""", "does not respond")]
    [InlineData(200, "c1", """{"id":1}""", "does not respond")]
    [InlineData(200, "c1", """{"id":1,"problem":null,"peers":[]}""", "does not respond")]
    public async Task Peer_is_ready_only_with_a_complete_report_of_its_own(int status, string cluster, string body, string problem)
    {
        await using var peer = await GrpcTestServer.StartAsync(static _ => { }, routes: router => router.Map(MemberReadiness.Path, call =>
        {
            call.ResponseHeaders[MembersJson.ClusterIdHeader] = cluster;
            return call.RespondAsync(status, "application/json", body);
        }));
        var member = new ActorEtcd.Members.Member(new MemberId(1), "m1", [$"http://{peer.EndPoint}"], []);

        Assert.Equal(problem, (await new RunningCluster(tls: null).AskReadinessAsync(ClusterId, member, GrpcTestClient.WaitTimeout)).Problem);
    }

    private static MemberReadiness Ready(ulong id) => new(id, string.Empty, [1, 2, 3, 4, 5]);

    private static MemberTable TableOf(string cluster)
        => MemberTable.Of(ClusterId, cluster.Select(static (kind, i) => new ActorEtcd.Members.Member(new MemberId((ulong)i + 1), $"m{i + 1}", [], [], kind == 'L')));

    private static IEnumerable<MemberReadiness> ReportsOf(string cluster)
        => cluster.Select(static (kind, i) => kind == 'D' ? MemberReadiness.NotReady(new MemberId((ulong)i + 1), "does not respond") : Ready((ulong)i + 1));
}
