using ActorEtcd.Backup;
using ActorEtcd.Host.Backup.Format;

namespace ActorEtcd.Host.Backup.Reading;

/// <summary>
/// Takes what a timeline cannot restore from a shorter branch with the same history. One uploader may have recorded a
/// gap while another archived those entries.
/// </summary>
internal static class GapFiller
{
    /// <param name="branch">Its tip lies on the timeline.</param>
    /// <returns>A timeline that restores at least as much. The runs that it no longer needs are redundant.</returns>
    public static BackupTimeline Fill(BackupTimeline timeline, BackupTimeline branch)
    {
        // A lost object may hide a fork, so it must stay in view.
        if (HasLoss(timeline) || HasLoss(branch))
        {
            return timeline;
        }

        var shared = branch.Slices.Select(RunOf).ToHashSet();
        var own = timeline.Slices.Where(slice => !shared.Contains(RunOf(slice)));
        return own.Where(slice => slice.Run.Start.Index <= branch.End.Index).Select(static slice => slice.Run)
            .Aggregate(timeline, (filled, run) => FillBefore(run, filled, branch));
    }

    private static BackupTimeline FillBefore(RunHeader run, BackupTimeline timeline, BackupTimeline branch)
    {
        var resumes = run.Start.Index;
        var restorable = timeline.Ranges.LastOrDefault(range => range.First.Index < resumes)?.Last.Index ?? -1;
        if (restorable >= resumes)
        {
            return timeline;
        }

        RunSlice[] taken =
            [.. branch.Slices.Where(slice => slice.End.Index > restorable && slice.Run.Start.Index < resumes)];
        if (taken is not [{ Run: var first }, ..])
        {
            return timeline;
        }

        var before = timeline.Slices
            .TakeWhile(slice => slice.Run.Start.Index <= first.Start.Index && RunOf(slice) != first.Run);
        RunSlice[] slices =
        [
            .. EndingAt(first.Start, [.. before]),
            .. EndingAt(run.Start, taken),
            .. timeline.Slices.SkipWhile(slice => RunOf(slice) != run.Run),
        ];
        var used = slices.Select(RunOf).ToHashSet();
        var replaced = timeline.Redundant.Concat(timeline.Slices).Where(slice => !used.Contains(RunOf(slice)));
        var filled = timeline.With(timeline.Id, slices, replaced);
        return Covers(filled, timeline) && !Covers(timeline, filled) ? filled : timeline;
    }

    // The next slice starts at the point, so only a slice that falls short of it still ends with a gap.
    private static RunSlice[] EndingAt(BackupPoint point, RunSlice[] slices) =>
        slices is [.. var earlier, var last] && last.End.Index >= point.Index
            ? [.. earlier, last with { End = point, Break = null }]
            : slices;

    private static bool Covers(BackupTimeline timeline, BackupTimeline other) => other.Ranges.All(inner =>
        timeline.Ranges.Any(outer => outer.First.Index <= inner.First.Index && inner.Last.Index <= outer.Last.Index));

    private static bool HasLoss(BackupTimeline timeline) =>
        timeline.Before is not null
        || timeline.Slices.Any(static slice => slice.Break is { Kind: not BackupProblemKind.Gap });

    private static string RunOf(RunSlice slice) => slice.Run.Run;
}
