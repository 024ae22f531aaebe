using ActorEtcd.Host.Member.Hosting.Formation;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Hosting.Formation;

[Trait("Category", "Extended")]
public sealed class FormationDecisionSpec
{
    [Fact]
    public void Histories_with_any_fault_end_in_one_cluster_and_stop_no_lone_cluster_and_no_quorum()
        => Assert.True(YieldsIn(static history => history.RunWithAllFaults()) > 0 || SpecEnvironment.Seed is not null);

    [Fact]
    public void Seed_nodes_that_can_use_the_store_never_form_a_second_cluster()
        => YieldsIn(static history => history.RunWithRestartsAndBrokenLinks());

    [Fact]
    public void One_of_two_voters_reports_the_other_cluster_and_stays()
    {
        var (decision, own, other) = (new FormationDecision(false, patience: 20), Voter("own", 2), Voter("other", 1));
        var view = new InstanceView(own, ["own"]) { Voters = [own.Voter, other.Voter], Peers = [other.Voter] };

        Assert.All(Enumerable.Range(0, 5), second => Assert.IsNotType<FormationStep.Yield>(StepAt(second, view)));

        Assert.Equal("other", Assert.IsType<FormationStep.Write>(StepAt(5, view)).Rival?.Name);
        Assert.IsType<FormationStep.Yield>(StepAt(6, view with { Voters = [] }));

        FormationStep? StepAt(int second, InstanceView self)
            => decision.Next(self, [own, other with { ModRevision = 10 + second }], TimeSpan.FromSeconds(second));
    }

    [Fact]
    public void Address_of_an_instance_is_offered_only_once_that_has_responded()
    {
        var (decision, other) = (new FormationDecision(true, patience: 20), Voter("other", 1));
        var view = new InstanceView(Waiting("own"), []);

        decision.Next(view, [other], TimeSpan.Zero);
        decision.Next(view, [other], TimeSpan.FromSeconds(1));
        Assert.Empty(decision.Responding);

        decision.Next(view, [other with { ModRevision = 2 }], TimeSpan.FromSeconds(2));
        Assert.Equal("other", Assert.Single(decision.Responding).Name);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void First_seed_node_that_is_restarted_within_its_patience_forms_a_cluster_in_the_end(bool keepsAddress)
    {
        List<InstanceEntry> entries = [Voter("gone", 1)];
        var (revision, claimedAt) = (0, default(int?));
        for (var start = 1; start <= 5 && claimedAt is null; start++)
        {
            var decision = new FormationDecision(true, patience: 20);
            var key = keepsAddress ? "own" : $"own{start}";
            for (var second = 0; second < 8 && claimedAt is null; second++)
            {
                var own = Waiting($"own{start}", seen: revision) with { Key = key };
                var step = decision.Next(new(own, []), entries, TimeSpan.FromSeconds(second));
                claimedAt = step is FormationStep.Claim ? start : null;
                var written = InstanceEntry.Parse(key, (step as FormationStep.Write)?.Entry.ToText() ?? "");
                entries = [.. entries.Where(one => one.Key != key), written with { ModRevision = ++revision }];
            }
        }

        Assert.Equal(3, claimedAt);
    }

    [Fact]
    public void Entry_of_a_voter_that_has_returned_at_another_address_is_not_waited_for()
    {
        var returned = Waiting("returned", seen: 4) with { Voter = new MemberId(1), ModRevision = 5 };
        var step = new FormationDecision(true, patience: 20)
            .Next(new(Waiting("own"), []), [Voter("stopped", 1), returned], TimeSpan.Zero);
        Assert.IsType<FormationStep.Claim>(step);
    }

    [Fact]
    public void Waiting_instance_counts_only_once_it_has_written_after_the_first_seed_nodes_start()
    {
        var decision = new FormationDecision(true, patience: 20);

        Assert.IsType<FormationStep.Write>(StepOf(decision, revision: 10, Waiting("other", seen: 10)));
        Assert.IsType<FormationStep.Claim>(StepOf(decision, revision: 12, Waiting("other", seen: 11)));
    }

    [Fact]
    public void Waiting_instance_is_asked_again_when_one_that_it_may_have_joined_is_replaced()
    {
        var (decision, other) = (new FormationDecision(true, patience: 20), Waiting("other", seen: 11));
        var successor = Waiting("successor", seen: 12) with { Key = "up" };
        StepOf(decision, revision: 10, Voter("up", 1));
        StepOf(decision, revision: 12, Voter("up", 1), other);

        Assert.IsType<FormationStep.Write>(StepOf(decision, revision: 13, successor, other));

        Assert.IsType<FormationStep.Claim>(
            StepOf(decision, revision: 16, successor with { Seen = 14 }, other with { Seen = 14 }));
    }

    [Theory]
    [InlineData("is dead", 9)]
    [InlineData("keeps crashing at one address", 9)]
    [InlineData("keeps crashing at new addresses", 9)]
    [InlineData("cannot read", 9)]
    [InlineData("stays joining", 19)]
    public void Instance_that_never_gets_up_delays_the_first_seed_node_for_a_limited_time(string fault, int delay)
    {
        var decision = new FormationDecision(true, patience: 20);

        var claimedAt = Enumerable.Range(0, 100)
            .First(second => StepOf(decision, second, EntriesAt(second)) is FormationStep.Claim);

        Assert.Equal(delay, claimedAt);

        InstanceEntry[] EntriesAt(int second) => fault switch
        {
            "is dead" => [Waiting("other")],
            "keeps crashing at one address" => [Waiting($"other{second}", second) with { Key = "other" }],
            "cannot read" => [Waiting("other") with { ModRevision = second }],
            "stays joining" => [Waiting("other", second) with { Stage = InstanceStage.Joining, ModRevision = second }],
            _ => [.. Enumerable.Range(0, second + 1).Select(static at => Waiting($"other{at}", at))],
        };
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Instance_that_stays_joining_does_not_respond_to_those_that_are_up(bool hasClaimed)
    {
        var decision = new FormationDecision(hasClaimed, patience: 20);
        var own = Waiting("own") with { Stage = InstanceStage.Joining };
        var stored = hasClaimed ? own with { Stage = InstanceStage.Forming } : own;
        if (hasClaimed)
        {
            decision.OnClaimed();
        }

        Assert.IsType<FormationStep.Write>(StepAt(1));
        Assert.Null(StepAt(2));

        FormationStep? StepAt(int second) => decision.Next(
            new(own, ["own"]),
            [stored with { ModRevision = 2 * second }, Voter("up", 1) with { ModRevision = (2 * second) + 1 }],
            TimeSpan.FromSeconds(second));
    }

    [Theory]
    [InlineData(false, "joining")]
    [InlineData(true, "up")]
    public void Instance_that_is_not_up_yet_is_offered_only_if_none_is_up(bool isAnyUp, string offered)
    {
        var decision = new FormationDecision(false, patience: 20);
        var joining = Waiting("joining") with { Stage = InstanceStage.Joining };
        InstanceEntry[] entries = [joining, isAnyUp ? Voter("up", 1) : Waiting("waiting")];

        StepOf(decision, revision: 1, entries);
        StepOf(decision, revision: 2, [.. entries.Select(static entry => entry with { ModRevision = 2 })]);

        Assert.Equal(offered, Assert.Single(decision.Responding).Name);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public void Instance_that_is_not_up_yet_is_offered_beside_a_silent_one_only_if_its_cluster_was_never_up(
        bool wasUp, int offered)
    {
        var decision = new FormationDecision(false, patience: 20);
        var joining = Waiting("joining") with { Stage = InstanceStage.Joining, Oldest = wasUp ? ["dead"] : [] };
        var dead = Waiting("dead") with { Stage = wasUp ? InstanceStage.Up : InstanceStage.Forming };

        StepOf(decision, revision: 1, joining, dead);
        StepOf(decision, revision: 2, joining with { ModRevision = 2 }, dead);

        Assert.Equal(offered, decision.Responding.Count());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Responses_of_a_member_that_has_since_left_make_no_instance_yield(bool wasUp)
    {
        var (decision, own, left) = (new FormationDecision(false, patience: 20), Voter("own", 2), Voter("left", 1));
        InstanceView before = wasUp ? new(own, ["own", "left"]) : new(Waiting("own"), []);
        for (var second = 1; second <= 4; second++)
        {
            decision.Next(before, [left with { ModRevision = second }], TimeSpan.FromSeconds(second));
        }

        var step = decision.Next(
            new(own, ["own"]), [own with { ModRevision = 6 }, left with { ModRevision = 5 }], TimeSpan.FromSeconds(5));

        Assert.Null(step);
    }

    [Fact]
    public void Responses_of_a_rival_count_anew_after_it_has_been_a_member()
    {
        var (decision, own, other) = (new FormationDecision(false, patience: 20), Voter("own", 2), Voter("other", 1));
        StepAt(1, revision: 1, "own");
        StepAt(2, revision: 2, "own");
        StepAt(3, revision: 3, "own");
        StepAt(4, revision: 3, "own", "other");

        Assert.IsNotType<FormationStep.Yield>(StepAt(5, revision: 4, "own"));
        Assert.IsNotType<FormationStep.Yield>(StepAt(6, revision: 5, "own"));
        Assert.IsType<FormationStep.Yield>(StepAt(7, revision: 6, "own"));

        FormationStep? StepAt(int second, int revision, params string[] members) => decision.Next(
            new(own, [.. members]), [own, other with { ModRevision = revision }], TimeSpan.FromSeconds(second));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Entry_of_a_silent_instance_is_deleted_only_by_one_that_is_up(bool isUp)
    {
        var (decision, own) = (new FormationDecision(false, patience: 20), isUp ? Voter("own", 2) : Waiting("own"));
        var (view, gone) = (new InstanceView(own, isUp ? ["own"] : []), Voter("gone", 1));

        var steps = Enumerable.Range(1, 30).Select(second
            => decision.Next(view, [own with { ModRevision = second }, gone], TimeSpan.FromSeconds(second)));

        Assert.Equal(isUp, steps.Any(static step => step is FormationStep.Delete));
    }

    [Fact]
    public void Instance_that_is_not_up_yet_is_offered_if_its_cluster_was_up_and_none_is_silent()
    {
        var decision = new FormationDecision(false, patience: 20);
        var joining = Waiting("joining") with { Stage = InstanceStage.Joining, Oldest = ["left"] };

        StepOf(decision, revision: 1, joining);
        StepOf(decision, revision: 2, joining with { ModRevision = 2 });

        Assert.Equal("joining", Assert.Single(decision.Responding).Name);
    }

    [Fact]
    public void Waiting_instance_gets_its_time_to_confirm_however_long_the_cluster_that_it_may_have_joined_was_heard()
    {
        var decision = new FormationDecision(true, patience: 20);
        for (var second = 1; second <= 30; second++)
        {
            StepOf(decision, second, Voter("up", 1) with { ModRevision = second }, WaitingAt(second));
        }

        Assert.IsType<FormationStep.Write>(StepOf(decision, revision: 31, WaitingAt(30)));

        static InstanceEntry WaitingAt(int second) => Waiting("other", seen: second) with { ModRevision = second };
    }

    private static FormationStep? StepOf(FormationDecision decision, int revision, params InstanceEntry[] entries)
        => decision.Next(new(Waiting("own", revision), []), entries, TimeSpan.FromSeconds(revision));

    private static InstanceEntry Waiting(string name, int seen = 0)
        => new(name, name, ["seed"], InstanceStage.Waiting) { Seen = seen };

    private static InstanceEntry Voter(string name, uint id) => new(name, name, ["seed"], InstanceStage.Up)
    {
        Oldest = [name],
        Voter = new MemberId(id),
        CreateRevision = id,
    };

    private static int YieldsIn(Action<FormationHistory> run)
    {
        var count = SpecEnvironment.Seed is null ? SpecEnvironment.Length(brief: 20, full: 500) : 1;
        return Enumerable.Range(SpecEnvironment.NextSeed(), count).Sum(seed =>
        {
            var history = new FormationHistory(seed);
            var failure = Record.Exception(() => run(history));
            Assert.True(failure is null, $"ACTOR_ETCD_SPECS_SEED={seed}: {failure}");
            return history.Yields;
        });
    }
}
