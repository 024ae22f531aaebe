using ActorEtcd.Host.Backup.Format;

namespace ActorEtcd.Host.Backup.Reading;

/// <summary>
/// The timelines of one directory, and whether it is proved to hold a single history. Only then do readers use the directory's id, and
/// only then does retention delete: nothing in an archive says which branch of a fork is the original.
/// </summary>
/// <param name="Doubts">The losses that may hide a branch.</param>
/// <param name="Leftovers">The deleted runs that have got objects again.</param>
internal sealed record BackupDirectory(RunTree Tree, BackupTimeline[] Timelines, BackupProblem[] Doubts, string[] Leftovers)
{
    private const int ReadsMax = 5;

    /// <summary>The stretches that retention has kept for cold starts, and cut off from their timeline.</summary>
    public required BackupTimeline[] Kept { get; init; }

    public required RunTail[] Tails { get; init; }

    public bool HasOneHistory => Timelines.Length == 1 && Doubts.Length == 0;

    /// <summary>Reads again if retention has run meanwhile, because half a pass looks like a loss or a fork.</summary>
    /// <exception cref="BackupUnreadableException">The directory needs another key or a newer release.</exception>
    public static async Task<BackupDirectory> ReadAsync(BackupArchive archive, string directory, CancellationToken cancellation)
    {
        for (var reads = 1; ; reads++)
        {
            var found = await ReadOnceAsync(archive, directory, cancellation).ConfigureAwait(false);
            var isIntact = found.HasOneHistory && found.Timelines[0].Problems.All(static problem => problem.Kind != BackupProblemKind.Missing);
            if (isIntact || reads == ReadsMax || !await found.Tree.WasPrunedSinceAsync(cancellation).ConfigureAwait(false))
            {
                return found;
            }
        }
    }

    public ColdStart[] ColdStartsIn(BackupTimeline timeline) => [.. ColdStart.In(timeline, Tree, Tails)];

    private static async Task<BackupDirectory> ReadOnceAsync(BackupArchive archive, string directory, CancellationToken cancellation)
    {
        var tree = await RunTree.ReadAsync(archive, directory, int.MaxValue, cancellation).ConfigureAwait(false);
        var tails = await tree.ReadTailsAsync(cancellation).ConfigureAwait(false);
        var found = await new TimelineFinder(archive, tree).FindAsync(tails, cancellation).ConfigureAwait(false);
        var lost = await LostRun.FindAsync(archive, tree, cancellation).ConfigureAwait(false);
        var kept = Array.FindAll(found, timeline => tree.EndsKeptStretch(timeline.Slices[^1].Run.Run));
        BackupTimeline[] current = [.. found.Except(kept)];

        // A run after a kept stretch may be that of an original which has come back, so it is no leftover.
        string[] leftovers =
        [
            .. lost.Where(run => current.Length == 1 && found.All(timeline => run.IsLeftover(tree, timeline)))
                .Select(static run => run.Run),
        ];
        var bridged = found.SelectMany(static timeline => timeline.Slices.Skip(1)).Select(static slice => slice.Run.Parent!.Run);
        BackupProblem[] doubts =
        [
            .. lost.ExceptBy(bridged.Concat(leftovers), static run => run.Run).Select(static run => run.Problem),
            .. LostEnds(tree, tails, found),
            .. LostContinuations(kept, current),
        ];
        var timelines = current
            .Select(timeline => doubts.Length == 0 && current.Count(other => other.Id == timeline.Id) == 1
                ? timeline
                : AsBranch(timeline))
            .Select(timeline => timeline.EndingWith(Array.Find(lost, run => run.MayContinue(timeline))?.Problem));
        return new BackupDirectory(tree, [.. timelines], doubts, leftovers) { Kept = kept, Tails = tails };
    }

    // Retention leaves a timeline after each kept stretch. If that is gone, another branch must not pass for it.
    private static IEnumerable<BackupProblem> LostContinuations(BackupTimeline[] kept, BackupTimeline[] current) =>
        from stretch in kept
        let last = stretch.Slices[^1].Run
        where !current.Any(timeline => timeline.Slices[0].Run.Start.Index > last.Start.Index)
        let name = ObjectNames.OfRun(stretch.Directory, last.Run, ObjectNames.HeaderSuffix)
        select new BackupProblem(BackupProblemKind.Missing, name, $"the runs after {name} are missing");

    // Only its positions could tell the unreadable end of a run beside a timeline from a fork, however short it is.
    private static IEnumerable<BackupProblem> LostEnds(RunTree tree, RunTail[] tails, BackupTimeline[] timelines)
    {
        var children = tree.Children();
        return tails.Where(tail => tail.Reach > tail.End.Index && children[tail.Run.Run].All(child => child.Parent!.Point.Index < tail.Reach))
            .ExceptBy(timelines.Select(static timeline => timeline.Slices[^1].Run.Run), static tail => tail.Run.Run)
            .Select(static tail => tail.Problem!);
    }

    // Named after the first run of its last uploader. That is one process, so whatever is lost later, the id cannot pass to another branch.
    private static BackupTimeline AsBranch(BackupTimeline timeline) => timeline.With(
        ObjectNames.IdOf(timeline.Slices.First(slice => slice.Run.Writer == timeline.Slices[^1].Run.Writer).Run.Run), timeline.Slices, timeline.Redundant);
}
