using System.Diagnostics;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Tools.Restore;

namespace ActorEtcd.Host.Tools.Utl.Backup;

/// <summary>
/// Picks the timeline that a command works on. The newest is no safe guess: after a disaster it is that of the empty cluster that
/// restarted in place of the lost one.
/// </summary>
internal static class TimelineChoice
{
    /// <param name="owner">The running cluster that the command works with, if any.</param>
    /// <exception cref="CtlException">The operator has to choose.</exception>
    public static BackupTimeline Of(ITimelineSource source, BackupCatalog catalog, TimelineOwner? owner = null)
    {
        if (catalog.ColdStartNamed(source.TimelineName) is { } start)
        {
            var before = start.TimelineBefore();
            WarnOfSuccessor(source, catalog, before);
            return before;
        }

        var isNamed = source.TimelineName is not null;
        var name = source.TimelineName?.Trim() ?? "";
        BackupTimeline[] matching =
        [
            .. catalog.Timelines.Where(timeline => isNamed
                ? name.Length > 0 && timeline.Id.StartsWith(name, StringComparison.OrdinalIgnoreCase)
                : owner is null || owner.Owns(timeline)),
        ];
        foreach (var problem in catalog.Problems)
        {
            source.Progress.Warn(problem.ToString());
        }

        foreach (var named in catalog.Timelines.Where(timeline => name.Length > 0 && (matching.Contains(timeline) || WasNamed(timeline, name))))
        {
            WarnOfSuccessor(source, catalog, named);
        }

        // What cannot be read may be the timeline that the operator wants.
        if (matching is [var only] && (isNamed || catalog.Problems.IsEmpty))
        {
            return only;
        }

        source.Progress.Say(TimelineTable.Of(catalog.Timelines, withSizes: false).Draw(withBoxes: false).TrimEnd());
        throw new CtlException(CtlExit.Error, (isNamed, matching.Length) switch
        {
            (true, 0) when name.Length > 0 && catalog.Timelines.Where(timeline => WasNamed(timeline, name)).Select(static timeline => timeline.Id).ToArray() is [_, ..] branches =>
                $"timeline {GoText.Quote(name)} has forked, or has lost objects that could show a fork, so a branch may be that of a copy of the cluster; "
                + $"check the hosts and times above, and pass {string.Join(" or ", branches)} as --timeline",
            (true, 0) => $"there is no timeline {GoText.Quote(name)} at this URL; pass one of those above as --timeline",
            (false, 0) => $"no timeline at this URL belongs to the running cluster, {owner?.ClusterId:x}; to use another cluster's, pass it as --timeline",
            (_, 1) => "part of this URL cannot be read, and may be another timeline; to use the one above anyway, pass it as --timeline",
            _ => $"{matching.Length} timelines fit; they may be the histories of different, copied or restored clusters, so choose one with --timeline",
        });
    }

    /// <summary>Whether a problem that the catalog could not attribute is in the timeline's directory.</summary>
    public static bool Concerns(BackupProblem problem, BackupTimeline timeline) => problem.Name.StartsWith(timeline.Directory, StringComparison.Ordinal);

    /// <summary>Gives a running cluster time to upload its latest writes, and returns the timeline as it then is.</summary>
    public static async Task<BackupTimeline> AwaitAsync(ITimelineSource source, BackupTimeline timeline, Func<BackupTimeline, bool> hasCaughtUp)
    {
        var (id, start) = (timeline.Id, Stopwatch.GetTimestamp());
        while (!hasCaughtUp(timeline) && await source.PauseAsync(start))
        {
            timeline = (await source.ReadCatalogAsync()).Timelines.FirstOrDefault(one => one.Id == id) ?? timeline;
        }

        return timeline;
    }

    public static void WarnOfGapBefore(ITimelineSource source, BackupCatalog catalog, BackupTimeline timeline)
    {
        if (catalog.Timelines.FirstOrDefault(timeline.Follows) is { } left)
        {
            source.Progress.Warn(
                $"there is a gap between timeline {left.Id}, which ends at revision {left.End.Revision}, "
                + $"and timeline {timeline.Id}, which begins at revision {timeline.Ranges[0].First.Revision}");
        }
    }

    // A cluster begins a new timeline whenever it cannot continue its last one, and a runbook may still have the old id.
    private static void WarnOfSuccessor(ITimelineSource source, BackupCatalog catalog, BackupTimeline named)
    {
        foreach (var later in catalog.Timelines.Where(other => other.ClusterId == named.ClusterId && (other.End.Time > named.End.Time || other.End.Revision > named.End.Revision)))
        {
            source.Progress.Warn($"timeline {named.Id} ends at {RestoreTarget.Describe(named.End)}, which may not be the cluster's latest state: "
                + $"timeline {later.Id} has the same cluster id and reaches {RestoreTarget.Describe(later.End)}");
        }
    }

    private static bool WasNamed(BackupTimeline timeline, string name) => timeline.Slices[^1].Run.Timeline.StartsWith(name, StringComparison.OrdinalIgnoreCase);
}
