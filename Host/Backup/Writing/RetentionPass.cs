using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;
using Akka.Event;

namespace ActorEtcd.Host.Backup.Writing;

/// <summary>Why a pass has deleted nothing.</summary>
/// <param name="Branch">The id that readers give the uploader's timeline.</param>
/// <param name="IsOverdue">Whether that timeline has runs that it would have deleted.</param>
internal sealed record RetentionHold(string Cause, string Branch, bool IsOverdue);

/// <summary>
/// Deletes the runs of this uploader's timeline that lie before the newest usable base outside the retention, then the pieces that no
/// base names. Each run is marked first, so readers ignore what an interrupted pass leaves behind, and the next pass finishes it.
/// It deletes nothing in a directory that has or may hide a fork.
/// </summary>
internal sealed class RetentionPass(BackupContext context, string directory)
{
    private readonly BackupArchive _archive = context.Archive;
    private readonly DateTimeOffset _now = context.Feed.Times.NowWithoutStepsOf(context.Retention);
    private readonly Deleter _deleter = new(context.Archive);

    /// <param name="head">The uploader's newest run.</param>
    /// <param name="newest">The base that its next base builds on.</param>
    public async Task<RetentionHold?> RunAsync(RunHeader head, RunLink newest, CancellationToken cancellation)
    {
        // Pieces first: a run's header is written before its pieces, so the owner of each listed piece is in the tree unless it is gone.
        var pieces = await _archive.ListAsync(ObjectNames.Pieces(directory), cancellation).ConfigureAwait(false);
        var found = await BackupDirectory.ReadAsync(_archive, directory, cancellation).ConfigureAwait(false);
        var tree = found.Tree;

        // A refused download may work next time, so it is no reason to leave the directory.
        if (Array.Find(found.Doubts, static doubt => doubt.Kind == BackupProblemKind.Unreadable) is { } unreadable)
        {
            throw new BackupBrokenException(unreadable);
        }

        if (found.Timelines.FirstOrDefault(timeline => timeline.Slices[^1].Run.Writer == head.Writer) is not { } own)
        {
            return null;
        }

        var check = new TimelineCheck(_archive, directory, pieces, readsAll: false, bytesRead: null);
        var kept = await OldestNeededAsync(own, newest, check, cancellation).ConfigureAwait(false);
        if (!found.HasOneHistory)
        {
            var cause = found.Doubts is [var doubt, ..] ? doubt.Message : $"it has {found.Timelines.Length} timelines";
            return new RetentionHold(cause, own.Id, IsOverdue: kept is not null && kept.Run != own.Slices[0].Run.Run);
        }

        var pruned = tree.RunsWith(ObjectNames.PrunedSuffix).Concat(found.Leftovers).ToHashSet();
        if (kept is not null)
        {
            // The newest base's pieces may be part of one in progress, even if another branch has replaced its run.
            string[] expired = [.. Expired(own, kept).Where(run => run != newest.Run && !tree.IsPruned(run))];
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

        return null;
    }

    // Only the header that records a step back shows that the times after this base were shown twice. A larger step ends the timeline.
    private static bool NeedsEarlierStep(BackupTimeline own, RunHeader run) => own.Slices
        .TakeWhile(slice => slice.Run.Run != run.Run)
        .SelectMany(static slice => slice.Run.ClockSteps ?? [])
        .Any(step => step.By < TimeSpan.Zero && -step.By < BackupContext.ClockLeadMax && run.Start.Time <= step.To);

    private async Task<RunHeader?> OldestNeededAsync(BackupTimeline own, RunLink newest, TimelineCheck check, CancellationToken cancellation)
    {
        var bases = own.Slices.Where(slice => slice.HasBase && slice.Run.Start.Index <= newest.Point.Index
            && ObjectNames.SequenceOf(slice.Run.Run) <= ObjectNames.SequenceOf(newest.Run));
        foreach (var slice in bases.Reverse().Where(slice => _now - slice.Run.Start.Time >= context.Retention && !NeedsEarlierStep(own, slice.Run)))
        {
            if (await check.CheckBaseAsync(slice.Run.Run, cancellation).ConfigureAwait(false) is null
                && await CanReplaceAsync(slice.Run.Run, own.Bases[0].Run, check, cancellation).ConfigureAwait(false))
            {
                return slice.Run;
            }
        }

        return null;
    }

    // A listing does not show a corrupt piece. Those that the oldest base shares need no reading: keeping that base would not help.
    private async Task<bool> CanReplaceAsync(string run, string oldest, TimelineCheck check, CancellationToken cancellation)
    {
        if (run == oldest)
        {
            return true;
        }

        var pieces = (await _archive.ReadBaseAsync(directory, run, cancellation).ConfigureAwait(false)).AllPieces();
        if (await check.CheckBaseAsync(oldest, cancellation).ConfigureAwait(false) is null)
        {
            pieces = pieces.Except((await _archive.ReadBaseAsync(directory, oldest, cancellation).ConfigureAwait(false)).AllPieces());
        }

        return await check.ReadPiecesAsync(pieces, cancellation).ConfigureAwait(false) is null;
    }

    // Redundant runs come first, because only the timeline's own runs prove that they are redundant.
    private static string[] Expired(BackupTimeline own, RunHeader kept)
    {
        var redundant = own.Redundant.GroupBy(static slice => slice.Run.Run)
            .Where(run => run.All(slice => slice.End.Index <= kept.Start.Index))
            .Select(static run => run.Key);

        // The next run's link names another one if a header between them is lost.
        var older = own.Slices.Zip(own.Slices.Skip(1)).TakeWhile(pair => pair.First.Run.Run != kept.Run)
            .SelectMany(static pair => new[] { pair.First.Run.Run, pair.Second.Run.Parent!.Run });
        return [.. redundant.Union(older)];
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

        // Markers are young, so even a short lock keeps them. That is no failure: a later pass deletes them.
        await new Deleter(_archive).TryDeleteAsync(markers.Select(name => ObjectNames.Runs(directory) + name), cancellation).ConfigureAwait(false);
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
