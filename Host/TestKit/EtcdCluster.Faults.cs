using ActorEtcd.Messages;

namespace ActorEtcd.TestKit;

/// <summary>Seeded schedules of faults.</summary>
public sealed partial class EtcdCluster
{
    /// <summary>Longer than the default TTL of locks and leases.</summary>
    private static readonly TimeSpan FaultDuration = TimeSpan.FromSeconds(15);

    /// <summary>For faults that take effect at the next request, and not after a timeout.</summary>
    private static readonly TimeSpan RequestFaultDuration = TimeSpan.FromSeconds(3);

    /// <summary>How long a fault of the persistence plug-in waits for the actors' next snapshots.</summary>
    private static readonly TimeSpan SnapshotWaitMax = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan Latency = TimeSpan.FromMilliseconds(50);

    /// <summary>How long the victims' calls are held apart, before a fault and after it.</summary>
    private static readonly TimeSpan GapDuration = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The default schedule begins with these. A write whose reply was dropped could make up for a lost update, and the
    /// application needs some time to take the lock whose holder is paused. A short schedule still has the outage.
    /// </summary>
    private static readonly EtcdFault[] FirstFaults =
        [EtcdFault.Delay, EtcdFault.CancelWatches, EtcdFault.DropReplies, EtcdFault.Pause, EtcdFault.Partition];

    /// <summary>An application whose members keep every revision may rely on that.</summary>
    private bool MayCompact => Members.Any(static member =>
        member.Node?.Settings.AutoCompaction is { CompactsNearQuota: true } or { HasRetention: true });

    /// <summary>
    /// Injects one fault after another, chosen by <see cref="Random"/>. Most hit one instance, or a member and a
    /// client. Each is then healed, and instances that have stopped are started, as an orchestrator would.
    /// </summary>
    /// <returns>A line for each fault, and after a colon what the application experienced in its round.</returns>
    /// <exception cref="InvalidOperationException">
    /// A check failed, an instance crashed, or the store did not serve again. The message has the seed and a timeline.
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
        using var timeline = new FaultTimeline(this);
        try
        {
            ThrowIfCrashed();
            for (var round = 0; round < schedule.Rounds; round++)
            {
                if (round % faults.Length == 0)
                {
                    random.Shuffle(faults);
                }

                var isAimed = schedule.HasDefaultFaults && round < faults.Length;
                faults = isAimed && round == 0 ? [.. FirstFaults.Union(faults)] : faults;
                var fault = faults[round % faults.Length];
                var victims = await ChooseVictimsAsync(schedule, fault, isAimed, random).ConfigureAwait(false);
                var step = $"{round + 1}. {fault} {string.Join<EtcdMember>(" and ", victims)}";
                var duration = DurationOf(fault, victims, isAimed);

                // Each caller then waits behind its next write, so the fault comes between that and its next call.
                EtcdMember[] interrupted = HitsRequests(fault) ? [] : victims;
                await WithGapsAsync(interrupted, afterWrites: 2 * GapDuration, afterReads: default).ConfigureAwait(false);
                timeline.Add(step);
                await InjectAsync(fault, victims, cancellationToken).ConfigureAwait(false);
                await CheckAsync(LastAsync(schedule, fault, victims, duration, cancellationToken)).ConfigureAwait(false);
                if (isAimed && fault == EtcdFault.Kill && MayCompact)
                {
                    Array.ForEach(victims, victim => victim.Faults.Requests.History.CompactOnce(NewestRevision));
                }

                // Applications read their state now, and the store goes on before they act on it.
                await WithGapsAsync(victims, afterWrites: default, afterReads: GapDuration / 2, first: () =>
                {
                    Heal();
                    timeline.Add("healed");
                    return RecoverAsync(ThrowIfCrashed, cancellationToken);
                }).ConfigureAwait(false);
                await CheckAsync(schedule.AfterFault?.Invoke() ?? Task.CompletedTask, restarts: true)
                    .ConfigureAwait(false);
                steps.Add($"{step}: {timeline.EndRound()}");
            }

            return steps;
        }
        catch (Exception failure)
        {
            timeline.EndRound();
            timeline.Add("failed");
            var report = $"{failure.Message}\nFaults with seed {_options.Seed}:\n{timeline}";
            throw cancellationToken.IsCancellationRequested
                ? new OperationCanceledException(report, failure, cancellationToken)
                : new InvalidOperationException(report, failure);
        }

        IEnumerable<(string Name, EtcdExit Exit)> Exits() => Instances.SelectMany(
            one => one.Exits.Skip(earlier.GetValueOrDefault(one)), static (one, exit) => (one.Name, exit));

        async Task WithGapsAsync(EtcdMember[] slow, TimeSpan afterWrites, TimeSpan afterReads, Func<Task>? first = null)
        {
            Array.ForEach(slow, one => (one.Faults.WriteGap, one.Faults.ReadGap) = (afterWrites, afterReads));
            try
            {
                await (first?.Invoke() ?? Task.CompletedTask).ConfigureAwait(false);
                await Task.Delay(slow is [] ? default : GapDuration, cancellationToken).ConfigureAwait(false);
            }
            finally
            {
                Array.ForEach(slow, static one => one.Faults.WriteGap = one.Faults.ReadGap = default);
            }
        }

        // A check may be waiting for an instance that has crashed.
        async Task CheckAsync(Task check, bool restarts = false)
        {
            do
            {
                await check.WaitAsync(Pause, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                cancellationToken.ThrowIfCancellationRequested();
                ThrowIfCrashed();
                await (restarts ? RestartExitedAsync(cancellationToken) : Task.CompletedTask).ConfigureAwait(false);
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

    private static bool Persists(EtcdMember instance) => instance.Faults.JournalTimeout > TimeSpan.Zero;

    private static bool HitsRequests(EtcdFault fault)
        => !TakesOutOfService(fault) && fault is not (EtcdFault.Cut or EtcdFault.FailNode);

    private static bool TakesOutOfService(EtcdFault fault)
        => fault is EtcdFault.Kill or EtcdFault.Stop or EtcdFault.Pause or EtcdFault.Partition or EtcdFault.Wipe;

    private long NewestRevision() => Members.Max(static member => member.Node?.View.Revision ?? 0);

    // A check that was written for the default faults waits for the others to take over from the victims.
    private async Task LastAsync(
        EtcdFaultSchedule schedule, EtcdFault fault, EtcdMember[] victims, TimeSpan duration, CancellationToken stop)
    {
        if (schedule.DuringFault is { } check && (!schedule.HasDefaultFaults || TakesOutOfService(fault)))
        {
            await check(victims).ConfigureAwait(false);
            return;
        }

        var begun = TimeProvider.System.GetTimestamp();
        await Task.Delay(victims is [] ? default : duration, stop).ConfigureAwait(false);
        while (TimeProvider.System.GetElapsedTime(begun) < SnapshotWaitMax && victims.Any(AwaitsActor))
        {
            await Task.Delay(Pause, stop).ConfigureAwait(false);
        }

        // An entity may have saved its last snapshot at another instance.
        bool AwaitsActor(EtcdMember victim) => victim.Faults.Persistence.Awaited()
            .Exists(step => Instances.Any(one => one.Faults.Persistence.HasRun(step)));
    }

    private TimeSpan DurationOf(EtcdFault fault, EtcdMember[] victims, bool isAimed) => fault switch
    {
        EtcdFault.Partition when isAimed
            => ApplicationTimeouts.OutageFor(victims, _options.IncludeRemoting, least: FaultDuration),
        EtcdFault.FailRequests => 2 * RequestFaultDuration,
        EtcdFault.FailNode => RequestFaultDuration,
        _ when PersistenceFaults.Includes(fault) && !victims.Any(Persists) => TimeSpan.Zero,
        _ => HitsRequests(fault) ? RequestFaultDuration : FaultDuration,
    };

    private async Task<EtcdMember[]> ChooseVictimsAsync(
        EtcdFaultSchedule schedule, EtcdFault fault, bool isAimed, Random random)
    {
        // Always drawn, so that a seed repeats the later faults whoever holds a role.
        var drawn = PickVictims(fault, random);
        if (schedule.Victims is { } choose && await choose(fault).ConfigureAwait(false) is { Length: > 0 } chosen)
        {
            return fault != EtcdFault.Cut || chosen.Length == 2
                ? chosen
                : throw new ArgumentException($"{nameof(schedule.Victims)} must return two instances for a cut");
        }

        return fault switch
        {
            EtcdFault.Partition when isAimed => AimOutage(await LeaderAsync().ConfigureAwait(false), [.. drawn.Skip(1)]),
            EtcdFault.Pause when isAimed && drawn.Concat(Instances).FirstOrDefault(IsHolder) is { } holder => [holder],
            _ => drawn,
        };

        static bool IsHolder(EtcdMember instance) => instance.Holds(name: null);
    }

    // A second member would cost the quorum, so one that persists takes the leader's place.
    private EtcdMember[] AimOutage(EtcdMember leader, EtcdMember[] clients)
    {
        EtcdMember[] usual = [leader, .. clients];
        return usual.Concat(Instances).FirstOrDefault(Persists) switch
        {
            null => usual,
            { IsClientOnly: true } client => [leader, client],
            var member => [member, .. clients],
        };
    }

    private EtcdMember[] PickVictims(EtcdFault fault, Random random)
    {
        if (fault == EtcdFault.Cut)
        {
            var one = Pick(Members);
            return Instances.Count > 1 ? [one, Pick([.. Instances.Except([one])])] : [];
        }

        return HitsRequests(fault) ? [.. Instances]
            : fault == EtcdFault.FailNode ? [Pick(Members)]
            : Clients.Count == 0 || random.Next(2) == 0 ? [Pick(Instances)]
            : [Pick(Members), Pick(Clients)];

        EtcdMember Pick(IReadOnlyList<EtcdMember> instances) => instances[random.Next(instances.Count)];
    }

    private Task InjectAsync(EtcdFault fault, EtcdMember[] victims, CancellationToken cancellationToken)
    {
        Action<EtcdMember>? hit = fault switch
        {
            EtcdFault.Pause => static victim => victim.Pause(),
            EtcdFault.DropReplies => static victim => victim.DropReplies(),
            EtcdFault.CancelWatches => static victim => victim.CancelWatches(),
            EtcdFault.FailWatches => static victim => victim.Faults.WatchEnd = EtcdError.WatchCanceled,
            EtcdFault.FailRequests => static victim => victim.Faults.Requests.IsFlaky = true,
            EtcdFault.FillStore => static victim => victim.Faults.Requests.IsFull = true,
            EtcdFault.FailNode => static victim => victim.FailNode(),
            EtcdFault.Delay => victim => Delay(Latency, victim),
            EtcdFault.Compact => Compact,
            _ when PersistenceFaults.Includes(fault) => victim => victim.Faults.Persistence.Begin(fault),
            _ => null,
        };
        switch (fault)
        {
            case var _ when hit is not null:
                Array.ForEach(victims, hit);
                return Task.CompletedTask;
            case EtcdFault.Partition:
                Partition(victims);
                return Task.CompletedTask;
            case EtcdFault.Cut when victims is [var one, var other]:
                Cut(one, other);
                return Task.CompletedTask;
            case EtcdFault.Stop:
                return Task.WhenAll(victims.Select(victim => victim.StopAsync(cancellationToken)));
            case EtcdFault.Wipe when Members.Count >= 3:
                return Task.WhenAll(victims.Select(static one => one.IsClientOnly ? one.KillAsync() : one.WipeAsync()));
            default:
                return Task.WhenAll(victims.Select(static victim => victim.KillAsync()));
        }
    }

    private void Compact(EtcdMember victim)
    {
        if (MayCompact)
        {
            victim.Faults.Requests.History.KeepCompacting(NewestRevision);
            victim.CancelWatches();
        }
    }

    // An instance may stop only now, when it learns that it was downed.
    private async Task RecoverAsync(Action throwIfCrashed, CancellationToken cancellationToken)
    {
        var begun = TimeProvider.System.GetTimestamp();
        await Task.WhenAll(Members.Select(static member => member.EndNodeFailureAsync())).ConfigureAwait(false);
        while (true)
        {
            throwIfCrashed();
            await Task.WhenAll(Instances.Select(one => one.StartAsync(cancellationToken))).ConfigureAwait(false);
            using var attempt = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            attempt.CancelAfter(FaultDuration);
            var serving = Task.WhenAll(Instances.Select(async instance =>
            {
                await instance.WaitUntilServingAsync(attempt.Token).ConfigureAwait(false);

                // The report counts no failures of this store.
                await instance.Etcd.RetryingStore.RangeAsync(new RangeRequest { Key = "health" }, attempt.Token)
                    .ConfigureAwait(false);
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
