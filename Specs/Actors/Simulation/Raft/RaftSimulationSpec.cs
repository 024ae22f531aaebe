using System.Diagnostics;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Actors.Simulation.Raft;

/// <summary>
/// Many runs of a whole cluster under faults. A failure prints its seed; run it alone with
/// <c>ACTOR_ETCD_SPECS_SEED=n dotnet test --filter RaftSimulationSpec</c>, or more seeds with <c>RAFT_SIM_RUNS=n</c>.
/// </summary>
public sealed class RaftSimulationSpec(ITestOutputHelper output)
{
    [Fact]
    public void Cluster_under_random_faults_keeps_every_invariant_and_recovers()
    {
        var watch = Stopwatch.StartNew();
        var steps = 0L;
        var elections = 0L;
        var commits = 0L;
        foreach (var seed in RaftSimSeeds.All)
        {
            var world = new RaftSimWorld(RaftSimSettings.Random(seed));
            try
            {
                world.Run();
            }
            catch (Exception e) when (e is not RaftSimFailedException)
            {
                throw new RaftSimFailedException($"seed {seed} at {world.Now}: {e}");
            }

            steps += world.Steps;
            elections += world.Invariants.Elections;
            commits += world.Invariants.CommitMax;
        }

        output.WriteLine($"{steps} steps, {elections} elections, {commits} entries committed in {watch.Elapsed}");
    }

    [Theory]
    [InlineData(RaftSimBug.UnstoredAnnounced)]
    [InlineData(RaftSimBug.ReadIgnoresAnnouncements)]
    public void Planted_bug_is_found(RaftSimBug bug)
        => RaftSimFindings.AssertFound(bug, RaftSimSettings.Random, output);
}
