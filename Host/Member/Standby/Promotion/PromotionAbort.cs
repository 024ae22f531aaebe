using ActorEtcd.Messages;

namespace ActorEtcd.Host.Standby.Promotion;

/// <summary>Ends an unfinished promotion and makes the source writable again. It can be repeated.</summary>
internal sealed class PromotionAbort(IPromotionStandby standby, IPromotionSource source)
{
    /// <param name="only">The attempt to end; null for whichever is running.</param>
    /// <returns>The outcome, for the operator.</returns>
    public async Task<string> RunAsync(ulong? only, CancellationToken cancellationToken)
    {
        var state = await ReadUnpromotedAsync(cancellationToken).ConfigureAwait(false);
        bool aborts = state.Phase == StandbyPhase.Promoting && (only ?? state.Attempt) == state.Attempt;
        if (aborts)
        {
            // With a stopped source, an abort would only discard the record of the drain, which is the other way out.
            await AlarmsAsync(cancellationToken).ConfigureAwait(false);
            await standby.AbortAsync(state.Attempt, cancellationToken).ConfigureAwait(false);
        }

        // An attempt is recorded before its alarms are raised. So if none is running after the listing, every listed alarm is obsolete.
        var alarms = await AlarmsAsync(cancellationToken).ConfigureAwait(false);
        if ((await ReadUnpromotedAsync(cancellationToken).ConfigureAwait(false)).Phase == StandbyPhase.Promoting)
        {
            throw new PromotionException("another promotion has started, and the fence stays for it");
        }

        var fence = new Fence(source, standby.Id);
        await fence.LiftAsync(alarms, cancellationToken).ConfigureAwait(false);
        string outcome = aborts ? "The promotion is aborted." : "No promotion is running.";
        return fence.Obstacles(alarms).FirstOrDefault() is { } other
            ? $"{outcome} This standby does not fence the source, but {other}."
            : $"{outcome} {await DescribeSourceAsync(cancellationToken).ConfigureAwait(false)}";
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
            throw new PromotionException($"{failure.Message}; start the source, then run 'etcdctl standby promote --abort'");
        }
    }
}
