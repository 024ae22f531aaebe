using ActorEtcd.Specs.Support;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Actors.Simulation.Raft;

/// <summary>Members are wiped and rolled back among all other faults. <see cref="RaftSimSeeds"/> says how to repeat a failing seed.</summary>
[Trait("Category", "Extended")]
public sealed class OperatorSimulationSpec(ITestOutputHelper output)
{
    [Fact]
    public void Cluster_with_wiped_and_rolled_back_members_keeps_every_invariant_and_recovers_them()
    {
        var runs = Enum.GetValues<RaftSimMistake>().ToDictionary(static mistake => mistake, static _ => 0);
        var unpromised = 0;
        foreach (var seed in RaftSimSeeds.All)
        {
            var world = new RaftSimWorld(RaftSimSettings.RandomWithMistakes(seed));
            world.Run();
            unpromised += world.HasProvedProgress ? 0 : 1;
            foreach (var mistake in world.Operator.Mistakes)
            {
                runs[mistake]++;
            }
        }

        output.WriteLine($"{string.Join(", ", runs)}; no progress was promised in {unpromised} runs");
        if (RaftSimSeeds.All.Count() > 1)
        {
            Assert.DoesNotContain(runs, static mistake => mistake.Value == 0);
            Assert.InRange(unpromised, 0, RaftSimSeeds.All.Count() / 8);
        }
    }

    [Theory]
    [Trait("Category", "Extended")]
    [InlineData(RaftSimBug.IncarnationsIgnored)]
    [LongInlineData(RaftSimBug.MatchIndexIgnored)]
    [InlineData(RaftSimBug.NoStartupGuard)]
    [InlineData(RaftSimBug.GrowthUnmarked)]
    [InlineData(RaftSimBug.FloorIgnored)]
    [InlineData(RaftSimBug.HistoriesUncompared)]
    [LongInlineData(RaftSimBug.PendingChangeIgnored)]
    public void Simulation_without_one_defence_finds_a_violation(RaftSimBug bug)
        => RaftSimFindings.AssertFound(bug, RaftSimSettings.RandomWithMistakes, output);

    [Fact]
    [Trait("Category", "Extended")]
    public void Simulation_that_ignores_the_matched_term_finds_a_violation_after_many_seeds()
        => RaftSimFindings.AssertFound(RaftSimBug.MatchedTermIgnored, RaftSimSettings.RandomWithMistakes, output);
}
