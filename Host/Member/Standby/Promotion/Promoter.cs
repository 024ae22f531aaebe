using ActorEtcd.Host.Protos.Actoretcdpb;
using ActorEtcd.Messages;
using Kind = ActorEtcd.Host.Protos.Actoretcdpb.PromoteEvent.Types.Kind;

namespace ActorEtcd.Host.Member.Standby.Promotion;

/// <summary>
/// One run of <c>etcdctl standby promote</c>. It may end at any step, and several may run at once. At most one side is writable,
/// because the standby's log orders the steps: an attempt is recorded before its fence is raised, the fence is lifted only after the
/// attempt can no longer complete, and only a completed attempt makes the standby writable.
/// </summary>
internal sealed partial class Promoter(IPromotionStandby standby, IPromotionSource source, IPromotionOperator client, PromoteRequest options, TimeProvider time)
{
    public const string AlreadyPromoted = "The standby is already promoted.";

    private const string SourceIsStandby = "it is itself a standby, and the cluster that it follows may accept writes";
    private const int ListedLeasesMax = 20;

    private static readonly TimeSpan ResumeProbeTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan FenceCheckInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan ReminderInterval = TimeSpan.FromSeconds(5);

    private long _fencedAt;

    // Not cached: a member that lags learns the id only when it reads the state.
    private Fence OwnFence => new(source, standby.Id);

    private TimeSpan StepTimeout => TimeSpan.FromMilliseconds(options.StepTimeoutMilliseconds);

    public static string DescribeUnknownTtls(IReadOnlyList<LeaseId> leases)
        => $"The TTL of {leases.Count} leases is unknown, so they get one hour: {string.Join(", ", leases.Take(ListedLeasesMax).Select(static id => $"{id.Value:x16}"))}"
            + $"{(leases.Count > ListedLeasesMax ? " and more" : string.Empty)}. If a holder has gone, free its keys with 'etcdctl lease revoke'.";

    /// <summary>Says whether a promoted or detached cluster takes writes, as far as this member can tell.</summary>
    public static string DescribeWrites(IPromotionStandby standby)
        => ListOf(standby.Obstacles()) is { Length: > 0 } list ? $"The cluster may reject writes:{list}" : "The cluster accepts writes.";

    /// <exception cref="PromotionException">The promotion failed. The message says how to continue.</exception>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var state = await standby.ReadAsync(cancellationToken).ConfigureAwait(false);
        if (state.IsDetached)
        {
            throw new PromotionException(state.Advice);
        }

        if (state.Phase == StandbyPhase.Promoted)
        {
            await client.ReportAsync(Kind.Done, AlreadyPromoted).ConfigureAwait(false);
            return;
        }

        try
        {
            await (options.Force ? ForceAsync(state, cancellationToken) : PromoteAsync(state, cancellationToken)).ConfigureAwait(false);
        }
        catch (PromotionException failure)
        {
            throw new PromotionException($"{failure.Message}\n{await AdviceAsync(cancellationToken).ConfigureAwait(false)}");
        }
    }

    private static string ListOf(IEnumerable<string> obstacles) => string.Concat(obstacles.Select(static obstacle => $"\n  - {obstacle}"));

    private static void Refuse(IEnumerable<string> obstacles)
    {
        if (ListOf(obstacles) is { Length: > 0 } list)
        {
            throw new PromotionException($"cannot promote:{list}");
        }
    }

    private async Task<T> WithinAsync<T>(TimeSpan timeout, string what, Func<CancellationToken, Task<T>> step, CancellationToken cancellationToken)
    {
        using var timer = new CancellationTokenSource(timeout, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellationToken);
        try
        {
            return await step(limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new PromotionException(what) { IsTransient = true };
        }
    }

    private async Task<string> AdviceAsync(CancellationToken cancellationToken)
    {
        try
        {
            return (await standby.ReadAsync(cancellationToken).ConfigureAwait(false)).Advice;
        }
        catch (PromotionException)
        {
            return "At most one side accepts v3 writes. When the standby has a leader, 'etcdctl standby status' says how to continue.";
        }
    }

    private async Task PromoteAsync(PromotionState state, CancellationToken cancellationToken)
    {
        if (state.Drained > 0)
        {
            state = await ResumeAsync(state, cancellationToken).ConfigureAwait(false);
        }

        if (state.Drained > 0)
        {
            Refuse(standby.Obstacles());
            await client.ReportAsync(Kind.Progress, $"An earlier run fenced the source and drained it at revision {state.Drained}.").ConfigureAwait(false);
            if (await ConfirmAsync(usersSince: "since the earlier run").ConfigureAwait(false))
            {
                await FinishAsync(state, cancellationToken).ConfigureAwait(false);
            }

            return;
        }

        await CheckAsync(state, cancellationToken).ConfigureAwait(false);
        if (await source.IsStandbyAsync(cancellationToken).ConfigureAwait(false))
        {
            Refuse([$"the source cannot be fenced: {SourceIsStandby}; promote the source instead"]);
        }

        await client.ReportAsync(Kind.Progress, "Comparing the hashes of both sides.").ConfigureAwait(false);
        long start = time.GetTimestamp();
        long verified = await standby.VerifyAsync(cancellationToken).ConfigureAwait(false);
        long? trusted = time.GetElapsedTime(start).TotalMilliseconds < options.VerifyLimitMilliseconds ? null : verified;
        await client.ReportAsync(Kind.Progress, $"All checks passed. The hashes are equal at revision {verified}.").ConfigureAwait(false);
        if (!await ConfirmAsync().ConfigureAwait(false))
        {
            return;
        }

        if (state.Phase == StandbyPhase.Promoting)
        {
            await client.ReportAsync(
                Kind.Warning,
                "Undoing the unfinished attempt, because users are not copied during one. Review them afterwards: etcd may not check who changes them behind a fence.")
                .ConfigureAwait(false);
            await new PromotionAbort(standby, source).RunAsync(state.Attempt, cancellationToken).ConfigureAwait(false);
        }

        await client.ReportAsync(Kind.Progress, "Copying users.").ConfigureAwait(false);
        await standby.CopyUsersAsync(cancellationToken).ConfigureAwait(false);

        // The confirmation and a snapshot may have taken long.
        var urls = await CheckAsync(state, cancellationToken).ConfigureAwait(false);
        await FinishAsync(await FenceAndDrainAsync(urls, trusted, cancellationToken).ConfigureAwait(false), cancellationToken).ConfigureAwait(false);
    }

    // The recorded drain counts unless the source shows that its fence has gone. The source may have been stopped since.
    private async Task<PromotionState> ResumeAsync(PromotionState state, CancellationToken cancellationToken)
    {
        bool? holds = standby.Revision > state.Drained ? false : await TryProbeAsync(state.Attempt, ResumeProbeTimeout, cancellationToken).ConfigureAwait(false);
        if (holds is null)
        {
            await client.ReportAsync(
                Kind.Warning,
                "The source does not respond, so this run could not check its fence. If its alarms were disarmed since the drain, its later writes are lost.")
                .ConfigureAwait(false);
        }

        if (holds != false)
        {
            return state;
        }

        if (options.DryRun)
        {
            return state with { Drained = 0 };
        }

        await DiscardAsync(state.Attempt, cancellationToken).ConfigureAwait(false);
        return await standby.ReadAsync(cancellationToken).ConfigureAwait(false);
    }

    // The record of the drain must go even if the source stops responding now.
    private async Task DiscardAsync(ulong attempt, CancellationToken cancellationToken)
    {
        ulong successor = Fence.NewAttempt();
        await standby.SupersedeAsync(attempt, successor, cancellationToken).ConfigureAwait(false);
        await RollBackAsync(successor).ConfigureAwait(false);
    }

    /// <summary>Whether the attempt's fence holds; null if the source does not respond.</summary>
    /// <exception cref="PromotionException">The source responds, but does not tell.</exception>
    private async Task<bool?> TryProbeAsync(ulong attempt, TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            return await WithinAsync(timeout, "no response", limit => OwnFence.HoldsAsync(attempt, limit), cancellationToken).ConfigureAwait(false);
        }
        catch (PromotionException failure)
        {
            return failure.IsTransient ? null : throw new PromotionException($"the fence cannot be checked: {failure.Message}; check the source and the --standby flags");
        }
    }

    // An attempt is recorded before it raises alarms, so the state is read after they were listed.
    private async Task<IReadOnlyCollection<ulong>> RecordedAsync(IReadOnlyList<AlarmMember> listed, CancellationToken cancellationToken)
        => listed.Count == 0 ? [] : (await standby.ReadAsync(cancellationToken).ConfigureAwait(false)).Recorded;

    /// <summary>Returns the URLs at which the source's stop can be observed.</summary>
    private async Task<IReadOnlyList<string>> CheckAsync(PromotionState state, CancellationToken cancellationToken)
    {
        Refuse(standby.Obstacles());
        var alarms = await source.AlarmsAsync(cancellationToken).ConfigureAwait(false);
        var recorded = await RecordedAsync(alarms, cancellationToken).ConfigureAwait(false);
        List<string> obstacles = [.. OwnFence.Obstacles(alarms, recorded)];
        if (state.Phase != StandbyPhase.Promoting && alarms.Any(alarm => OwnFence.IsOf(alarm, recorded)))
        {
            obstacles.Add("the source is fenced by another attempt; if none is running, run 'etcdctl standby promote --abort'");
        }

        IReadOnlyList<string> urls = [];
        if (!options.ClientsCutOff)
        {
            (urls, var unobserved) = await source.ObserveAsync(cancellationToken).ConfigureAwait(false);
            obstacles.AddRange(unobserved.Select(static member =>
                $"the standby could not tell when source member {member} has stopped; start or remove it, or see --clients-cut-off"));
        }

        Refuse(obstacles);
        await WithinAsync(StepTimeout, "the standby has not caught up; see 'etcdctl standby status'", standby.CatchUpAsync, cancellationToken)
            .ConfigureAwait(false);
        return urls;
    }

    private async Task<bool> ConfirmAsync(string? loss = null, string usersSince = "from now on")
    {
        string[] lines =
        [
            "These do not carry over:",
            "v2 keys",
            "member ids, names and URLs; clients need the standby's endpoints and must trust its certificates",
            "TLS settings; if the standby requires client certificates, each client needs one",
            "the remaining time of leases; each starts again with its full TTL",
            "flags, such as the quota and auto-compaction",
            .. standby.IsAuthEnabled ? ["simple tokens, and JWTs unless the standby has the same key; clients must authenticate again"] : Array.Empty<string>(),
            $"changes of users, roles and passwords {usersSince}",
        ];
        await client.ReportAsync(Kind.Warning, string.Join("\n  - ", lines)).ConfigureAwait(false);
        if (loss is not null)
        {
            await client.ReportAsync(Kind.Warning, loss).ConfigureAwait(false);
        }

        if (options.DryRun)
        {
            await client.ReportAsync(Kind.Done, "Dry run: nothing was changed.").ConfigureAwait(false);
            return false;
        }

        await client.ReportAsync(Kind.Confirm, "Promote the standby?").ConfigureAwait(false);
        await client.AwaitAcknowledgementAsync().ConfigureAwait(false);
        return true;
    }

    /// <param name="trusted">The revision of a comparison that is too slow to repeat while writes are paused; null to compare again.</param>
    private async Task<PromotionState> FenceAndDrainAsync(IReadOnlyList<string> urls, long? trusted, CancellationToken cancellationToken)
    {
        ulong attempt = Fence.NewAttempt();
        try
        {
            await standby.BeginAsync(attempt, urls, cancellationToken).ConfigureAwait(false);
            await client.ReportAsync(Kind.Progress, "Fencing the source. Writes pause now.").ConfigureAwait(false);
            _fencedAt = time.GetTimestamp();
            (long drained, bool isVerified) = await WithinAsync(
                StepTimeout,
                "the source was not fenced and drained in time; see 'etcdctl standby status', or raise --step-timeout",
                async limit =>
                {
                    await OwnFence.RaiseAsync(attempt, limit).ConfigureAwait(false);
                    return await DrainAsync(attempt, trusted, limit).ConfigureAwait(false);
                },
                cancellationToken).ConfigureAwait(false);

            await RequireSoleFenceAsync(attempt, cancellationToken).ConfigureAwait(false);
            await standby.MarkDrainedAsync(attempt, drained, cancellationToken).ConfigureAwait(false);
            await client.ReportAsync(Kind.Progress, $"Drained at revision {drained}{(isVerified ? ", with equal hashes" : "")}.").ConfigureAwait(false);
            return new PromotionState(StandbyPhase.Promoting, attempt, drained, [.. urls]);
        }
        catch (Exception failure) when (failure is PromotionException or OperationCanceledException)
        {
            // Nobody was asked to stop the source yet, so the shortest outage is to give it back, even if the client has gone.
            await RollBackAsync(attempt).ConfigureAwait(false);
            throw;
        }
    }

    // Of two standbys that fence one source, at least the second sees the other's alarms here.
    private async Task RequireSoleFenceAsync(ulong attempt, CancellationToken cancellationToken)
    {
        AlarmMember[] others = [.. (await source.AlarmsAsync(cancellationToken).ConfigureAwait(false)).Where(alarm => !OwnFence.IsOf(alarm, [attempt]))];
        if (others.Length == 0)
        {
            return;
        }

        var state = await standby.ReadAsync(cancellationToken).ConfigureAwait(false);
        Refuse(OwnFence.Obstacles(others, state.Recorded));
        if (state.Phase == StandbyPhase.Promoting && state.Attempt == attempt)
        {
            // The record of the drain forgets the attempts that this one has replaced.
            await OwnFence.LiftAsync(others, state.Recorded, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<(long Revision, bool IsVerified)> DrainAsync(ulong attempt, long? trusted, CancellationToken cancellationToken)
    {
        long drained = await standby.CatchUpAsync(cancellationToken).ConfigureAwait(false);
        if (await standby.CopyLeasesAsync(attempt, cancellationToken).ConfigureAwait(false) is { Count: > 0 } unknown)
        {
            await client.ReportAsync(Kind.Warning, DescribeUnknownTtls(unknown)).ConfigureAwait(false);
        }

        await standby.CopyQuotasAsync(attempt, cancellationToken).ConfigureAwait(false);

        // Older versions of etcd omit the deletes of their compact revision from a watch that lags, and report nothing.
        bool verifies = trusted is not { } revision || await standby.IsSourceCompactedAsync(revision, cancellationToken).ConfigureAwait(false);
        if (verifies && await standby.VerifyAsync(cancellationToken).ConfigureAwait(false) != drained)
        {
            throw new PromotionException("the source's revision changed behind the fence; check whether something disarms its alarms");
        }

        return (drained, verifies);
    }

    private async Task RollBackAsync(ulong attempt)
    {
        try
        {
            string outcome = await new PromotionAbort(standby, source).RunAsync(attempt, CancellationToken.None).ConfigureAwait(false);
            await client.ReportAsync(Kind.Warning, outcome).ConfigureAwait(false);
        }
        catch (PromotionException failure)
        {
            await client.ReportAsync(Kind.Warning, $"Could not undo the attempt: {failure.Message}").ConfigureAwait(false);
        }
    }

    // The fence does not stop reads, watches, lease renewals and v2 writes. A client that stayed would keep a lock that the standby gives away.
    private async Task FinishAsync(PromotionState state, CancellationToken cancellationToken)
    {
        if (!options.ClientsCutOff && state.SourceUrls.IsEmpty)
        {
            throw new PromotionException("this promotion was started with --clients-cut-off; pass that flag again");
        }

        await client.ReportAsync(
            Kind.StopSource,
            options.ClientsCutOff ? "Cutting the clients off from the source." : $"Stop every member of the source now: {string.Join(", ", state.SourceUrls)}")
            .ConfigureAwait(false);
        await AwaitStopAsync(state, cancellationToken).ConfigureAwait(false);
        await standby.CompleteAsync(state.Attempt, state.Drained, cancellationToken).ConfigureAwait(false);
        string pause = _fencedAt == 0 ? "" : $", {(long)time.GetElapsedTime(_fencedAt).TotalMilliseconds} ms after the fence";
        await client.ReportAsync(Kind.Done, $"Promoted at revision {state.Drained}{pause}. Keep the source stopped. {DescribeWrites(standby)}")
            .ConfigureAwait(false);
    }

    private async Task AwaitStopAsync(PromotionState state, CancellationToken cancellationToken)
    {
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var stopped = options.ClientsCutOff ? client.AwaitAcknowledgementAsync() : source.AwaitStopAsync(state.SourceUrls, waiting.Token);
        var guard = GuardAsync(state, waiting.Token, cancellationToken);
        await Task.WhenAny(stopped, guard).ConfigureAwait(false);
        waiting.Cancel();
        try
        {
            await guard.ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // The wait has ended, and the guard has found nothing.
        }

        await stopped.ConfigureAwait(false);
        if (options.ClientsCutOff)
        {
            // The source may still be running. If it is not, this wait lengthens the write pause, so it is short.
            await RequireFenceAsync(state.Attempt, FenceCheckInterval, cancellationToken, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task RequireFenceAsync(ulong attempt, TimeSpan timeout, CancellationToken waiting, CancellationToken cancellationToken)
    {
        if (await TryProbeAsync(attempt, timeout, waiting).ConfigureAwait(false) == false)
        {
            await DiscardAsync(attempt, cancellationToken).ConfigureAwait(false);
            throw new PromotionException("the source's fence was removed, so it may have accepted further writes; do not stop it");
        }
    }

    /// <summary>Runs beside the wait for the source's stop, and throws if that must not go on.</summary>
    private async Task GuardAsync(PromotionState state, CancellationToken waiting, CancellationToken cancellationToken)
    {
        long start = time.GetTimestamp();
        long reminded = start;
        while (true)
        {
            await time.PauseAsync(FenceCheckInterval, waiting).ConfigureAwait(false);
            await RequireFenceAsync(state.Attempt, ResumeProbeTimeout, waiting, cancellationToken).ConfigureAwait(false);
            if (time.GetElapsedTime(start).TotalMilliseconds > options.StopTimeoutMilliseconds)
            {
                throw new PromotionException(options.ClientsCutOff
                    ? "the stop command has not ended within --stop-timeout"
                    : $"the source has not stopped within --stop-timeout: {source.DescribeRunning()}");
            }

            if (!options.ClientsCutOff && time.GetElapsedTime(reminded) > ReminderInterval)
            {
                reminded = time.GetTimestamp();
                await client.ReportAsync(Kind.Progress, $"Waiting for {source.DescribeRunning()}").ConfigureAwait(false);
            }
        }
    }
}
