using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Host.Tools.Restore.Undo;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.Utl.Backup;

/// <summary>Decides what an undo writes, or refuses. It only reads.</summary>
/// <param name="restore">Replays a timeline into storage of its own, which stays readable.</param>
internal sealed class UndoPlanner(
    ITimelineSource source, Func<BackupTimeline, RestoreTarget, Task<RestoredState>> restore, RangeReader cluster, ByteString prefix, RestoreTarget target)
{
    private readonly PrefixHash _hash = new(prefix, cluster);

    /// <summary>Fills the difference, and returns the state that it leads back to.</summary>
    /// <exception cref="CtlException">No timeline is known to be the cluster's history.</exception>
    /// <exception cref="NotRestorableException">The timeline does not show the target's state.</exception>
    public async Task<RestoredState> PlanAsync(TimelineOwner owner, PrefixDifference difference, CancellationToken cancellation)
    {
        var (timeline, isOwn) = await TimelineAsync(owner, await _hash.PresentRevisionAsync());
        var state = await restore(timeline, target);
        if (isOwn && await DoubtAsync(timeline, state, cancellation) is { } doubt)
        {
            var problem = $"timeline {timeline.Id} may not be the running cluster's history: {doubt}";
            source.Progress.Warn(source.TimelineName is not null ? problem : throw new CtlException(
                CtlExit.Error, $"{problem}. Nothing was changed. Check that the cluster's uploads work; to take this timeline's keys anyway, pass it as --timeline"));
        }

        await difference.CompareAsync(state.Publish(), cluster, cancellation);
        return difference.Changes.Count == 0 || target.AllowsUndo(timeline.End, timeline.End.Revision, differs: true)
            ? state
            : throw new NotRestorableException($"the backup ends before {target}, so the differences above may be older than that; nothing was changed", state.Point);
    }

    private static string DifferenceAt(long revision) => $"at revision {revision}, the two have different keys under the prefix";

    private async Task<(BackupTimeline Timeline, bool IsOwn)> TimelineAsync(TimelineOwner owner, long revision)
    {
        var catalog = await source.ReadCatalogAsync();

        // A timeline that was left before the target is no candidate. The chosen one is compared with the cluster.
        bool WasLeft(BackupTimeline old) => source.TimelineName is null && catalog.Timelines.Any(
            later => later.Follows(old) && owner.Owns(later) && target.Includes(later.Ranges[0].First));
        var candidates = catalog with { Timelines = catalog.Timelines.RemoveAll(WasLeft) };
        var timeline = TimelineChoice.Of(source, candidates, owner);
        if (!owner.Owns(timeline))
        {
            source.Progress.Warn(timeline.ClusterId == owner.ClusterId
                ? $"timeline {timeline.Id} was written by no member of the running cluster"
                : $"timeline {timeline.Id} is the backup of cluster {timeline.ClusterId:x}, and the running cluster is {owner.ClusterId:x}");
            return (timeline, false);
        }

        bool Suffices(BackupTimeline current) => target.AllowsUndo(current.End, revision, differs: false);
        timeline = await TimelineChoice.AwaitAsync(source, timeline, Suffices);
        return Suffices(timeline)
            ? (timeline, true)
            : throw new NotRestorableException(
                $"the backup ends before {target}, although the cluster has reached revision {revision}", timeline.Ranges is [.., var last] ? last.Last : null);
    }

    /// <summary>
    /// Why the state may not be the cluster's past; null if it is. Ids do not show that: a cluster that was wiped, cloned or put back to a
    /// copy keeps them.
    /// </summary>
    private async Task<string?> DoubtAsync(BackupTimeline timeline, RestoredState state, CancellationToken cancellation)
    {
        if (await _hash.OfClusterAsync(state.Point.Revision, cancellation) is { } then)
        {
            if (then != _hash.Of(state.Publish()))
            {
                return DifferenceAt(state.Point.Revision);
            }

            if (target.Time is null)
            {
                return null;
            }
        }

        // Only the timeline knows a compacted revision, or the revision of a time. So it must lead to the cluster's present state.
        var revision = await _hash.PresentRevisionAsync();
        if (await _hash.OfClusterAsync(revision, cancellation) is not { } now)
        {
            return $"the cluster compacted revision {revision} while it was being read";
        }

        timeline = await TimelineChoice.AwaitAsync(source, timeline, current => current.Ranges is [.., var last] && last.Last.Revision >= revision);
        if (timeline.End.Revision > await _hash.PresentRevisionAsync())
        {
            return $"it goes on to revision {timeline.End.Revision}, which the cluster has not reached";
        }

        try
        {
            var present = await restore(timeline, new RestoreTarget(Revision: revision));
            return _hash.Of(present.Publish()) == now ? null : DifferenceAt(revision);
        }
        catch (NotRestorableException refusal)
        {
            return $"it does not lead to the cluster's present state ({refusal.Message})";
        }
    }
}
