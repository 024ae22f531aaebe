using Akka.Cluster;

namespace ActorEtcd.TestKit;

/// <summary>Waits for the application, and meanwhile restarts its instances as an orchestrator would.</summary>
public sealed partial class EtcdCluster
{
    /// <summary>Waits until a condition holds. An exception from it counts as false.</summary>
    /// <remarks>
    /// Meanwhile, an instance that has exited by itself is started again once its links reach a quorum. One that the
    /// test has killed or stopped stays down.
    /// </remarks>
    /// <param name="what">Names the condition in a timeout's message.</param>
    /// <exception cref="InvalidOperationException">An instance has crashed.</exception>
    /// <exception cref="TimeoutException">It does not hold within <see cref="OperationTimeout"/>.</exception>
    public async Task WaitUntilAsync(
        string what, Func<Task<bool>> condition, CancellationToken cancellationToken = default)
    {
        var begun = TimeProvider.System.GetTimestamp();
        Task<bool>? attempt = null;
        Exception? failure = null;
        while (TimeProvider.System.GetElapsedTime(begun) < OperationTimeout)
        {
            if (Instances.FirstOrDefault(static one => one.Crash is not null) is { Crash: { } crash } crashed)
            {
                throw new InvalidOperationException($"{crashed} crashed: {crash.Message}", crash);
            }

            await RestartExitedAsync(cancellationToken).ConfigureAwait(false);

            // The condition may itself be waiting for a restart.
            attempt ??= Task.Run(condition, cancellationToken).Observed();
            await Task.WhenAny(attempt, Task.Delay(Pause, cancellationToken)).ConfigureAwait(false);
            if (attempt.IsCompleted)
            {
                if (attempt.IsCompletedSuccessfully && await attempt.ConfigureAwait(false))
                {
                    return;
                }

                (failure, attempt) = (attempt.Exception?.InnerException ?? failure, null);
            }

            await Task.Delay(Pause, cancellationToken).ConfigureAwait(false);
        }

        var views = string.Join('\n', Instances.Select(ViewOf));
        throw new TimeoutException($"waited {OperationTimeout} for {what}\n{views}", failure);
    }

    /// <summary>
    /// Waits like <see cref="WaitUntilAsync"/> until all instances are up in one Akka cluster, apart from those that
    /// the test has killed or stopped.
    /// </summary>
    /// <inheritdoc cref="WaitUntilAsync" path="/exception"/>
    public Task WaitForAkkaClusterAsync(CancellationToken cancellationToken = default)
        => WaitUntilAsync("one Akka cluster", () => Task.FromResult(IsOneAkkaCluster()), cancellationToken);

    /// <summary>Waits until an instance holds a lock or leads an election, and returns it.</summary>
    /// <param name="name">Its name, which for a leader service begins with <c>leaders/</c>.</param>
    /// <inheritdoc cref="WaitUntilAsync" path="/exception"/>
    public async Task<EtcdMember> HolderAsync(Bytes name, CancellationToken cancellationToken = default)
    {
        EtcdMember? holder = null;
        await WaitUntilAsync($"a holder of {name}", () => Task.FromResult(Find()), cancellationToken)
            .ConfigureAwait(false);
        return holder!;

        bool Find() => (holder = Instances.FirstOrDefault(one => one.Holds(name))) is not null;
    }

    // Compares identities, because a killed instance is listed as up for some seconds beside its successor.
    private bool IsOneAkkaCluster()
    {
        if (Instances.Any(static one => one.HasExited))
        {
            return false;
        }

        var nodes = Instances.Where(static one => one.IsRunning).Select(static one => Cluster.Get(one.System)).ToList();
        var all = nodes.Select(static node => node.SelfUniqueAddress).ToHashSet();
        return nodes.Select(static node => node.State).All(state => state.Unreachable.IsEmpty && all.SetEquals(
            state.Members.Where(static one => one.Status == MemberStatus.Up).Select(static one => one.UniqueAddress)));
    }

    private static string ViewOf(EtcdMember instance)
    {
        if (!instance.IsRunning || !instance.System.Settings.HasCluster)
        {
            return instance.IsRunning ? $"{instance} runs" : $"{instance} is not running";
        }

        var node = Cluster.Get(instance.System);
        var state = node.State;
        var members = state.Members.Select(member =>
            $"{member.Address.Port} {member.Status}{(state.Unreachable.Contains(member) ? " (unreachable)" : "")}");
        return $"{instance} at port {node.SelfAddress.Port} sees [{string.Join(", ", members)}]";
    }

    // Without a quorum, an application's start may time out, which would count as a crash.
    private Task RestartExitedAsync(CancellationToken cancellationToken) => Task.WhenAll(Instances
        .Where(one => one.HasExited && one.Crash is null
            && Members.Count(member => member == one || !IsCut(one, member)) > Members.Count / 2)
        .Select(one => one.StartAsync(cancellationToken)));

    private bool IsCut(EtcdMember one, EtcdMember other)
        => _links.IsCut(one.Id, other.Id) || _links.IsCut(other.Id, one.Id);
}
