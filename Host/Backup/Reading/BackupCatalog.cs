using System.Collections.Immutable;
using ActorEtcd.Host.Backup.Format;

namespace ActorEtcd.Host.Backup.Reading;

/// <summary>The timelines of an archive, found from the run headers and the newest log objects alone.</summary>
/// <param name="Timelines">The most recently written first.</param>
/// <param name="Problems">Those that belong to no timeline.</param>
internal sealed record BackupCatalog(ImmutableArray<BackupTimeline> Timelines, ImmutableArray<BackupProblem> Problems)
{
    /// <exception cref="BackupUnreadableException">Everything in the archive needs another key or a newer release.</exception>
    public static async Task<BackupCatalog> ReadAsync(BackupArchive archive, CancellationToken cancellation)
    {
        List<BackupTimeline> timelines = [];
        List<BackupProblem> problems = [];
        BackupUnreadableException? unreadable = null;
        foreach (var directory in await archive.ListDirectoriesAsync(cancellation).ConfigureAwait(false))
        {
            try
            {
                var tree = await RunTree.ReadAsync(archive, directory, int.MaxValue, cancellation).ConfigureAwait(false);
                var tails = await tree.ReadTailsAsync(cancellation).ConfigureAwait(false);
                var found = await new TimelineFinder(archive, tree).FindAsync(tails, cancellation).ConfigureAwait(false);
                var lost = await LostRunsAsync(archive, tree, found, cancellation).ConfigureAwait(false);
                var ends = await ReadAhead.AllAsync(lost, (run, token) => EndOfAsync(archive, directory, run.Key, run.Value, token), cancellation).ConfigureAwait(false);
                timelines.AddRange(found.Select(timeline => WithLostTail(timeline, ends)));
                var reported = timelines.SelectMany(static timeline => timeline.Problems).Select(static problem => problem.Name).ToHashSet();
                var branches = LostBranches.Of(tree, tails, ends, timelines);
                problems.AddRange(branches.UnionBy(lost.Values.Where(problem => !reported.Contains(problem.Name)), static problem => problem.Name));

                // Retention always keeps a run.
                if (found.Length == 0 && lost.Count == 0 && tree.RunsWith(ObjectNames.PrunedSuffix).Any())
                {
                    problems.Add(new BackupProblem(BackupProblemKind.Missing, directory, $"all runs of {directory} are missing"));
                }
            }
            catch (BackupUnreadableException refusal)
            {
                unreadable = refusal;
                problems.Add(new BackupProblem(BackupProblemKind.Unreadable, directory, refusal.Message));
            }
        }

        return timelines.Count == 0 && unreadable is not null
            ? throw unreadable
            : new BackupCatalog([.. timelines.OrderByDescending(static timeline => timeline.End.Time)], [.. problems]);
    }

    // Nothing says which timeline a run without a header continues, so it may be any that ends before it.
    private static BackupTimeline WithLostTail(BackupTimeline timeline, LostRun[] lost)
    {
        var last = timeline.Slices[^1];
        var newer = lost
            .Where(run => run.End is { } end ? end > timeline.End.Index : ObjectNames.SequenceOf(run.Run) >= ObjectNames.SequenceOf(last.Run.Run))
            .MinBy(static run => run.Run, StringComparer.Ordinal);
        return timeline.EndingWith(newer?.Problem);
    }

    private static async Task<LostRun> EndOfAsync(BackupArchive archive, string directory, string run, BackupProblem problem, CancellationToken cancellation) =>
        await archive.ListLogAsync(directory, run, cancellation).ConfigureAwait(false) is [var first, ..] files
            ? new LostRun(run, problem, first.First, files[^1].Last)
            : new LostRun(run, problem, null, null);

    // The runs with a broken header, and those of which only the log is left and whose end no later run continues.
    private static async Task<Dictionary<string, BackupProblem>> LostRunsAsync(BackupArchive archive, RunTree tree, BackupTimeline[] timelines, CancellationToken cancellation)
    {
        var newest = tree.Runs.Keys.Select(ObjectNames.SequenceOf).DefaultIfEmpty().Max();
        var children = tree.Children();
        Dictionary<string, BackupProblem> problems = new(tree.Broken);
        var logs = await archive.ListAsync(ObjectNames.Logs(tree.Directory), cancellation).ConfigureAwait(false);

        // Pieces outlive their runs, so they show a loss only where no run is left. Another timeline would otherwise pass for the only one.
        var pieces = tree.Runs.Count > 0 ? [] : (await archive.ListAsync(ObjectNames.Pieces(tree.Directory), cancellation).ConfigureAwait(false)).Keys;
        foreach (var run in logs.Keys.Concat(pieces).Select(ObjectNames.RunOf).OfType<string>().Distinct())
        {
            if (!tree.Runs.ContainsKey(run) && !tree.IsPruned(run)
                && (ObjectNames.SequenceOf(run) > newest || await GoesOnAsync(run).ConfigureAwait(false)))
            {
                // The run may have begun since the listing.
                var name = ObjectNames.OfRun(tree.Directory, run, ObjectNames.HeaderSuffix);
                if (!await archive.ExistsAsync(name, cancellation).ConfigureAwait(false))
                {
                    problems[run] = BackupProblem.Missing(name);
                }
            }
        }

        return problems;

        // Branches number their runs independently, so the log decides. One that precedes a timeline is a leftover of retention.
        async Task<bool> GoesOnAsync(string run) => await archive.ListLogAsync(tree.Directory, run, cancellation).ConfigureAwait(false) is [.., var file]
            && children[run].All(child => child.Parent!.Point.Index < file.Last)
            && timelines.All(timeline => timeline.Slices[0].Run.Start.Index < file.Last);
    }
}
