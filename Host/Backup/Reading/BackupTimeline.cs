using System.Collections.Immutable;
using ActorEtcd.Backup;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Log;

namespace ActorEtcd.Host.Backup.Reading;

/// <summary>Every point from the first to the last can be restored.</summary>
internal sealed record BackupRange(BackupPoint First, BackupPoint Last);

internal sealed record BackupBase(string Run, BackupPoint Point);

/// <summary>The part of a run that belongs to a timeline: from its start to where the next run branches off.</summary>
internal sealed record RunSlice(RunHeader Run, BackupPoint End)
{
    public bool HasBase { get; init; }

    /// <summary>Why the run has no usable base, if it should have one.</summary>
    public BackupProblem? BaseProblem { get; init; }

    /// <summary>Why the log does not go on after the end.</summary>
    public BackupProblem? Break { get; init; }
}

/// <summary>One history of a cluster: a path through the runs of a directory.</summary>
internal sealed class BackupTimeline
{
    /// <param name="slices">Oldest first; not empty.</param>
    /// <param name="end">The newest archived entry.</param>
    /// <param name="before">Why the runs before the first are absent, unless retention has deleted them.</param>
    public BackupTimeline(string id, string directory, ImmutableArray<RunSlice> slices, BackupPoint end, int featureLevel, BackupProblem? before)
    {
        (Id, Directory, Slices, End, FeatureLevel, Before) = (id, directory, slices, end, featureLevel, before);
        List<BackupRange> ranges = [];
        List<BackupProblem> problems = before is null ? [] : [before];
        var isCovered = false;
        foreach (var slice in slices)
        {
            // An unfinished base costs nothing as long as the log leads past it.
            if (slice.BaseProblem is { } problem && !(isCovered && problem.Kind == BackupProblemKind.Unfinished))
            {
                problems.Add(problem with { LastRestorable = isCovered ? null : ranges.LastOrDefault()?.Last });
            }

            if (isCovered)
            {
                ranges[^1] = ranges[^1] with { Last = slice.End };
            }
            else if (slice.HasBase)
            {
                ranges.Add(new BackupRange(slice.Run.Start, slice.End));
            }

            isCovered = (isCovered || slice.HasBase) && slice.Break is null;
            if (slice.Break is not null)
            {
                problems.Add(slice.Break with { LastRestorable = ranges.LastOrDefault()?.Last });
            }
        }

        (Ranges, Problems) = ([.. ranges], [.. problems]);
        Bases = [.. slices.Where(static slice => slice.HasBase).Select(static slice => new BackupBase(slice.Run.Run, slice.Run.Start))];
    }

    public string Id { get; }

    /// <summary>The directory of the archive that holds the timeline, and any that forked from it.</summary>
    public string Directory { get; }

    public ulong ClusterId => Slices[^1].Run.ClusterId;

    /// <summary>The machine of the last uploader; empty if it is not recorded.</summary>
    public string Host => Slices[^1].Run.Host ?? "";

    /// <summary>The leaderships up to the end; null if a release before 0.5.0 wrote the last run.</summary>
    public TermHistory? Terms => Slices[^1].Run.Terms?.Before(End.Index + 1);

    /// <summary>The members' addresses at the end; empty if they are not recorded.</summary>
    public IReadOnlyList<MemberAddress> Addresses => Slices[^1].Run.Addresses ?? [];

    /// <summary>The accident that the timeline began with. It may have been accepted since.</summary>
    public BackupIncident? Incident => Slices[^1].Run.Incident;

    /// <summary>The highest feature level in use.</summary>
    public int FeatureLevel { get; }

    /// <summary>The newest archived entry, whether it can be restored or not.</summary>
    public BackupPoint End { get; }

    public ImmutableArray<RunSlice> Slices { get; }

    public BackupProblem? Before { get; }

    /// <summary>Oldest first. Only <see cref="TimelineCheck"/> notices objects that are missing within a run or a base.</summary>
    public ImmutableArray<BackupRange> Ranges { get; }

    /// <summary>Oldest first.</summary>
    public ImmutableArray<BackupBase> Bases { get; }

    public ImmutableArray<BackupProblem> Problems { get; }

    /// <summary>Runs with the same history that are not needed, such as the late upload of a deposed leader.</summary>
    public ImmutableArray<RunSlice> Redundant { get; init; } = [];

    /// <summary>The stored size of the log and the segments. Only <see cref="TimelineCheck"/> fills it in.</summary>
    public long Bytes { get; init; }

    /// <summary>
    /// Whether this timeline begins after the other's end, as when a cluster could not prove that it continues it.
    /// </summary>
    public bool Follows(BackupTimeline other) => ClusterId == other.ClusterId && Directory != other.Directory
        && Ranges is [{ First: var first }, ..]
        && first.Index > other.End.Index && first.Revision >= other.End.Revision && first.Time > other.End.Time;

    /// <summary>The newest base at or before a revision.</summary>
    public BackupBase? BaseFor(long revision) => Bases.LastOrDefault(found => found.Point.Revision <= revision);

    /// <summary>The newest base at or before a time.</summary>
    public BackupBase? BaseFor(DateTimeOffset time) => Bases.LastOrDefault(found => found.Point.Time <= time);

    /// <summary>The timeline with a reason why its log does not go on, unless it has one.</summary>
    public BackupTimeline EndingWith(BackupProblem? problem) =>
        problem is null || Slices[^1].Break is not null ? this : With(Id, Slices.SetItem(Slices.Length - 1, Slices[^1] with { Break = problem }), Redundant);

    public BackupTimeline With(string id, IEnumerable<RunSlice> slices, IEnumerable<RunSlice> redundant, long bytes = 0) =>
        new(id, Directory, [.. slices], End, FeatureLevel, Before) { Redundant = [.. redundant], Bytes = bytes };
}
