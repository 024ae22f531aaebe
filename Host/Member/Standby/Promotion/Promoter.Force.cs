using ActorEtcd.Messages;
using Kind = ActorEtcd.Host.Protos.Actoretcdpb.PromoteEvent.Types.Kind;

namespace ActorEtcd.Host.Member.Standby.Promotion;

/// <summary><c>--force</c>: does what the source still allows, and promotes without proof that it has stopped.</summary>
internal sealed partial class Promoter
{
    private async Task ForceAsync(PromotionState state, CancellationToken cancellationToken)
    {
        if (state.Phase == StandbyPhase.Loading)
        {
            Refuse(["the standby has no complete copy of the source; restore a backup instead"]);
        }

        if (ListOf(standby.Obstacles()) is { Length: > 0 } obstacles)
        {
            await client.ReportAsync(Kind.Warning, $"--force overrides these checks:{obstacles}").ConfigureAwait(false);
        }

        if (state.Phase == StandbyPhase.Diverged)
        {
            // It has stopped reading its source, which may have been restored again since.
            await TryAsync("read the source's revision", standby.ObserveSourceAsync, cancellationToken)
                .ConfigureAwait(false);
        }

        if (!await ConfirmAsync(DescribeLoss(state)).ConfigureAwait(false))
        {
            return;
        }

        await client.ReportAsync(Kind.Progress, "Trying to fence and drain the source.").ConfigureAwait(false);
        IReadOnlyList<AlarmMember> alarms = [];
        bool mayFence = await TryAsync("fence the source", InspectAsync, cancellationToken).ConfigureAwait(false);
        bool hasUsers = mayFence && state.Phase != StandbyPhase.Diverged
            && await TryAsync("copy the users", limit => CopyUsersAsync(state, alarms, limit), cancellationToken).ConfigureAwait(false);

        // The snapshot may have shown a divergence.
        state = await standby.ReadAsync(cancellationToken).ConfigureAwait(false);

        // Always a new attempt: what an earlier run has recorded is no evidence, because the source may have been disarmed since.
        ulong attempt = Fence.NewAttempt();
        if (state.Phase != StandbyPhase.Diverged)
        {
            await standby.BeginAsync(attempt, [], cancellationToken).ConfigureAwait(false);
        }

        long? drained = mayFence ? await TryDrainAsync(attempt, cancellationToken).ConfigureAwait(false) : null;
        hasUsers = hasUsers && drained is not null && await TryAsync("confirm the users", ConfirmUsersAsync, cancellationToken).ConfigureAwait(false);
        await client.ReportAsync(Kind.StopSource, "Make sure that no client reaches the source.").ConfigureAwait(false);
        if (options.ClientsCutOff)
        {
            await client.AwaitAcknowledgementAsync().ConfigureAwait(false);
        }

        if (drained is { } revision && await IsUnrefutedAsync(attempt, cancellationToken).ConfigureAwait(false) && revision == standby.Revision)
        {
            // Unlike a forced promotion, this fails if another operator has aborted the attempt and lifted its fence.
            await standby.CompleteAsync(attempt, revision, cancellationToken).ConfigureAwait(false);
            string loss = hasUsers
                ? "No v3 write was lost."
                : "No v3 key or lease was lost, but the latest changes of users, roles and passwords may be missing; review them.";
            await client.ReportAsync(
                Kind.Done,
                $"Promoted at revision {revision}. {loss} The source is fenced, but would still serve reads and renew leases, and may accept v2 writes. "
                + $"Keep it stopped. {DescribeWrites(standby)}")
                .ConfigureAwait(false);
            return;
        }

        if (await standby.ForceAsync(attempt, BumpOf(state), cancellationToken).ConfigureAwait(false) is { Count: > 0 } unknown)
        {
            await client.ReportAsync(Kind.Warning, DescribeUnknownTtls(unknown)).ConfigureAwait(false);
        }

        await client.ReportAsync(
            Kind.Done,
            $"Promoted at revision {standby.Revision}. The source's last writes may be lost. Treat the source as NOT fenced, and never let a client reach it again. "
            + DescribeWrites(standby))
            .ConfigureAwait(false);

        async Task InspectAsync(CancellationToken limit)
        {
            alarms = await source.AlarmsAsync(limit).ConfigureAwait(false);
            if (await source.IsStandbyAsync(limit).ConfigureAwait(false))
            {
                throw new PromotionException($"{SourceIsStandby}; both are left unchanged");
            }
        }
    }

    private async Task CopyUsersAsync(PromotionState state, IReadOnlyList<AlarmMember> alarms, CancellationToken cancellationToken)
    {
        if (alarms.Count > 0)
        {
            throw new PromotionException("the source has an alarm, behind which etcd may not check who changes them");
        }

        if (state.Phase == StandbyPhase.Promoting)
        {
            await standby.AbortAsync(state.Attempt, cancellationToken).ConfigureAwait(false);
        }

        await standby.CopyUsersAsync(cancellationToken).ConfigureAwait(false);
    }

    // They cannot be copied from behind the fence, only compared.
    private async Task ConfirmUsersAsync(CancellationToken cancellationToken)
    {
        if (!await standby.HasSourceUsersAsync(cancellationToken).ConfigureAwait(false))
        {
            throw new PromotionException("they have changed at the source since they were copied, cannot be listed, "
                + "or are those of etcd 3.4, which does not show a new password");
        }
    }

    /// <summary>Whether the source shows the attempt's fence, or has stopped responding.</summary>
    private async Task<bool> IsUnrefutedAsync(ulong attempt, CancellationToken cancellationToken)
    {
        try
        {
            return await TryProbeAsync(attempt, ResumeProbeTimeout, cancellationToken).ConfigureAwait(false) != false;
        }
        catch (PromotionException failure)
        {
            await client.ReportAsync(Kind.Warning, $"Could not confirm the drain, because {failure.Message}").ConfigureAwait(false);
            return false;
        }
    }

    /// <summary>Runs a step that a forced promotion can do without. Returns whether it succeeded; otherwise says why not.</summary>
    private async Task<bool> TryAsync(string what, Func<CancellationToken, Task> step, CancellationToken cancellationToken)
    {
        try
        {
            return await WithinAsync(
                StepTimeout,
                "no result within --step-timeout",
                async limit =>
                {
                    await step(limit).ConfigureAwait(false);
                    return true;
                },
                cancellationToken).ConfigureAwait(false);
        }
        catch (PromotionException failure)
        {
            await client.ReportAsync(Kind.Warning, $"Could not {what}: {failure.Message}").ConfigureAwait(false);
            return false;
        }
    }

    /// <summary>Returns the source's last revision if this run has shown that the standby has all its writes; otherwise says why not.</summary>
    private async Task<long?> TryDrainAsync(ulong attempt, CancellationToken cancellationToken)
    {
        string step = "fence";
        try
        {
            return await WithinAsync(
                StepTimeout,
                "no result within --step-timeout",
                async limit =>
                {
                    await OwnFence.RaiseAsync(attempt, limit).ConfigureAwait(false);
                    step = "drain";
                    AlarmMember[] others = [.. (await source.AlarmsAsync(limit).ConfigureAwait(false)).Where(alarm => OwnFence.IsRival(alarm, [attempt]))];
                    var recorded = await RecordedAsync(others, limit).ConfigureAwait(false);
                    if (others.Any(alarm => OwnFence.IsRival(alarm, recorded)))
                    {
                        throw new PromotionException("another standby may have fenced it; if that one was promoted, it has the later writes, and both accept writes");
                    }

                    // Equal revisions are not enough, because the source may have been restored.
                    return (await DrainAsync(attempt, trusted: null, limit).ConfigureAwait(false)).Revision;
                },
                cancellationToken).ConfigureAwait(false);
        }
        catch (PromotionException failure)
        {
            await client.ReportAsync(Kind.Warning, $"Could not {step} the source: {failure.Message}. It may keep this attempt's alarms.").ConfigureAwait(false);
            return null;
        }
    }

    // A restore or a forced start has raised the source's revision too. After a divergence, the source may be gone
    // before this process has seen by how much.
    private long BumpOf(PromotionState state) => options.BumpRevision == 0 ? 0 : options.BumpRevision + Math.Max(
        standby.HighestSourceRevision - standby.Revision,
        state.Phase == StandbyPhase.Diverged ? options.BumpRevision : 0);

    private string DescribeLoss(PromotionState state)
    {
        string[] lines =
        [
            "--force does not wait for the source. Unless it can be fenced and drained:",
            $"its writes after revision {standby.Revision} are lost, and so are its latest changes of leases and users",
            "a lock that was acquired in that time can get a second holder until its lease would have expired",
            "a lease whose TTL has not been copied yet gets one hour, and is listed",
            "if the source returns, both sides accept writes",
            options.BumpRevision > 0
                ? $"the revision rises by {BumpOf(state)} and the history is compacted, so that watchers reload and fencing tokens keep increasing"
                : "the lost revisions are used again, so watchers can miss events and fencing tokens can repeat",
            .. state.Phase == StandbyPhase.Diverged ? ["the standby has DIVERGED, so its data may differ from the source's"] : Array.Empty<string>(),
            .. state.Drained > 0 && state.Drained == standby.Revision
                ? ["an earlier run drained the source; if its alarms were not disarmed since, promote without --force to keep the revisions"]
                : Array.Empty<string>(),
        ];
        return string.Join("\n  - ", lines);
    }
}
