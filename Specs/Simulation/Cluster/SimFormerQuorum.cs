using ActorEtcd.Raft;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>
/// Puts a quorum back to copies of its directories that were taken one after another, under load. It must commit
/// nothing. The members then get their newer directories again, as the manual advises, and must have lost nothing.
/// </summary>
internal static class SimFormerQuorum
{
    private static readonly TimeSpan WholeWithin = TimeSpan.FromSeconds(30);

    /// <summary>Longer than a member withholds its vote after a start.</summary>
    private static readonly TimeSpan Observation = 15 * SimMember.ElectionTimeout;

    public static SimSettings Settings(int seed) => new()
    {
        Seed = seed,
        Members = seed % 3 == 0 ? 5 : 3,
        IsFifo = seed % 2 == 0,
        DelayMax = TimeSpan.FromMilliseconds(3 + (9 * (seed % 7))),
        Script = Run,
    };

    private static void Run(SimWorld world)
    {
        SimMember[] order = [.. world.Members];
        world.Random.Shuffle(order);
        SimMember[] quorum = order[..((order.Length / 2) + 1)];
        var former = quorum.ToDictionary(static member => member, member => CopyAndRestart(world, member));
        AwaitWhole(world);

        // The others may be down, so that only the copies can contradict each other.
        SimMember[] stopped = [.. order.Where(member => quorum.Contains(member) || world.Random.Next(2) == 0)];
        Array.ForEach(stopped, Stop);
        world.RunUntil(world.Now + SimMember.ElectionTimeout);
        var newer = quorum.ToDictionary(static member => member, static member => member.Disk.Files.Copy());
        world.Operator.PutBack.UnionWith(quorum);
        StartOn(world, former);

        bool leads = world.RunUntil(
            world.Now + Observation, () => quorum.Any(static member => member.Raft?.Role == RaftRole.Leader));
        world.Check(!leads, "a quorum of copies elects a leader");
        Array.ForEach(quorum, Stop);
        StartOn(world, newer);
        Array.ForEach(stopped, static member => member.IsInGroup = true);
    }

    private static Dictionary<string, byte[]> CopyAndRestart(SimWorld world, SimMember member)
    {
        AwaitWhole(world);
        Stop(member);
        var copy = member.Disk.Files.Copy();
        member.IsInGroup = true;
        member.Start();
        return copy;
    }

    public static void StartOn(SimWorld world, Dictionary<SimMember, Dictionary<string, byte[]>> directories)
    {
        foreach (var (member, files) in directories)
        {
            world.Count(SimFault.RolledBack);
            member.Disk.Replace(files);
            world.Invariants.Lost(member);
            world.Serving.RolledBack(member);
            member.IsInGroup = true;
            world.Nemesis.StartAgain(member);
        }
    }

    public static void Stop(SimMember member)
    {
        member.IsInGroup = false;
        if (member.IsUp)
        {
            member.CrashNow();
        }
    }

    // The further wait lets the peers record the run of a member that has just started.
    public static void AwaitWhole(SimWorld world)
    {
        bool isWhole = world.RunUntil(world.Now + WholeWithin, () => world.Members.All(
            static member => member is { IsServing: true, Raft.Leader.IsNone: false }));
        world.Check(isWhole || world.IsOver, "the cluster does not become whole");
        world.RunUntil(world.Now + (SimMember.ElectionTimeout * (1 + world.Random.NextDouble())));
    }
}
