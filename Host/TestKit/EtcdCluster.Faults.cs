namespace ActorEtcd.TestKit;

/// <summary>Seeded schedules of faults.</summary>
public sealed partial class EtcdCluster
{
    /// <summary>Longer than the default TTL of locks and leases.</summary>
    private static readonly TimeSpan FaultDuration = TimeSpan.FromSeconds(15);

    /// <summary>
    /// Injects one fault after another, chosen by <see cref="Random"/>. Each hits one instance, or a member and a
    /// client. It is then healed, and instances that have stopped are started, as an orchestrator would.
    /// </summary>
    /// <returns>A line for each fault.</returns>
    /// <exception cref="InvalidOperationException">
    /// A check failed, an instance crashed, or the store did not serve again. The message has the seed and the faults.
    /// </exception>
    public async Task<IReadOnlyList<string>> RunFaultsAsync(
        EtcdFaultSchedule? schedule = null, CancellationToken cancellationToken = default)
    {
        schedule ??= new EtcdFaultSchedule();
        ArgumentOutOfRangeException.ThrowIfNegative(schedule.Rounds);
        ArgumentOutOfRangeException.ThrowIfZero(schedule.Faults.Count);

        // A source of its own, because the checks may draw a varying amount of numbers.
        var random = new Random(Random.Next());
        var earlier = Instances.ToDictionary(static one => one, static one => one.ExitsBeforeStart);
        EtcdFault[] faults = [.. schedule.Faults];
        List<string> steps = [];
        try
        {
            ThrowIfCrashed();
            for (var round = 0; round < schedule.Rounds; round++)
            {
                if (round % faults.Length == 0)
                {
                    random.Shuffle(faults);
                }

                var (fault, victims) = (faults[round % faults.Length], PickVictims(random));
                steps.Add($"{round + 1}. {fault} {string.Join<EtcdMember>(" and ", victims)}");
                await InjectAsync(fault, victims, cancellationToken).ConfigureAwait(false);
                await CheckAsync(schedule.DuringFault?.Invoke(victims) ?? Task.Delay(FaultDuration, cancellationToken))
                    .ConfigureAwait(false);
                Heal();
                await RecoverAsync(ThrowIfCrashed, cancellationToken).ConfigureAwait(false);
                await CheckAsync(schedule.AfterFault?.Invoke() ?? Task.CompletedTask).ConfigureAwait(false);
            }

            return steps;
        }
        catch (Exception failure)
        {
            var lines = steps.Concat(Exits().Select(static found => $"{found.Name} exited: {found.Exit.Reason}"));
            var report = $"{failure.Message}\nFaults with seed {_options.Seed}:\n{string.Join('\n', lines)}";
            throw cancellationToken.IsCancellationRequested
                ? new OperationCanceledException(report, failure, cancellationToken)
                : new InvalidOperationException(report, failure);
        }

        IEnumerable<(string Name, EtcdExit Exit)> Exits() => Instances.SelectMany(
            one => one.Exits.Skip(earlier.GetValueOrDefault(one)), static (one, exit) => (one.Name, exit));

        // A check may be waiting for an instance that has crashed.
        async Task CheckAsync(Task check)
        {
            do
            {
                await check.WaitAsync(Pause, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                cancellationToken.ThrowIfCancellationRequested();
                ThrowIfCrashed();
            }
            while (!check.IsCompleted);

            await check.ConfigureAwait(false);
            ThrowIfCrashed();
        }

        void ThrowIfCrashed()
        {
            if (Exits().FirstOrDefault(static found => found.Exit.Exception is not null) is (var name, { } crash))
            {
                throw new InvalidOperationException($"{name} crashed: {crash.Exception!.Message}", crash.Exception);
            }
        }
    }

    private EtcdMember[] PickVictims(Random random)
    {
        return Clients.Count == 0 || random.Next(2) == 0 ? [Pick(Instances)] : [Pick(Members), Pick(Clients)];

        EtcdMember Pick(IReadOnlyList<EtcdMember> instances) => instances[random.Next(instances.Count)];
    }

    private Task InjectAsync(EtcdFault fault, EtcdMember[] victims, CancellationToken cancellationToken)
    {
        switch (fault)
        {
            case EtcdFault.Partition:
                Partition(victims);
                return Task.CompletedTask;
            case EtcdFault.Pause:
                Array.ForEach(victims, static victim => victim.Pause());
                return Task.CompletedTask;
            case EtcdFault.Stop:
                return Task.WhenAll(victims.Select(victim => victim.StopAsync(cancellationToken)));
            case EtcdFault.Wipe when Members.Count >= 3:
                return Task.WhenAll(victims.Select(static one => one.IsClientOnly ? one.KillAsync() : one.WipeAsync()));
            default:
                return Task.WhenAll(victims.Select(static victim => victim.KillAsync()));
        }
    }

    // An instance may stop only now, when it learns that it was downed.
    private async Task RecoverAsync(Action throwIfCrashed, CancellationToken cancellationToken)
    {
        var begun = TimeProvider.System.GetTimestamp();
        while (true)
        {
            throwIfCrashed();
            await Task.WhenAll(Instances.Select(one => one.StartAsync(cancellationToken))).ConfigureAwait(false);
            using var attempt = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            attempt.CancelAfter(FaultDuration);
            var serving = Task.WhenAll(Instances.Select(async instance =>
            {
                await instance.WaitUntilServingAsync(attempt.Token).ConfigureAwait(false);
                await instance.Etcd.GetAsync("health", attempt.Token).ConfigureAwait(false);
            }));
            await serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (serving.IsCompletedSuccessfully)
            {
                return;
            }

            if (TimeProvider.System.GetElapsedTime(begun) > OperationTimeout)
            {
                throw new TimeoutException($"not all instances serve after {OperationTimeout}", serving.Exception);
            }

            await Task.Delay(Pause, cancellationToken).ConfigureAwait(false);
        }
    }
}
