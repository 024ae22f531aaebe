using System.Diagnostics;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Raft.Recovery;
using ActorEtcd.Specs.Processes.Chaos.Faults;
using ActorEtcd.Specs.Processes.Host.Cluster;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Processes.Chaos;

/// <summary>Wipes, rolls back and clones one member's data directory. The cluster must get over each without further help.</summary>
internal sealed class DirectoryMistakes(ChaosCluster cluster, ChaosLog log)
{
    private const string RecoveryBegins = "recovers its log";
    private const string CloneRefused = "refuses this process";

    /// <summary>Links may be cut for longer, and then the mistake is not made.</summary>
    private static readonly TimeSpan RememberedWithin = TimeSpan.FromSeconds(10);

    public async Task WipeAsync(int place)
    {
        MemberSettings settings = cluster.Members[place].Settings;
        if (!await IsRememberedAsync(place, after: null))
        {
            return;
        }

        log.Fault($"{settings.Name} is wiped");
        await cluster.CrashAsync([place], powerLoss: null);
        Directory.Delete(settings.DataDir, recursive: true);
        cluster.UpdateInitialCluster(place);
        await cluster.StartNewAsync(cluster.Members[place], isLearner: false);
        log.Fault($"{settings.Name} is up");
    }

    /// <summary>The member runs on after a cold copy, and is then put back to it.</summary>
    public async Task RollBackAsync(Fault fault, int place, CancellationToken stop)
    {
        MemberSettings settings = cluster.Members[place].Settings;
        string copy = await CopyColdAsync(place, $"copy-{fault.Number}");
        await Pauses.OrStopAsync(fault.Length, stop);
        if (!await IsRememberedAsync(place, after: TableIn(copy).Own))
        {
            return;
        }

        log.Fault($"{settings.Name} is put back to its copy");
        await cluster.CrashAsync([place], powerLoss: null);
        Directory.Delete(settings.DataDir, recursive: true);
        Directory.Move(copy, settings.DataDir);
        await cluster.StartAllAsync();
        log.Fault($"{settings.Name} is up");
    }

    /// <summary>A copy runs beside the member at other addresses, and is restarted as a supervisor would. No client knows it.</summary>
    public async Task CloneAsync(Fault fault, int place, CancellationToken stop)
    {
        MemberProcess clone = cluster.MakeClone(place, await CopyColdAsync(place, $"clone-{fault.Number}"));
        log.Fault($"a clone of {clone.Settings.Name} runs for {fault.Length.TotalMilliseconds:F0} ms");
        string?[] before = LastRecoveries();
        long start = Stopwatch.GetTimestamp();
        do
        {
            clone.Start();
            await clone.WaitForExitAsync();
        }
        while (!stop.IsCancellationRequested && Stopwatch.GetElapsedTime(start) < fault.Length);

        cluster.Dismiss(clone);
        if (!clone.Log.Contains(CloneRefused, StringComparison.Ordinal))
        {
            log.Violation($"the clone of {clone.Settings.Name} ended without being refused");
        }

        if (LastRecoveries().Where((line, other) => line != null && line != before[other]).FirstOrDefault() is { } recovery)
        {
            log.Violation($"a clone has put a bystander into log recovery: {recovery}");
        }

        await Task.WhenAll(cluster.Members.Select(member => member.WaitUntilReadyAsync(ChaosCluster.ReadyWithin)));
    }

    private static IncarnationTable TableIn(string dataDir) =>
        IncarnationFile.Decode(File.ReadAllBytes(Path.Combine(dataDir, "member", DataDirectory.IncarnationsName)))!;

    private string?[] LastRecoveries() =>
        [.. cluster.Members.Select(member => member.Log.Split('\n').LastOrDefault(line => line.Contains(RecoveryBegins, StringComparison.Ordinal)))];

    private async Task<string> CopyColdAsync(int place, string suffix)
    {
        MemberProcess member = cluster.Members[place];
        string copy = $"{member.Settings.DataDir}.{suffix}";
        log.Fault($"{member.Settings.Name} is stopped and copied");
        await member.TerminateAsync();
        await DirectoryCopy.MakeAsync(member.Settings.DataDir, copy);
        await cluster.StartAllAsync();
        return copy;
    }

    /// <summary>The condition of the guarantees page: every peer has recorded a run of the member that its next directory lacks.</summary>
    private async Task<bool> IsRememberedAsync(int place, Incarnation? after)
    {
        for (long start = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(start) < RememberedWithin; await Task.Delay(TimeSpan.FromMilliseconds(50)))
        {
            IncarnationTable[] tables = [.. cluster.Members.Select(member => TableIn(member.Settings.DataDir))];
            Incarnation own = tables[place].Own;
            if (own != after && tables.Where((_, peer) => peer != place).All(table => table.Peers.ContainsValue(own)))
            {
                return true;
            }
        }

        log.Fault($"{cluster.Members[place].Settings.Name} is left alone: not every peer has met its run");
        return false;
    }
}
