using ActorEtcd.Specs.Processes.Chaos.Faults;
using ActorEtcd.Specs.Processes.Host.Cluster;
using ActorEtcd.Specs.Processes.Support;

namespace ActorEtcd.Specs.Processes.Chaos;

/// <summary>
/// Flips one bit in a stopped member's files. The member either recovers from its peers, or exits naming the file and is restarted, as
/// a supervisor would do. The bit is restored only in the two identity files.
/// </summary>
internal sealed class BitFlips(ChaosCluster cluster, ChaosLog log)
{
    private static readonly string[] Identity = ["members", "metadata"];

    public async Task StrikeAsync(Fault fault, int victim, TimeSpan away, CancellationToken stop)
    {
        MemberProcess member = cluster.Members[victim];
        var random = new Random(fault.Seed);
        await cluster.CrashAsync([victim], powerLoss: null);
        BitFlip? flip = BitFlip.Choose(random, member, random.Next(BitFlip.Kinds.Count));
        flip?.Do();
        log.Fault($"{member.Settings.Name} was killed, and {flip?.ToString() ?? "nothing"} flipped");
        await Pauses.OrStopAsync(away, stop);
        await cluster.StartNewAsync(member, isLearner: false, (exitCode, said) =>
        {
            if (flip == null || exitCode != 1 || !said.Contains(Path.GetFileName(flip.File), StringComparison.Ordinal))
            {
                return false;
            }

            log.Fault($"{member.Settings.Name} refused: {Path.GetFileName(flip.File)}");
            if (Identity.Contains(flip.Kind))
            {
                flip.Do();
            }

            return true;
        });
        log.Fault($"{member.Settings.Name} is up");
    }
}
