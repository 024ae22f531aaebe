using ActorEtcd.Specs.Support;
using Xunit;
using Xunit.Abstractions;
using Fault = ActorEtcd.Specs.Actors.Simulation.Raft.RaftSimPairFault;

namespace ActorEtcd.Specs.Actors.Simulation.Raft;

/// <summary>Two voters and an arbiter under overlapping faults. <see cref="RaftSimSeeds"/> replays a seed.</summary>
public sealed class PairSimulationSpec(ITestOutputHelper output)
{
    [Fact]
    public void Pair_under_random_faults_keeps_every_invariant_and_is_protected_again()
    {
        var (faults, failures) = (new List<Fault>(), new List<string>());
        var (runs, healed, claims, steps) = (0, 0, 0, 0L);
        foreach (var seed in RaftSimSeeds.All)
        {
            var world = new RaftSimWorld(RaftSimSettings.RandomPair(seed));
            if (Record.Exception(world.Run) is { } failure)
            {
                failures.Add($"seed {seed}: {(failure is RaftSimFailedException ? failure.Message : failure)}");
            }

            faults.AddRange(world.Pair!.Faults.Injected);
            runs++;
            healed += world.HasProvedProgress ? 1 : 0;
            claims += world.Pair.Arbiter.Claims;
            steps += world.Steps;
        }

        output.WriteLine($"{runs} runs, of which {healed} had to heal; {claims} claims, {steps} steps");
        output.WriteLine(string.Join(' ', faults.Order().CountBy(static fault => fault)));
        Assert.True(failures.Count == 0, string.Join("\n\n", failures));
        if (SpecEnvironment.Seed is null)
        {
            Assert.Empty(Enum.GetValues<Fault>().Except(faults));
            Assert.InRange(healed, runs / 2, runs);
        }
    }

    /// <summary>The runs have only the kinds of fault that the bug needs, which keeps the search short.</summary>
    [Theory]
    [Trait("Category", "Extended")]
    [InlineData(RaftSimBug.AppliedEpochUsed, Fault.Growth, Fault.Removal, Fault.Unplug, Fault.ArbiterCutOff)]
    [InlineData(RaftSimBug.OpenedBeforeCommit, Fault.Unplug, Fault.Transfer)]
    [InlineData(RaftSimBug.UnflushedEpochClaimed, Fault.Kill, Fault.HungDisk)]
    [InlineData(RaftSimBug.LaterRecordIgnored, Fault.Kill, Fault.OlderCopy)]
    [InlineData(RaftSimBug.MissingRecordIsOpen, Fault.CutLink, Fault.RecordLost)]
    [InlineData(RaftSimBug.RecordCreatedOpen, Fault.CutLink, Fault.OtherArbiter, Fault.Transfer)]
    [InlineData(RaftSimBug.SwapUnconditional, Fault.CutLink)]
    [InlineData(RaftSimBug.PendingRemovalIgnored, Fault.Removal, Fault.Unplug, Fault.ArbiterCutOff)]
    [InlineData(RaftSimBug.StalePeerVouches, Fault.Kill, Fault.Wipe)]
    public void Planted_bug_is_found(RaftSimBug bug, params Fault[] faults)
    {
        RaftSimSettings? last = null;
        RaftSimFindings.AssertFound(
            bug, seed => last = RaftSimSettings.RandomPair(seed) with { PairFaults = faults }, output);

        // The same seed passes without the bug.
        new RaftSimWorld(last!).Run();
    }
}
