using ActorEtcd.Backup;
using ActorEtcd.Host.Backup.Format;

namespace ActorEtcd.Host.Backup.Reading;

/// <summary>
/// A place where an uploader continued a timeline that it knew only from its disk. Either the whole cluster restarted,
/// or a copy of its disks was started. Both read and write the same objects, so the state before may be the last one
/// of another cluster, and retention keeps it until it is released.
/// </summary>
/// <param name="At">The number of the slice that continues the timeline; at least 1.</param>
/// <param name="Last">The last point that the earlier uploaders archived.</param>
internal sealed record ColdStart(BackupTimeline Timeline, int At, BackupPoint Last)
{
    public RunHeader Run => Timeline.Slices[At].Run;

    public RunHeader Previous => Timeline.Slices[At - 1].Run;

    public string Id => Run.Run;

    private long Week => Last.Time.UtcTicks / (7 * TimeSpan.TicksPerDay);

    /// <summary>Those that are not released, oldest first.</summary>
    public static IEnumerable<ColdStart> In(BackupTimeline timeline, RunTree tree, RunTail[] tails)
    {
        var runs = timeline.Slices.Concat(timeline.Redundant).Select(static slice => slice.Run.Run).ToHashSet();
        foreach (var (at, (run, end)) in timeline.Slices.Index().Skip(1))
        {
            if (run.ColdStartTerm is not { } firstTerm || tree.IsReleased(run.Run))
            {
                continue;
            }

            // The original may have uploaded its last entries after the copy, whose run then begins with them.
            var late = tails.Where(tail => tail.Run.Writer != run.Writer && runs.Contains(tail.Run.Run))
                .Select(static tail => tail.End)
                .Where(point => run.Start.Index <= point.Index && point.Index <= end.Index)
                .Where(point => point.Position.Term < firstTerm)
                .Where(point => point.Position.Term == run.Terms?.At(point.Index)?.Term);
            var last = late.Prepend(timeline.Slices[at - 1].End).MaxBy(static point => point.Index);
            yield return new ColdStart(timeline, at, last);
        }
    }

    /// <summary>
    /// Those that have been followed by others in so many later weeks. A limit on their age would let a copy delete
    /// its original's state by waiting, and one on their number by a crash loop. Those that changed the host count
    /// apart, so that the restarts of a copy on another machine never displace its first start.
    /// </summary>
    public static IEnumerable<ColdStart> Displaced(IEnumerable<ColdStart> starts, int weeks) => starts
        .OrderBy(static start => start.Last.Time)
        .GroupBy(static start => start.Run.Host == start.Previous.Host)
        .SelectMany(alike => alike.GroupBy(static start => start.Week).SkipLast(weeks))
        .SelectMany(static week => week);

    /// <summary>The timeline as it would be without this start.</summary>
    public BackupTimeline TimelineBefore()
    {
        var last = Last.Index > Timeline.Slices[At - 1].End.Index ? At : At - 1;
        var final = Timeline.Slices[last];
        var loss = last < At && final.Break?.Kind != BackupProblemKind.Gap ? final.Break : null;
        var slices = Timeline.Slices[..last].Add(final with { End = Last, Break = loss });
        return new BackupTimeline(Id, Timeline.Directory, slices, Last, Timeline.FeatureLevel, Timeline.Before);
    }

    public Task ReleaseAsync(BackupArchive archive, CancellationToken cancellation) =>
        archive.MarkAsync(Timeline.Directory, Run.Run, ObjectNames.ReleasedSuffix, cancellation);
}
