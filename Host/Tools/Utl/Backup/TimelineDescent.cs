using ActorEtcd.Host.Backup;
using ActorEtcd.Host.Restore;

namespace ActorEtcd.Host.Cli.Utl;

/// <summary>
/// Checks that a restored prefix is the past of a running cluster. Ids do not show that: a cluster that was wiped, cloned or put back to
/// a copy keeps them.
/// </summary>
internal static class TimelineDescent
{
    /// <returns>Why the state may not be the cluster's past; null if it is.</returns>
    public static async Task<string?> DoubtAsync(BackupInvocation invocation, BackupTimeline timeline, RestoreTarget target, RestoredState state, PrefixHash prefix)
    {
        if (await prefix.OfClusterAsync(state.Point.Revision, invocation.Interrupted) is { } then)
        {
            if (then != prefix.Of(state.Publish()))
            {
                return DifferenceAt(state.Point.Revision);
            }

            if (target.Time is null)
            {
                return null;
            }
        }

        // Only the timeline knows a compacted revision, or the revision of a time. So it must lead to the cluster's present state.
        var revision = await prefix.PresentRevisionAsync();
        if (await prefix.OfClusterAsync(revision, invocation.Interrupted) is not { } now)
        {
            return $"the cluster compacted revision {revision} while it was being read";
        }

        timeline = await TimelineChoice.AwaitAsync(invocation, timeline, current => current.Ranges is [.., var last] && last.Last.Revision >= revision);
        if (timeline.End.Revision > await prefix.PresentRevisionAsync())
        {
            return $"it goes on to revision {timeline.End.Revision}, which the cluster has not reached";
        }

        try
        {
            using var scratch = new ScratchStore(invocation.ScratchParent(), invocation.Progress);
            var replay = new BackupReplay(invocation.Archive, timeline, scratch.Import, invocation.Progress);
            var present = await replay.RestoreAsync(new RestoreTarget(Revision: revision), invocation.Interrupted);
            return prefix.Of(present.Publish()) == now ? null : DifferenceAt(revision);
        }
        catch (NotRestorableException refusal)
        {
            return $"it does not lead to the cluster's present state ({refusal.Message})";
        }
    }

    private static string DifferenceAt(long revision) => $"at revision {revision}, the two have different keys under the prefix";
}
