using ActorEtcd.Messages;

namespace ActorEtcd.Host.Standby.Promotion;

/// <summary>What <c>etcdctl standby status</c> reports of an unpromoted standby. Each problem says what to do.</summary>
internal static class StandbyProblems
{
    private static readonly TimeSpan LagMax = TimeSpan.FromSeconds(10);

    public static async Task<List<string>> ListAsync(StandbyStatus status, IPromotionStandby standby, IPromotionSource source, CancellationToken cancellationToken)
    {
        var state = StandbyCluster.StateOf(status.State);
        List<string> problems = [.. standby.Obstacles()];
        if (state.Phase == StandbyPhase.Promoting)
        {
            problems.Add(state.Drained > 0 && status.Revision > state.Drained
                ? "the source accepts writes again, because its alarms were disarmed; do not stop it, and run 'etcdctl standby promote' again or with --abort"
                : state.Advice);
        }

        if (status.SourceError.Length > 0)
        {
            problems.Add($"cannot use the source: {status.SourceError}; check it and the --standby flags");
            return problems;
        }

        if (status.FollowerError.Length > 0)
        {
            problems.Add($"cannot follow the source: {status.FollowerError}");
        }

        if (state.Phase == StandbyPhase.Following && status.Lag > LagMax)
        {
            problems.Add($"the standby is {(long)status.Lag.TotalSeconds} s behind; check its disks and its network to the source");
        }

        if (state.Phase is StandbyPhase.Following or StandbyPhase.Diverged)
        {
            var fence = new Fence(source, standby.Id);
            try
            {
                var alarms = await source.AlarmsAsync(cancellationToken).ConfigureAwait(false);
                problems.AddRange(fence.Obstacles(alarms));
                if (alarms.Any(fence.IsOwn))
                {
                    problems.Add("the source rejects writes, because an attempt has left its fence; run 'etcdctl standby promote --abort'");
                }
            }
            catch (PromotionException failure)
            {
                problems.Add($"cannot list the source's alarms: {failure.Message}");
            }
        }

        return problems;
    }
}
