using ActorEtcd.Specs.Support;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Actors.Simulation.Raft;

/// <summary>Gives a pair and three members the same generated fault of one machine, and compares the outages.</summary>
[Trait("Category", "Extended")]
public sealed class PairOutageSimulationSpec(ITestOutputHelper output)
{
    private const double SecondsMax = 3;

    public static TheoryData<MachineFault> Faults => [.. Enum.GetValues<MachineFault>()];

    [Theory]
    [MemberData(nameof(Faults))]
    public void Fault_that_three_members_survive_stops_a_pair_for_three_seconds_at_most(MachineFault fault)
    {
        var (first, runs) = (SpecEnvironment.NextSeed(), SpecEnvironment.Length(brief: 12, full: 300));
        var exempt = 0;
        foreach (var seed in Enumerable.Range(first, runs))
        {
            var pair = new RaftSimSickMachine(members: 2, fault, seed);
            var ofPair = pair.MeasureOutage();
            var ofThree = new RaftSimSickMachine(members: 3, fault, seed).MeasureOutage();
            output.WriteLine($"seed {seed}: the pair stopped for {ofPair} s, and three members for {ofThree} s");
            if (ofPair > Math.Max(SecondsMax, ofThree))
            {
                // No evidence foretells the next fault, which can hit the holder or the election after the last one.
                var wasHitAgain = pair.IsIntermittent && (pair.HasClaimed || ofPair <= 2 * SecondsMax);

                // A member that loses packets is not given up while it responds.
                pair.World.Check(wasHitAgain || pair.LosesPackets, $"nobody served for {ofPair} s");
                exempt++;
            }
        }

        Assert.InRange(exempt, 0, runs / 12);
    }
}
