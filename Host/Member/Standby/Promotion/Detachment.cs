using ActorEtcd.Messages;

namespace ActorEtcd.Host.Member.Standby.Promotion;

/// <summary>Makes a standby an independent cluster. It has no access to the source, and can be repeated.</summary>
internal static class Detachment
{
    /// <returns>The outcome, for the operator.</returns>
    /// <exception cref="PromotionException">The standby cannot be detached.</exception>
    public static async Task<string> RunAsync(IPromotionStandby standby, CancellationToken cancellationToken)
    {
        var state = await standby.ReadAsync(cancellationToken).ConfigureAwait(false);
        if (state.IsDetached)
        {
            return "The cluster is already detached.";
        }

        if (state.Phase is not (StandbyPhase.Following or StandbyPhase.Diverged))
        {
            throw new PromotionException(state.Phase switch
            {
                StandbyPhase.Loading => "the standby has no complete copy of its source yet; wait until 'etcdctl standby status' says following",
                StandbyPhase.Promoting => "a promotion is unfinished and may have fenced the source; run 'etcdctl standby promote --abort' first",
                _ => "the standby has been promoted in place of its source; for a copy, restore a snapshot of it",
            });
        }

        var lengthened = await standby.ForceAsync(StandbyState.DetachAttempt, bumpRevision: 0, cancellationToken).ConfigureAwait(false);
        return $"Detached at revision {standby.Revision}. This is now an independent cluster. Keep the source's clients away from it. {Promoter.DescribeWrites(standby)}"
            + (standby.IsAuthEnabled
                ? "\nIf it has the source's JWT key, the tokens that it issues are valid at the source too. Give it a JWT key of its own with --auth-token."
                : string.Empty)
            + (lengthened.Count > 0 ? $"\n{Promoter.DescribeUnknownTtls(lengthened)}" : string.Empty);
    }
}
