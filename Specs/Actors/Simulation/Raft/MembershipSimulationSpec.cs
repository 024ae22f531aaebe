using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Actors.Simulation.Raft;

/// <summary>
/// Whole clusters whose members are added, promoted and removed under faults. A failure
/// prints its seed; run it alone with <c>ACTOR_ETCD_SPECS_SEED=n</c>, or more seeds with <c>RAFT_SIM_RUNS=n</c>.
/// </summary>
public sealed class MembershipSimulationSpec(ITestOutputHelper output)
{
    [Fact]
    public void Cluster_whose_members_change_under_faults_keeps_every_invariant_and_recovers()
    {
        var changes = 0;
        foreach (var seed in RaftSimSeeds.All)
        {
            changes += Run(RaftSimSettings.RandomWithChanges(seed)).Changes.Count;
        }

        output.WriteLine($"{changes} changes of the group");
        Assert.True(changes > 0, "no change was ever made");
    }

    [Fact]
    public void Follower_that_commits_early_before_it_has_applied_a_removal_keeps_every_invariant()
        => Run(RaftSimSettings.RandomWithChanges(823749734));

    [Fact]
    public void Cluster_that_is_asked_to_promote_a_removed_learner_recovers()
        => Run(RaftSimSettings.RandomWithChanges(684));

    [Theory]
    [Trait("Category", "Extended")]
    [InlineData(RaftSimBug.OverlappingChanges)]
    [InlineData(RaftSimBug.CommitForgotten)]
    public void Planted_bug_is_found(RaftSimBug bug)
        => RaftSimFindings.AssertFound(bug, RaftSimSettings.RandomWithChanges, output);

    private static RaftSimWorld Run(RaftSimSettings settings)
    {
        var world = new RaftSimWorld(settings);
        try
        {
            world.Run();
            return world;
        }
        catch (Exception e) when (e is not RaftSimFailedException)
        {
            throw new RaftSimFailedException($"seed {settings.Seed} at {world.Now}: {e}");
        }
    }
}
