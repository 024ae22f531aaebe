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
/// It deletes nothing in a directory that has or may hide a fork, and spares the state before each
/// <see cref="ColdStart"/>.
/// </summary>
internal sealed class RetentionPass(BackupContext context, string directory)
{
    private readonly BackupArchive _archive = context.Archive;
    private readonly Deleter _deleter = new(context.Archive);

    /// <param name="head">The uploader's newest run, or the one that it continues if it has stored none yet.</param>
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

        if (found.Timelines.FirstOrDefault(timeline => IsOwn(timeline, head, found.HasOneHistory)) is not { } own)
        {
            return null;
        }

        var check = new TimelineCheck(_archive, directory, pieces, readsAll: false, bytesRead: null);
        var starts = found.HasOneHistory ? found.ColdStartsIn(own) : [];
        var retention = RetentionWith(starts, head);
        var kept = await OldestNeededAsync(own, newest, retention, check, cancellation).ConfigureAwait(false);
        if (!found.HasOneHistory)
        {
            var cause = found.Doubts is [var doubt, ..] ? doubt.Message : $"it has {found.Timelines.Length} timelines";
            return new RetentionHold(cause, own.Id, IsOverdue: kept is not null && kept.Run != own.Slices[0].Run.Run);
        }

        var outside = own.Slices.TakeWhile(slice => kept is not null && slice.Run.Run != kept.Run).Count();
        var expiring = await ExpiringAsync(found, starts, outside, check, cancellation).ConfigureAwait(false);
        var released = Array.FindAll(found.Kept, stretch => found.ColdStartsIn(stretch).Length == 0);

        // These markers come first. Without one, a stretch that is cut off looks like a fork.
        var cuts = expiring.Where(at => at > 0 && !expiring.Contains(at - 1));
        foreach (var last in cuts.Select(at => own.Slices[at - 1].Run.Run).Where(run => !tree.EndsKeptStretch(run)))
        {
            await _archive.MarkAsync(directory, last, ObjectNames.KeptSuffix, cancellation).ConfigureAwait(false);
        }

        // The newest base's pieces may be part of one in progress, even if another branch has replaced its run.
        var needed = found.Kept.Except(released).SelectMany(RunsOf).Append(newest.Run);
        var pruned = tree.RunsWith(ObjectNames.PrunedSuffix).Concat(found.Leftovers).ToHashSet();
        var expired = released.SelectMany(RunsOf).Except(RunsOf(own))
            .Concat(kept is null ? [] : Expired(own, outside, expiring));
        foreach (var run in expired.Except(needed).Where(run => !tree.IsPruned(run)))
        {
            await _archive.MarkAsync(directory, run, ObjectNames.PrunedSuffix, cancellation).ConfigureAwait(false);
            pruned.Add(run);
        }

        if (kept is not null && expiring.Count > 0)
        {
            context.Log(LogLevel.InfoLevel, $"backup: retention deletes the revisions before {kept.Start.Revision}");
        }

        if (retention > context.Retention && starts.Length == 0)
        {
            context.Log(
                LogLevel.InfoLevel,
                "backup: the previous uploader's longer retention applies until this one has stored something. "
                + "If the target is full, free a little space");
        }
        else if (retention > context.Retention)
        {
            context.Log(
                LogLevel.InfoLevel,
                "backup: the longer retention from before a cold start still applies, because a restart of all members "
                + "cannot be told from the start of a copy. 'etcdutl backup release' ends that");
        }

        // A start within the retention stays, because it also carries the retention that was set before it.
        var all = found.Kept.SelectMany(found.ColdStartsIn).Concat(starts);
        var displaced = ColdStart.Displaced(all, context.ColdStartWeeks);
        foreach (var start in displaced.Except(starts.Where(start => start.At > outside)))
        {
            await start.ReleaseAsync(_archive, cancellation).ConfigureAwait(false);
            context.Log(LogLevel.InfoLevel, $"backup: retention releases the kept revision {start.Last.Revision}");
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

    // Retention passes to the uploader that continues the timeline, unless that is a follower which then stops. On a
    // full target the leader cannot overtake such a run, so nobody would free space. In a fork, it may be a copy's.
    private static bool IsOwn(BackupTimeline timeline, RunHeader head, bool hasOneHistory) => timeline.Slices
        .Select(static slice => slice.Run)
        .LastOrDefault(run => run.Writer == head.Writer || run.Term != RunHeader.NoTerm || !hasOneHistory)
        ?.Writer == head.Writer;

    // Only the header that records a step back shows that the times after this base were shown twice. A larger step ends the timeline.
    private static bool NeedsEarlierStep(BackupTimeline own, RunHeader run) => own.Slices
        .TakeWhile(slice => slice.Run.Run != run.Run)
        .SelectMany(static slice => slice.Run.ClockSteps ?? [])
        .Any(step => step.By < TimeSpan.Zero && -step.By < BackupContext.ClockLeadMax && run.Start.Time <= step.To);

    // In the order in which they can be marked.
    private static IEnumerable<string> RunsOf(BackupTimeline timeline) =>
        timeline.Redundant.Concat(timeline.Slices).Select(static slice => slice.Run.Run);

    // A branch that crossed the cut would end where nothing is left to compare it with, and so pass for a fork.
    private static bool CanCutAfter(BackupTimeline own, int at, RunTail[] tails)
    {
        var (last, cut) = (own.Slices[at].Run, own.Slices[at].End.Index);
        var earlier = own.Slices.Take(at).Select(static slice => slice.Run.Run).ToHashSet();
        var isCrossed = own.Redundant.Any(slice => slice.Run.Parent?.Point.Index <= cut && cut <= slice.End.Index)
            || tails.Any(tail => earlier.Contains(tail.Run.Run) && tail.Reach >= cut)
            || tails.Any(tail => tail.Run.Run == last.Run && tail.Reach > cut);
        return !isCrossed && last.Start.Index < cut && own.Slices[at + 1].Run.Parent?.Run == last.Run;
    }

    // A staging copy that keeps one hour would otherwise delete the week that its original was promised.
    // Until the copy has stored a header, no cold start is on record, and the head is still the original's.
    private TimeSpan RetentionWith(ColdStart[] starts, RunHeader head) => starts
        .Select(static start => start.Previous.Retention)
        .Append(head.Retention)
        .Select(static recorded => recorded == TimeSpan.Zero ? TimeSpan.MaxValue : recorded)
        .Append(context.Retention)
        .Max();

    /// <summary>The numbers of the slices outside the retention that no cold start needs.</summary>
    private async Task<SortedSet<int>> ExpiringAsync(
        BackupDirectory found, ColdStart[] starts, int outside, TimelineCheck check, CancellationToken cancellation)
    {
        SortedSet<int> expiring = [.. Enumerable.Range(0, outside)];
        foreach (var (own, at, _) in starts.TakeWhile(start => start.At <= outside && expiring.Count > 0))
        {
            // Where nothing before it can expire, a base need not be downloaded in every pass.
            var bases = own.Slices.Take(at).Where((slice, number) => slice.HasBase && number > expiring.Min);
            var intact = await NewestIntactAsync(own, bases, check, cancellation).ConfigureAwait(false);
            var first = own.Slices.TakeWhile(slice => intact is not null && slice.Run.Run != intact.Run).Count();

            // The run after the start stays too. If the original writes again, the two then show a fork.
            var last = Enumerable.Range(at, outside - at)
                .FirstOrDefault(end => CanCutAfter(own, end, found.Tails), outside);
            expiring.RemoveWhere(slice => first <= slice && slice <= last);
        }

        return expiring;
    }

    private Task<RunHeader?> OldestNeededAsync(
        BackupTimeline own, RunLink newest, TimeSpan retention, TimelineCheck check, CancellationToken cancellation)
    {
        var now = context.Feed.Times.NowWithoutStepsOf(retention);
        var bases = own.Slices.Where(slice => slice.HasBase && slice.Run.Start.Index <= newest.Point.Index
            && ObjectNames.SequenceOf(slice.Run.Run) <= ObjectNames.SequenceOf(newest.Run));
        var old = bases.Where(slice => now - slice.Run.Start.Time >= retention);
        return NewestIntactAsync(own, old, check, cancellation);
    }

    private async Task<RunHeader?> NewestIntactAsync(
        BackupTimeline own, IEnumerable<RunSlice> bases, TimelineCheck check, CancellationToken cancellation)
    {
        foreach (var slice in bases.Where(slice => !NeedsEarlierStep(own, slice.Run)).Reverse())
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
    private static string[] Expired(BackupTimeline own, int outside, SortedSet<int> expiring)
    {
        var spared = Enumerable.Range(0, outside).Except(expiring)
            .Select(at => (First: own.Slices[at].Run.Start.Index, Last: EndOf(at))).ToList();
        var redundant = own.Redundant.GroupBy(static slice => slice.Run.Run, static slice => slice.End.Index)
            .Where(ends => ends.Max() <= own.Slices[outside].Run.Start.Index)
            .Where(ends => !spared.Exists(range => range.First <= ends.Max() && ends.Max() <= range.Last))
            .Select(static ends => ends.Key);

        // The next run's link names another one if a header between them is lost.
        var older = expiring.SelectMany(at => new[] { own.Slices[at].Run.Run, own.Slices[at + 1].Run.Parent!.Run });
        var staying = own.Slices.Where((_, at) => !expiring.Contains(at)).Select(static slice => slice.Run.Run);
        return [.. redundant.Union(older).Except(staying)];

        long EndOf(int at) => (expiring.Contains(at + 1) ? own.Slices[at].End : own.Slices[at + 1].Run.Start).Index;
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
