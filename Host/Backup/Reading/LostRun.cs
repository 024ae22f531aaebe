using ActorEtcd.Host.Backup.Format;

namespace ActorEtcd.Host.Backup.Reading;

/// <summary>A run without a readable header, which its other objects or a link still show.</summary>
/// <param name="End">The last index that it is known to have reached; null if there is none.</param>
internal sealed record LostRun(string Run, BackupProblem Problem, long? End)
{
    /// <returns>Oldest first.</returns>
    public static async Task<LostRun[]> FindAsync(BackupArchive archive, RunTree tree, CancellationToken cancellation)
    {
        var children = tree.Children();
        var newest = tree.Runs.Keys.Select(ObjectNames.SequenceOf).DefaultIfEmpty().Max();
        var logs = await archive.ListAsync(ObjectNames.Logs(tree.Directory), cancellation).ConfigureAwait(false);

        // Pieces outlive their runs, so they show a loss only where no run is left. Another timeline would otherwise pass for the only one.
        var pieces = tree.Runs.Count > 0 ? [] : (await archive.ListAsync(ObjectNames.Pieces(tree.Directory), cancellation).ConfigureAwait(false)).Keys;
        var runs = logs.Keys.Concat(pieces).Select(ObjectNames.RunOf).OfType<string>().Union(tree.Broken.Keys).Union(children.Select(static parent => parent.Key))
            .Where(run => !tree.Runs.ContainsKey(run) && !tree.IsPruned(run))
            .Order(StringComparer.Ordinal);

        // A bucket with versioning goes on listing the emptied folders of a timeline that an operator has deleted.
        var hasObjects = tree.Listed.Count > 0 || pieces.Any();
        return [.. (await ReadAhead.AllAsync(runs, ReadAsync, cancellation).ConfigureAwait(false)).OfType<LostRun>()];

        async Task<LostRun?> ReadAsync(string run, CancellationToken token)
        {
            var problem = tree.ProblemOf(run);
            var log = await archive.ListLogAsync(tree.Directory, run, token).ConfigureAwait(false);
            var end = log.Select(static file => file.Last).Concat(children[run].Select(static child => child.Parent!.Point.Index)).Max(static index => (long?)index);

            // A file system can keep the empty directory of a deleted run. And a run may have begun since the listing.
            var hasTrace = end is not null || (hasObjects && ObjectNames.SequenceOf(run) > newest);
            var isLost = tree.Broken.ContainsKey(run) || children.Contains(run)
                || (hasTrace && !await archive.ExistsAsync(problem.Name, token).ConfigureAwait(false));
            return isLost ? new LostRun(run, problem, end) : null;
        }
    }

    /// <summary>Nothing says which timeline it continues, so it may be any that ends before it.</summary>
    public bool MayContinue(BackupTimeline timeline) =>
        End > timeline.End.Index || (End is null && ObjectNames.SequenceOf(Run) >= ObjectNames.SequenceOf(timeline.Slices[^1].Run.Run));

    /// <summary>Whether it is what a deposed leader or a merge has added to a run that retention had deleted. That restores nothing.</summary>
    public bool IsLeftover(RunTree tree, BackupTimeline timeline) => Problem.Kind == BackupProblemKind.Missing && !tree.HasBase(Run)
        && timeline.Slices[0].Run is { Parent.Run: var parent } oldest && tree.IsPruned(parent)
        && ObjectNames.SequenceOf(Run) <= ObjectNames.SequenceOf(parent) && !(End > oldest.Start.Index);
}
