using ActorEtcd.Apply;
using ActorEtcd.Backup;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Store;

namespace ActorEtcd.Host.Backup.Writing;

/// <summary>A place where a timeline can be continued.</summary>
internal sealed record ArchiveTip(RunTree Tree, RunTail Tail)
{
    public BackupPoint End => Tail.End;
}

/// <summary>
/// Finds the tip that this member's history continues. An equal cluster id proves nothing: clusters with default settings, clones and
/// restored clusters share theirs.
/// </summary>
internal sealed class Takeover(BackupContext context)
{
    /// <summary>The tip is among a directory's newest runs, unless the cluster has forked.</summary>
    private const int NewestRuns = 16;

    /// <summary>The newest runs in the directories with this cluster's id.</summary>
    /// <exception cref="BackupUnreadableException">One of them needs another key or a newer release.</exception>
    public Task<RunTree[]> ReadTreesAsync(CancellationToken cancellation) => ReadTreesAsync(NewestRuns, cancellation);

    public static async Task<ArchiveTip[]> TipsOfAsync(RunTree[] trees, CancellationToken cancellation)
    {
        var tails = await ActorEtcd.Host.Backup.Format.ReadAhead.AllAsync(
            trees, static (tree, token) => tree.ReadTailsAsync(token).AsTask(), cancellation).ConfigureAwait(false);
        return [.. trees.Zip(tails).SelectMany(static pair => pair.First.TipsAmong(pair.Second).Select(tail => new ArchiveTip(pair.First, tail)))];
    }

    /// <summary>The furthest tip that this member has recently passed through. Of two equal ones, the older is in a directory that was left.</summary>
    public ArchiveTip? Passed(ArchiveTip[] tips) => Candidates(tips).Where(tip => context.Feed.HasPassed(tip.End.Position)).MaxBy(static tip => (tip.End.Index, tip.End.Time));

    /// <returns>Null if this member cannot prove that it continues any timeline.</returns>
    public async Task<ArchiveTip?> FindAsync(RunTree[] trees, CancellationToken cancellation)
    {
        var tips = await TipsOfAsync(trees, cancellation).ConfigureAwait(false);

        // A follower or a deposed leader may not have applied the tip yet.
        if (tips.Any(tip => tip.Tail.Reach > context.Feed.Last.Index && tip.Tree == (Passed(tips) ?? tip).Tree))
        {
            await context.Source.CatchUpAsync(cancellation).ConfigureAwait(false);
        }

        var found = Passed(tips) ?? await ProvedByStoreAsync(tips, cancellation).ConfigureAwait(false);
        var hasOlderRuns = trees.Any(static tree => tree.Runs.Count + tree.Broken.Count >= NewestRuns);
        if (hasOlderRuns && (found is null || HasLongerRival(found, tips)))
        {
            trees = await ReadTreesAsync(int.MaxValue, cancellation).ConfigureAwait(false);
            tips = await TipsOfAsync(trees, cancellation).ConfigureAwait(false);
            await context.Source.CatchUpAsync(cancellation).ConfigureAwait(false);
            found = Passed(tips) ?? await ProvedByStoreAsync(tips, cancellation).ConfigureAwait(false);
        }

        return found is null || await IsSpareAsync(found, tips, cancellation).ConfigureAwait(false) ? null : found;
    }

    /// <summary>
    /// Whether an uploader of this leader's term archived the tip before the leader had it. Then a rollback has
    /// repeated the term, and equal positions prove too little: they show neither compactions nor alarms.
    /// </summary>
    public bool IsOfRepeatedTerm(ArchiveTip tip, long term) =>
        tip.End.Position.Term == term && tip.Tree.Runs.Values.Any(run => run.Term == term)
        && context.Feed.TimeOf(tip.End.Index) - tip.End.Time > ClockWatch.Resolution;

    private static bool HasLongerRival(ArchiveTip tip, ArchiveTip[] tips) =>
        tips.Any(other => other.Tree == tip.Tree && other.End.Index > tip.End.Index);

    // A cluster that was rolled back can pass a spare tip, such as a stopping follower's, on a timeline whose end it
    // lacks. Until it writes, its entries repeat that timeline's, and readers would take that one for its backup.
    private async Task<bool> IsSpareAsync(ArchiveTip tip, ArchiveTip[] tips, CancellationToken cancellation)
    {
        if (!HasLongerRival(tip, tips))
        {
            return false;
        }

        RunTail[] tails = [.. tips.Where(other => other.Tree == tip.Tree).Select(static other => other.Tail)];
        var finder = new TimelineFinder(context.Archive, tip.Tree);
        var timelines = await finder.FindAsync(tails, cancellation).ConfigureAwait(false);
        return timelines.All(timeline => timeline.End.Position != tip.End.Position);
    }

    // The store hash is a chain over all records, so the records after the tip must lead from its hash to the current one.
    private static bool Continues(CapturedBase now, BackupPosition tip)
    {
        var store = now.Manifest.Store;
        if (tip.Index > now.Position.Index || tip.Term > now.Position.Term || tip.Revision > store.Revision || tip.Revision < store.CompactRevision)
        {
            return false;
        }

        // The records that a standby has staged are not in the hash yet.
        var hash = tip.StoreHash;
        foreach (var (segment, info) in now.Segments.Zip(store.Segments).SkipLast(store.StagedSegments).Where(pair => pair.Second.MaxRevision > tip.Revision))
        {
            for (var offset = Segment.HeaderSize; offset < info.Length;)
            {
                var frame = segment.FrameAt(offset);
                hash = frame.Main > tip.Revision ? MvccStore.NextHistoryHash(hash, frame.Crc) : hash;
                offset += frame.Length;
            }
        }

        return hash == now.Position.StoreHash;
    }

    // A cluster that was put back to an earlier state may pass through the readable end of a longer history.
    private IEnumerable<ArchiveTip> Candidates(ArchiveTip[] tips) =>
        tips.Where(tip => tip.Tail.Reach <= context.Feed.Last.Index && tip.End.Time - context.UtcNow < BackupContext.ClockLeadMax);

    // For tips from before this member's newest checkpoint or its oldest fingerprint. Every store continues an empty one.
    private async Task<ArchiveTip?> ProvedByStoreAsync(ArchiveTip[] tips, CancellationToken cancellation)
    {
        var older = Candidates(tips).Where(tip => tip.End.Index < context.Feed.OldestKnown && tip.End.Position.StoreHash != 0).ToArray();
        if (older.Length == 0)
        {
            return null;
        }

        var now = await context.Source.CaptureAsync(cancellation).ConfigureAwait(false);
        return older.OrderByDescending(static tip => (tip.End.Index, tip.End.Time)).FirstOrDefault(tip => Continues(now, tip.End.Position));
    }

    private async Task<RunTree[]> ReadTreesAsync(int newest, CancellationToken cancellation)
    {
        var prefix = ObjectNames.DirectoryPrefix(context.Source.ClusterId);
        var directories = await context.Archive.ListDirectoriesAsync(cancellation).ConfigureAwait(false);
        return await ActorEtcd.Host.Backup.Format.ReadAhead.AllAsync(
            directories.Where(directory => directory.StartsWith(prefix, StringComparison.Ordinal)),
            (directory, token) => RunTree.ReadAsync(context.Archive, directory, newest, token),
            cancellation).ConfigureAwait(false);
    }
}
