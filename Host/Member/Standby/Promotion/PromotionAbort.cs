using ActorEtcd.Messages;

namespace ActorEtcd.Host.Member.Standby.Promotion;

/// <summary>
/// Ends an unfinished promotion and makes the source writable again. It lifts only the fences of recorded attempts, and forgets them last,
/// so it can be repeated.
/// </summary>
internal sealed class PromotionAbort(IPromotionStandby standby, IPromotionSource source)
{
    private const int LiftsMax = 3;

    /// <param name="only">The attempt to end, which the caller has started or found recorded; null for whichever is running.</param>
    /// <returns>The outcome, for the operator.</returns>
    public async Task<string> RunAsync(ulong? only, CancellationToken cancellationToken)
    {
        var before = await ReadUnpromotedAsync(cancellationToken).ConfigureAwait(false);
        bool aborts = before.Phase == StandbyPhase.Promoting && (only ?? before.Attempt) == before.Attempt;
        ulong successor = Fence.NewAttempt();
        if (aborts)
        {
            // With a stopped source, an abort would only discard the record of the drain, which is the other way out.
            await AlarmsAsync(cancellationToken).ConfigureAwait(false);
            await standby.SupersedeAsync(before.Attempt, successor, cancellationToken).ConfigureAwait(false);
        }

        var state = await ReadUnpromotedAsync(cancellationToken).ConfigureAwait(false);
        var fence = new Fence(source, standby.Id);
        if (state.Phase == StandbyPhase.Promoting && state.Attempt != successor)
        {
            // Another abort may have forgotten the caller's attempt before it raised its fence, which only the caller can lift then.
            await LiftAsync(fence, only is { } own && own != state.Attempt ? [own] : [], cancellationToken).ConfigureAwait(false);
            throw new PromotionException("another promotion or abort has started, and the fence stays for it");
        }

        // None of these is running, and none ever starts again.
        ulong[] ended = [.. before.Recorded, .. state.Recorded, only ?? successor];
        var others = await LiftAsync(fence, ended, cancellationToken).ConfigureAwait(false);
        if (state.Phase == StandbyPhase.Promoting)
        {
            await standby.AbortAsync(successor, cancellationToken).ConfigureAwait(false);
        }

        string outcome = aborts ? "The promotion is aborted." : "No promotion is running.";
        if (only is null && fence.Obstacles(others.Where(alarm => fence.IsUnrecorded(alarm, ended)), ended).FirstOrDefault() is { } doubt)
        {
            throw new PromotionException($"{outcome} But {doubt}.");
        }

        return fence.Obstacles(others, ended).FirstOrDefault() is { } other
            ? $"{outcome} No attempt that this standby has recorded fences the source, but {other}."
            : $"{outcome} {await DescribeSourceAsync(cancellationToken).ConfigureAwait(false)}";
    }

    /// <summary>Returns the source's alarms once it lists none of the attempts. A run that was aborted may still be raising its own.</summary>
    private async Task<IReadOnlyList<AlarmMember>> LiftAsync(Fence fence, ulong[] attempts, CancellationToken cancellationToken)
    {
        for (int round = 0; ; round++)
        {
            var alarms = await AlarmsAsync(cancellationToken).ConfigureAwait(false);
            if (!alarms.Any(alarm => fence.IsOf(alarm, attempts)))
            {
                return alarms;
            }

            if (round == LiftsMax)
            {
                throw new PromotionException("the source still lists this standby's alarms; run 'etcdctl standby promote --abort' again");
            }

            await fence.LiftAsync(alarms, attempts, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<string> DescribeSourceAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await source.IsFencedAsync(cancellationToken).ConfigureAwait(false)
                ? "But the source still rejects writes; run 'etcdctl standby status'."
                : "The source accepts writes.";
        }
        catch (PromotionException failure)
        {
            return $"This standby's fence is lifted, but a write could not be tried: {failure.Message}";
        }
    }

    private async Task<PromotionState> ReadUnpromotedAsync(CancellationToken cancellationToken)
    {
        var state = await standby.ReadAsync(cancellationToken).ConfigureAwait(false);

        // A detached cluster has not replaced the source, which a promotion that raced with the detachment may have fenced.
        return state is { Phase: StandbyPhase.Promoted, IsDetached: false }
            ? throw new PromotionException("the standby is promoted and may have accepted writes; to go back, restore a snapshot of it into etcd")
            : state;
    }

    private async Task<IReadOnlyList<AlarmMember>> AlarmsAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await source.AlarmsAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (PromotionException failure)
        {
            throw new PromotionException($"{failure.Message}; {(failure.IsTransient ? "start the source" : "check the source and the --standby flags")}, then run 'etcdctl standby promote --abort'");
        }
    }
}
