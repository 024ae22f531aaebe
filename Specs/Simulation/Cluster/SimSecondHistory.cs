namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>
/// Makes a mistake that needs no peer's vote to start a second history: all members get new names, and with them
/// empty default directories, or one starts on a directory in which it once ran alone. No such member may run. They
/// then get their own directories again, and must have lost nothing.
/// </summary>
internal static class SimSecondHistory
{
    private static readonly TimeSpan Observation = 10 * SimMember.ElectionTimeout;

    public static SimSettings Settings(int seed)
    {
        var lone = seed % 2 == 0 ? RunAlone(seed) : null;
        return SimFormerQuorum.Settings(seed) with { Script = world => Run(world, lone) };
    }

    // It has the name and the URL of the first member of any other run.
    private static Dictionary<string, byte[]> RunAlone(int seed)
    {
        Dictionary<string, byte[]> files = [];
        var run = SimRun.Of(new SimSettings
        {
            Seed = seed,
            Members = 1,
            Script = world =>
            {
                SimFormerQuorum.AwaitWhole(world);
                files = world.Members[0].Disk.Files.Copy();
            },
        });
        return run.Violation is null ? files : throw new InvalidOperationException(run.Violation);
    }

    /// <param name="lone">Null to rename the members.</param>
    private static void Run(SimWorld world, Dictionary<string, byte[]>? lone)
    {
        SimFormerQuorum.AwaitWhole(world);
        SimMember[] victims = lone is null ? [.. world.Members] : [world.Members[0]];

        // One running peer is evidence enough.
        SimMember witness = world.Members[world.Random.Next(1, world.Members.Count)];
        SimMember[] stopped =
            [.. world.Members.Where(one => victims.Contains(one) || (one != witness && world.Random.Next(2) == 0))];
        Array.ForEach(stopped, SimFormerQuorum.Stop);
        var own = victims.ToDictionary(static member => member, static member => member.Disk.Files.Copy());
        world.Operator.PutBack.UnionWith(victims);
        Array.ForEach(victims, member => member.Disk.FormerPath = lone is null ? $"/{member.Name}.etcd" : null);
        SimFormerQuorum.StartOn(world, victims.ToDictionary(static member => member, _ => lone ?? []));

        bool runs = world.RunUntil(world.Now + Observation, () => victims.Any(static member => member.IsUp));
        world.Check(!runs, "a member starts a second history");
        Array.ForEach(victims, static member => member.Disk.FormerPath = null);
        SimFormerQuorum.StartOn(world, own);
        Array.ForEach(stopped, static member => member.IsInGroup = true);
    }
}
