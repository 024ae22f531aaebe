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

    [Fact]
    public void First_seed_node_that_is_restarted_within_its_patience_forms_a_cluster_in_the_end()
    {
        List<InstanceEntry> entries = [Voter("gone", 1)];
        var (revision, claimedAt) = (0, default(int?));
        for (var start = 1; start <= 5 && claimedAt is null; start++)
        {
            var decision = new FormationDecision(true, patience: 20);
            for (var second = 0; second < 8 && claimedAt is null; second++)
            {
                var step = decision.Next(new(Waiting($"own{start}"), []), entries, TimeSpan.FromSeconds(second));
                claimedAt = step is FormationStep.Claim ? start : null;
                var written = InstanceEntry.Parse("own", (step as FormationStep.Write)?.Entry.ToText() ?? "");
                entries = [entries[0], written with { ModRevision = ++revision }];
            }
        }

        Assert.Equal(3, claimedAt);
    }

    [Fact]
    public void Entry_of_a_voter_that_has_returned_at_another_address_is_not_waited_for()
    {
        var returned = Waiting("returned") with { Voter = new MemberId(1), ModRevision = 5 };
        var step = new FormationDecision(true, patience: 20)
            .Next(new(Waiting("own"), []), [Voter("stopped", 1), returned], TimeSpan.Zero);
        Assert.IsType<FormationStep.Claim>(step);
    }

    [Theory]
    [InlineData(1, 5)]
    [InlineData(3, 0)]
    public void Instance_that_waited_for_the_predecessor_gets_time_to_say_that_it_has_joined(int revision, int claimsAt)
    {
        var decision = new FormationDecision(true, patience: 20);
        var other = Waiting("other") with { ModRevision = revision };
        var predecessor = Voter("former", 1) with { Key = "own", ModRevision = 2 };

        var claimedAt = Enumerable.Range(0, 20).First(second => StepAt(second) is FormationStep.Claim);

        Assert.Equal(claimsAt, claimedAt);

        FormationStep? StepAt(int second) => decision.Next(
            new(Waiting("own"), []), [other, second == 0 ? predecessor : Waiting("own")], TimeSpan.FromSeconds(second));
    }

    private static InstanceEntry Waiting(string name) => new(name, name, ["seed"], InstanceStage.Waiting);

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
