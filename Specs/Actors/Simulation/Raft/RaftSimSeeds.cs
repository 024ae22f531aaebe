using System.Globalization;
using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Actors.Simulation.Raft;

/// <summary>The seeds of a spec that finds more the more it runs; <c>ACTOR_ETCD_SPECS_SEED=n</c> runs one alone, <c>RAFT_SIM_RUNS=n</c> so many.</summary>
internal static class RaftSimSeeds
{
    /// <summary>Long runs add seeds that no earlier run had.</summary>
    private static readonly IEnumerable<int> Drawn
        = Enumerable.Range(Random.Shared.Next(1 << 20, 1 << 30), SpecEnvironment.Length(brief: 0, full: 500));

    public static IEnumerable<int> All => SpecEnvironment.Seed is { } only
        ? [only]
        : Enumerable.Range(1, Number("RAFT_SIM_RUNS") ?? SpecEnvironment.Length(brief: 50, full: 2000)).Concat(Drawn);

    private static int? Number(string variable)
        => Environment.GetEnvironmentVariable(variable) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : null;
}
