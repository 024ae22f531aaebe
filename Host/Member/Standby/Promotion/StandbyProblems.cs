using ActorEtcd.Messages;

namespace ActorEtcd.Host.Member.Standby.Promotion;

/// <summary>What <c>etcdctl standby status</c> reports of an unpromoted standby. Each problem says what to do.</summary>
internal static class StandbyProblems
{
    private const string Disarmed = "the source's fence was removed after the drain; do not stop it, and run 'etcdctl standby promote' again or with --abort";

    private static readonly TimeSpan LagMax = TimeSpan.FromSeconds(10);

    public static async Task<List<string>> ListAsync(StandbyStatus status, IPromotionStandby standby, IPromotionSource source, CancellationToken cancellationToken)
    {
        var state = StandbyCluster.StateOf(status.State);
        List<string> problems = [.. standby.Obstacles()];
        if (state.Phase == StandbyPhase.Promoting)
        {
            problems.Add(state.Drained > 0 && status.Revision > state.Drained ? Disarmed : state.Advice);
        }

        if (status.UsersWait > UserCopier.UsersWaitReported)
        {
            problems.Add($"keys have waited {(long)status.UsersWait.TotalSeconds} s for the source's users" + (state.Phase == StandbyPhase.Promoting
                ? ", which are not copied during a promotion; unless one is running, run 'etcdctl standby promote --abort'"
                : " to be compared or copied; wait for the download, or remove the other problems"));
        }

        if (status.SourceError.Length > 0)
        {
            problems.Add($"cannot use the source: {status.SourceError}; check it and the --standby flags. "
                + "Until then, this standby keeps its former passwords and users");
            return problems;
        }

        if (status.FollowerError.Length > 0)
        {
            problems.Add($"cannot follow the source: {status.FollowerError}");
        }

        if (state.Phase == StandbyPhase.Following && (status.Lag > LagMax || !status.IsLagKnown))
        {
            problems.Add(status.Lag > LagMax
                ? $"the standby is {(status.IsLagKnown ? string.Empty : "at least ")}{(long)status.Lag.TotalSeconds} s behind; check its disks and its network to the source"
                : "this member has not caught up with the source since its start; wait");
        }

        if (state.Phase is StandbyPhase.Following or StandbyPhase.Diverged || (state.Drained > 0 && state.Drained == status.Revision))
        {
            problems.AddRange(await OfAlarmsAsync(state, new Fence(source, standby.Id), source, cancellationToken).ConfigureAwait(false));
        }

        return problems;
    }

    private static async Task<List<string>> OfAlarmsAsync(PromotionState state, Fence fence, IPromotionSource source, CancellationToken cancellationToken)
    {
        try
        {
            var alarms = await source.AlarmsAsync(cancellationToken).ConfigureAwait(false);
            List<string> problems = [.. fence.Obstacles(alarms, state.Recorded)];
            if (state.Drained > 0 ? !fence.IsAmong(alarms, state.Attempt) : alarms.Any(alarm => fence.IsOf(alarm, state.Recorded)))
            {
                problems.Add(state.Drained > 0 ? Disarmed : "the source rejects writes, because an attempt has left its fence; run 'etcdctl standby promote --abort'");
            }

            return problems;
        }
        catch (PromotionException failure)
        {
            return [$"cannot list the source's alarms: {failure.Message}"];
        }
    }
}
