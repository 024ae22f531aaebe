using ActorEtcd.Backup;
using ActorEtcd.Host.Backup.Reading;

namespace ActorEtcd.Host.Tools.Restore;

/// <summary>
/// Where a replay stops: after the last log entry that is not beyond the revision, time or index. A revision thus includes the users
/// and leases that changed before the next one. With no limit, it is the end of the timeline.
/// </summary>
internal sealed record RestoreTarget(long? Revision = null, DateTimeOffset? Time = null, long? Index = null)
{
    public static readonly RestoreTarget Latest = new();

    public bool Includes(BackupPoint point) => !(point.Revision > Revision || point.Time > Time || point.Index > Index);

    /// <summary>Whether the point is the target even if the entries after it are lost. A time never is: they may be older.</summary>
    public bool IsReachedAt(BackupPoint point) => point.Revision == Revision || point.Index == Index;

    /// <summary>Whether the entries after the point, if there are any, could belong to the target.</summary>
    public bool IsBeyond(BackupPoint point) => Includes(point) && !IsReachedAt(point);

    /// <summary>
    /// Whether a running cluster can be put back to the target from its timeline, which ends at a point. Writes after that point may be
    /// older than the target, so none of them may be undone.
    /// </summary>
    /// <param name="differs">Whether the undo would write anything.</param>
    public bool AllowsUndo(BackupPoint end, long clusterRevision, bool differs) => !IsBeyond(end) || (end.Revision >= clusterRevision && !differs);

    /// <summary>Refuses a target that the catalog alone shows to be out of reach, before anything is downloaded.</summary>
    /// <exception cref="NotRestorableException">The target is before, between or after the restorable ranges.</exception>
    public void CheckIsIn(BackupTimeline timeline)
    {
        var ranges = timeline.Ranges;
        var count = ranges.TakeWhile(range => Includes(range.First)).Count();
        if (count == 0)
        {
            throw new NotRestorableException(
                ranges.IsEmpty
                    ? $"timeline {timeline.Id} has no complete checkpoint{ProblemsAfter(timeline, 0)}"
                    : $"{this} is before the oldest restorable state, {Describe(ranges[0].First)}{ProblemsAfter(timeline, 0, ranges[0].First.Index)}",
                lastRestorable: null);
        }

        var last = ranges[count - 1].Last;
        if (!IsBeyond(last))
        {
            return;
        }

        if (count < ranges.Length)
        {
            var next = ranges[count].First;
            throw new NotRestorableException(
                $"{this} is in a gap of the backup, which resumes at {Describe(next)}{ProblemsAfter(timeline, last.Index, next.Index)}", last);
        }

        if (last.Index < timeline.End.Index || timeline.Slices[^1].Break is not null)
        {
            throw new NotRestorableException($"{this} cannot be restored{ProblemsAfter(timeline, last.Index)}", last);
        }

        if (Revision is not null)
        {
            throw new NotRestorableException($"{this} is not in the backup", last);
        }
    }

    /// <summary>The refusal of a time at which the cluster may have had several states.</summary>
    public NotRestorableException RefusalFor(TimeDoubt doubt, BackupTimeline timeline)
    {
        var cause = doubt.Step is { By: var by }
            ? $"the backup's clock went {(by < TimeSpan.Zero ? "back" : "forward")} by {(long)by.Duration().TotalSeconds} s around that time"
            : "the member that uploaded the next writes did not know when they were committed, "
                + "as after a slow commit, a restart or a leader change";
        var states = (doubt.First?.Revision, doubt.Last?.Revision) switch
        {
            ({ } from, { } to) => $"a revision from {from} to {to}{(from == to ? ", but a change without a revision, such as of a lease or a user, is in doubt" : "")}",
            ({ } from, null) => $"revision {from} or a later one",
            (null, { } to) => $"revision {to} or an earlier one",
            _ => "an unknown revision",
        };
        var isListed = timeline.Ranges.Any(range => range.First.Index <= doubt.First?.Index && doubt.First?.Index <= range.Last.Index);
        return new NotRestorableException(
            $"the state at {this} is uncertain: {cause}; the cluster was then at {states}. Choose a revision with --to-revision", isListed ? doubt.First : null);
    }

    public static string Describe(BackupPoint point) => $"revision {point.Revision} at {TimeText.Of(point.Time)}";

    public override string ToString() => this switch
    {
        { Revision: { } revision } => $"revision {revision}",
        { Time: { } time } => TimeText.Of(time),
        { Index: { } index } => $"log entry {index}",
        _ => "the latest state",
    };

    private static string ProblemsAfter(BackupTimeline timeline, long index, long before = long.MaxValue) => string.Concat(timeline.Problems
        .Where(problem => (problem.LastRestorable?.Index ?? index) is var at && at >= index && at < before)
        .Select(static problem => $"; {problem.Message}"));
}
