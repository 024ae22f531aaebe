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
