using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;
using Akka.Event;

namespace ActorEtcd.Host.Backup.Writing;

/// <summary>
/// Deletes the runs of this uploader's timeline that lie before the newest usable base outside the retention, then the pieces that no
/// base names. Each run is marked first, so readers ignore what an interrupted pass leaves behind, and the next pass finishes it.
/// </summary>
internal sealed class RetentionPass(BackupContext context, string directory)
{
    private readonly BackupArchive _archive = context.Archive;
    private readonly DateTimeOffset _now = context.Feed.Times.NowWithoutStepsOf(context.Retention);
    private readonly Deleter _deleter = new(context.Archive);

    /// <param name="head">The uploader's newest run.</param>
    /// <param name="newest">The base that its next base builds on.</param>
    /// <returns>The id that readers give its timeline, which changes if the cluster is a fork; null if another uploader is ahead.</returns>
    public async Task<string?> RunAsync(RunHeader head, RunLink newest, CancellationToken cancellation)
    {
        // Pieces first: a run's header is written before its pieces, so the owner of each listed piece is in the tree unless it is gone.
        var pieces = await _archive.ListAsync(ObjectNames.Pieces(directory), cancellation).ConfigureAwait(false);
        var tree = await RunTree.ReadAsync(_archive, directory, int.MaxValue, cancellation).ConfigureAwait(false);
        var tails = await tree.ReadTailsAsync(cancellation).ConfigureAwait(false);
        var timelines = await new TimelineFinder(_archive, tree).FindAsync(tails, cancellation).ConfigureAwait(false);

        // What the target refuses to return may be a fork's.
        var breaks = timelines.SelectMany(static timeline => timeline.Slices.Concat(timeline.Redundant)).Select(static slice => slice.Break);
        if (breaks.Concat(tree.Broken.Values).FirstOrDefault(static problem => problem?.Kind == BackupProblemKind.Unreadable) is { } unreadable)
        {
            throw new BackupBrokenException(unreadable);
        }

        if (timelines.FirstOrDefault(timeline => timeline.Slices[^1].Run.Writer == head.Writer) is not { } own)
        {
            return null;
        }

        var check = new TimelineCheck(_archive, directory, pieces, readsAll: false, bytesRead: null);
        var pruned = tree.RunsWith(ObjectNames.PrunedSuffix).ToHashSet();
        if (await OldestNeededAsync(own, newest, check, cancellation).ConfigureAwait(false) is { } kept)
        {
            var expired = Expired(tree, own, kept, [.. timelines.Where(timeline => timeline != own)]).Except(NeededByWithheld(tree, tails)).ToArray();
            foreach (var run in expired)
            {
                var marker = ObjectNames.OfRun(directory, run, ObjectNames.PrunedSuffix);
                await _archive.PutAsync(marker, _archive.Encode(marker, []), cancellation).ConfigureAwait(false);
                pruned.Add(run);
            }

            if (expired.Length > 0)
            {
                context.Log(LogLevel.InfoLevel, $"backup: retention deletes the revisions before {kept.Start.Revision}");
            }
        }

        await DeleteRunsAsync(tree, pruned, cancellation).ConfigureAwait(false);
        await DeletePiecesAsync(tree, pruned, pieces.Keys, cancellation).ConfigureAwait(false);
        if (_deleter.Refusal is { } refusal)
        {
            context.Status.CountFailure();
            context.Log(LogLevel.WarningLevel, $"backup: {refusal}; retention will try again. Allow deletes, and keep the bucket's lock shorter than the retention");
        }

        return own.Id;
    }

    // A log that the target withholds, and that no run continues, may be a fork's. It stays with the runs back to its base.
    private static IEnumerable<string> NeededByWithheld(RunTree tree, RunTail[] tails)
    {
        var children = tree.Children();
        var withheld = tails.Where(tail => tail is { Problem.Kind: BackupProblemKind.Cold or BackupProblemKind.Unreadable } && tail.Reach > tail.End.Index
            && children[tail.Run.Run].All(child => child.Parent!.Point.Index < tail.Reach));
        foreach (var tail in withheld)
        {
            for (var run = tail.Run; run is not null; run = tree.HasBase(run.Run) || run.Parent is null ? null : tree.Runs.GetValueOrDefault(run.Parent.Run))
            {
                yield return run.Run;
            }
        }
    }

    // Only the header that records a step back shows that the times after this base were shown twice. A larger step ends the timeline.
    private static bool NeedsEarlierStep(BackupTimeline own, RunHeader run) => own.Slices
        .TakeWhile(slice => slice.Run.Run != run.Run)
        .SelectMany(static slice => slice.Run.ClockSteps ?? [])
        .Any(step => step.By < TimeSpan.Zero && -step.By < BackupContext.ClockLeadMax && run.Start.Time <= step.To);

    private async Task<RunHeader?> OldestNeededAsync(BackupTimeline own, RunLink newest, TimelineCheck check, CancellationToken cancellation)
    {
        var bases = own.Slices.Where(slice => slice.HasBase && ObjectNames.SequenceOf(slice.Run.Run) <= ObjectNames.SequenceOf(newest.Run));
        foreach (var slice in bases.Reverse().Where(slice => _now - slice.Run.Start.Time >= context.Retention && !NeedsEarlierStep(own, slice.Run)))
        {
            if (await check.CheckBaseAsync(slice.Run.Run, cancellation).ConfigureAwait(false) is null)
            {
                return slice.Run;
            }
        }

        return null;
    }

    // Redundant runs come first, because only the timeline's own runs prove that they are redundant.
    private string[] Expired(RunTree tree, BackupTimeline own, RunHeader kept, BackupTimeline[] forks)
    {
        var needed = forks.SelectMany(NeededBy).ToHashSet();

        // A fork that is still written to releases the shared runs in time. Until then the timeline is kept in one piece.
        var awaited = forks.Where(fork => _now - fork.End.Time < context.Retention).SelectMany(NeededBy).ToHashSet();
        var older = own.Slices.Select(static slice => slice.Run.Run).TakeWhile(run => run != kept.Run && !awaited.Contains(run));
        var redundant = own.Redundant.GroupBy(static slice => slice.Run.Run)
            .Where(run => run.All(slice => slice.End.Index <= kept.Start.Index))
            .Select(static run => run.Key);

        // A header in cold storage is not lost, and may be a fork's.
        var headerless = tree.Broken.Keys.Where(run => tree.Broken[run].Kind != BackupProblemKind.Cold)
            .Where(run => forks.Length == 0 && ObjectNames.SequenceOf(run) < ObjectNames.SequenceOf(kept.Run));
        return [.. redundant.Concat(headerless).Concat(older).Where(run => !needed.Contains(run))];
    }

    // What the fork's own retention would keep, and at least the base that its next base builds on.
    private IEnumerable<string> NeededBy(BackupTimeline fork)
    {
        var leaf = fork.Slices[^1].Run;
        var retention = leaf.Retention == TimeSpan.Zero ? TimeSpan.MaxValue : leaf.Retention > context.Retention ? leaf.Retention : context.Retention;
        var first = fork.Bases.LastOrDefault(found => _now - found.Point.Time >= retention && found.Point.Index <= leaf.Base?.Point.Index);
        return fork.Slices.Select(static slice => slice.Run.Run).SkipWhile(run => first is not null && run != first.Run);
    }

    private async Task DeleteRunsAsync(RunTree tree, HashSet<string> pruned, CancellationToken cancellation)
    {
        var parents = tree.Runs.Values.Where(run => !pruned.Contains(run.Run)).Select(static run => run.Parent?.Run).ToHashSet();
        var listed = tree.Listed.ToLookup(ObjectNames.RunOf);
        List<string> deleted = [];
        foreach (var run in pruned.Order(StringComparer.Ordinal))
        {
            var log = ObjectNames.Log(directory, run);
            if (!await DeleteAsync(log, (await _archive.ListAsync(log, cancellation).ConfigureAwait(false)).Keys, cancellation).ConfigureAwait(false)
                || !await DeleteAsync(ObjectNames.Runs(directory), listed[run].Except([run + ObjectNames.PrunedSuffix]), cancellation).ConfigureAwait(false))
            {
                break;
            }

            deleted.Add(run);
        }

        // The marker of the oldest run's parent stays. It tells retention from loss.
        var markers = deleted.Where(run => !parents.Contains(run)).Select(static run => run + ObjectNames.PrunedSuffix);
        await DeleteAsync(ObjectNames.Runs(directory), markers, cancellation).ConfigureAwait(false);
    }

    private async Task DeletePiecesAsync(RunTree tree, HashSet<string> pruned, IEnumerable<string> pieces, CancellationToken cancellation)
    {
        // A run that is kept may be uploading its base right now, so its pieces stay.
        var kept = tree.Listed.Select(ObjectNames.RunOf).OfType<string>().Except(pruned).ToHashSet();
        var unused = pieces.Where(piece => ObjectNames.RunOf(piece) is { } owner && !kept.Contains(owner)).ToHashSet();
        if (unused.Count == 0)
        {
            return;
        }

        var manifests = ReadAhead.SelectAsync(
            kept.Where(tree.HasBase), BackupArchive.Parallelism, (run, token) => _archive.ReadBaseAsync(directory, run, token), cancellation);
        await foreach (var manifest in manifests.ConfigureAwait(false))
        {
            unused.ExceptWith(manifest.AllPieces());
        }

        await DeleteAsync(ObjectNames.Pieces(directory), unused, cancellation).ConfigureAwait(false);
    }

    private Task<bool> DeleteAsync(string parent, IEnumerable<string> names, CancellationToken cancellation) =>
        _deleter.TryDeleteAsync(names.Order(StringComparer.Ordinal).Select(name => parent + name), cancellation);
}
