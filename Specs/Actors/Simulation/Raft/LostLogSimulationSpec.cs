using System.Diagnostics;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Actors.Simulation.Raft;

/// <summary>
/// Members lose their whole log, one at a time, among all other faults. A failure prints its seed; run it alone with
/// <c>ACTOR_ETCD_SPECS_SEED=n dotnet test --filter LostLogSimulationSpec</c>, or more seeds with <c>RAFT_SIM_RUNS=n</c>.
/// </summary>
[Trait("Category", "Extended")]
public sealed class LostLogSimulationSpec(ITestOutputHelper output)
{
    [Fact]
    public void Cluster_whose_members_lose_their_logs_keeps_every_invariant_and_brings_them_back()
    {
        var watch = Stopwatch.StartNew();
        var (steps, elections, recovered) = (0L, 0L, 0L);
        foreach (var seed in RaftSimSeeds.All)
        {
            var world = new RaftSimWorld(RaftSimSettings.RandomWithLosses(seed));
            world.Run();
            steps += world.Steps;
            elections += world.Invariants.Elections;
            recovered += world.LogsRecovered;
        }

        output.WriteLine($"{steps} steps, {elections} elections, {recovered} logs lost and recovered in {watch.Elapsed}");
        Assert.True(recovered > 0, "no log was recovered");
    }

    [Fact]
    public void Voter_with_the_only_good_log_is_elected_without_pre_votes_although_it_has_backed_off()
    {
        var world = new RaftSimWorld(RaftSimSettings.RandomWithLosses(526));
        world.Run();
        Assert.True(world.HasProvedProgress);
    }

    [Fact]
    public void Member_that_votes_without_its_log_is_found_out()
        => RaftSimFindings.AssertFound(RaftSimBug.LostLogIgnored, RaftSimSettings.RandomWithLosses, output);
}
