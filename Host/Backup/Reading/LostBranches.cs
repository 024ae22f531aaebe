using ActorEtcd.Host.Backup.Format;

namespace ActorEtcd.Host.Backup.Reading;

/// <summary>A run without a readable header, or the unreadable end of a run.</summary>
/// <param name="First">The first index in that log; null if it has none.</param>
/// <param name="End">The last one.</param>
internal sealed record LostRun(string Run, BackupProblem Problem, long? First, long? End);

/// <summary>Finds the losses beside the timelines. Only the lost positions could tell a redundant branch from a fork, however short it is.</summary>
internal static class LostBranches
{
    public static BackupProblem[] Of(RunTree tree, RunTail[] tails, LostRun[] headerless, List<BackupTimeline> timelines)
    {
        var children = tree.Children();

        // The runs before a lost link are taken for its ancestors, as when the oldest objects have expired.
        var lostLink = children.Select(static parent => parent.Key).Where(run => !tree.Runs.ContainsKey(run) && !tree.IsPruned(run))
            .Select(ObjectNames.SequenceOf).DefaultIfEmpty().Max();
        return
        [
            .. tails.Where(static tail => tail.Reach > tail.End.Index && tail.Problem is not null)
                .Select(static tail => new LostRun(tail.Run.Run, tail.Problem!, tail.End.Index + 1, tail.Reach))
                .Concat(headerless)
                .Where(lost => ObjectNames.SequenceOf(lost.Run) >= lostLink && children[lost.Run].All(child => child.Parent!.Point.Index < lost.End))
                .Where(lost => !timelines.Exists(timeline => Follows(lost, timeline)))
                .Select(static lost => lost.Problem with { MayHideFork = true, Message = $"{lost.Problem.Message}; it may belong to another timeline" }),
        ];
    }

    private static bool Follows(LostRun lost, BackupTimeline timeline) =>
        timeline.Slices[^1].Break is not null && lost.Problem.Name.StartsWith(timeline.Directory, StringComparison.Ordinal)
        && (lost.First is null || lost.First > timeline.End.Index);
}
