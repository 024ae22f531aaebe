using System.Diagnostics;
using ActorEtcd.Specs.Processes.Support;

namespace ActorEtcd.Specs.Processes.Chaos.Matrix;

/// <summary>The rows of the fault matrix that only a pair has, and what a pair must do during each row.</summary>
internal sealed class PairFaults(ChaosCluster cluster, MatrixArbiter arbiter, ChaosLog log)
{
    private static readonly TimeSpan DecidesWithin = TimeSpan.FromSeconds(3);

    /// <summary>Longer than a starting member waits for its peer before it turns to the arbiter.</summary>
    private static readonly TimeSpan OutdatedFor = TimeSpan.FromSeconds(15);

    private readonly PairChecks _checks = new(cluster, arbiter, log);

    public async Task PrepareAsync()
    {
        await arbiter.StartAsync(cluster);
        await _checks.WaitUntilProtectedAsync();
    }

    /// <summary>Call it as the fault begins.</summary>
    public async Task CheckAsync(string kind)
    {
        if (kind is "kill" or "stop" or "freeze" or "unplug" or "cut-link" or "mute")
        {
            await Task.Delay(DecidesWithin);
            await _checks.ExpectServingAsync(1);
        }
    }

    public async Task InjectAsync(string kind, int place)
    {
        (MemberProcess target, MemberProcess peer) = (cluster.Members[place], cluster.Members[1 - place]);
        switch (kind)
        {
            case "mute":
                Block(target, peer);
                break;
            case "unplug":
                arbiter.ChangeLinks([target], static link => link.Block());
                Block(target, peer);
                Block(peer, target);
                break;
            case "wipe":
                await target.KillAsync();
                Directory.Delete(target.Settings.DataDir, recursive: true);
                cluster.UpdateInitialCluster(place);
                await cluster.StartNewAsync(cluster.Members[place], isLearner: false);
                break;
            case "kill-distant-arbiter":
                arbiter.ChangeLinks(cluster.Members, static link => link.Delay = TimeSpan.FromMilliseconds(150));
                await target.KillAsync();
                break;
            case "outdated":
                await StartOutdatedAsync(target, peer);
                break;
            case "returns-first":
                // Otherwise the peer could claim the record between the two kills.
                peer.Pause();
                await Task.WhenAll(peer.KillAsync(), target.KillAsync());
                await target.StartAndWaitAsync();
                await _checks.ExpectServingAsync(1);
                break;
            case "arbiter-down":
                await arbiter.Server.KillAsync();
                await PairChecks.WaitForStateAsync("unprotected", cluster.Members);
                break;
            case "arbiter-silent":
                arbiter.ChangeLinks(cluster.Members, static link => link.Block());
                await PairChecks.WaitForStateAsync("unprotected", cluster.Members);
                break;
            case "arbiter-slow":
                arbiter.ChangeLinks(cluster.Members, static link => link.Delay = TimeSpan.FromSeconds(1));
                break;
            case "arbiter-emptied":
                await arbiter.EmptyAsync();
                break;
            default:
                throw new InvalidOperationException($"unknown fault '{kind}'; run.py lists the faults");
        }
    }

    /// <summary>Ends the arbiter's faults, and waits until the pair is protected.</summary>
    public async Task HealAsync()
    {
        await arbiter.HealAsync();
        await _checks.WaitUntilProtectedAsync();
    }

    private void Block(MemberProcess from, MemberProcess to) =>
        cluster.Links.Between(from.Settings.Name, to.Settings.Name).Block();

    private async Task StartOutdatedAsync(MemberProcess outdated, MemberProcess holder)
    {
        await outdated.KillAsync();
        await PairChecks.WaitForStateAsync("alone", [holder]);
        await _checks.ExpectServingAsync(1);
        await holder.KillAsync();
        outdated.Start();
        for (long start = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(start) < OutdatedFor;)
        {
            await Task.WhenAll(_checks.ExpectServingAsync(0), Task.Delay(TimeSpan.FromSeconds(1)));
        }

        string reason = $"this member waits for member {holder.Settings.Name} ";
        if (!outdated.IsRunning || !outdated.Log.Contains(reason, StringComparison.Ordinal))
        {
            log.Violation($"{outdated.Settings.Name} has exited, or has not logged '{reason}'");
        }
    }
}
