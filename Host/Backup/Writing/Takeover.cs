using ActorEtcd.Backup;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;

namespace ActorEtcd.Host.Backup.Writing;

/// <summary>A place where a timeline can be continued.</summary>
internal sealed record ArchiveTip(RunTree Tree, RunTail Tail)
{
    public BackupPoint End => Tail.End;
}

/// <summary>Finds the tip that this member continues, or the reason why it must begin a timeline.</summary>
internal sealed class Takeover(BackupContext context)
{
    /// <summary>The tip is among a directory's newest runs, unless the cluster has forked.</summary>
    private const int NewestRuns = 16;

    /// <summary>The newest runs in the directories with this cluster's id.</summary>
    /// <exception cref="BackupUnreadableException">One of them needs another key or a newer release.</exception>
    public async Task<RunTree[]> ReadTreesAsync(CancellationToken cancellation)
    {
        var prefix = ObjectNames.DirectoryPrefix(context.Source.ClusterId);
        var directories = await context.Archive.ListDirectoriesAsync(cancellation).ConfigureAwait(false);
        return await Format.ReadAhead.AllAsync(
            directories.Where(directory => directory.StartsWith(prefix, StringComparison.Ordinal)),
            (directory, token) => RunTree.ReadAsync(context.Archive, directory, NewestRuns, token),
            cancellation).ConfigureAwait(false);
    }

    public static async Task<ArchiveTip[]> TipsOfAsync(RunTree[] trees, CancellationToken cancellation)
    {
        var tails = await Format.ReadAhead.AllAsync(
            trees, static (tree, token) => tree.ReadTailsAsync(token).AsTask(), cancellation).ConfigureAwait(false);
        return [.. trees.Zip(tails).SelectMany(static pair => pair.First.TipsAmong(pair.Second).Select(tail => new ArchiveTip(pair.First, tail)))];
    }

    /// <summary>The furthest tip that this member has recently passed, unless another has more entries.</summary>
    public ArchiveTip? Passed(ArchiveTip[] tips) =>
        Choose(tips, isForced: false) is { Own: { } own, Incident: null }
        && !IsInFuture(own) && context.Feed.HasPassed(own.End.Position) ? own : null;

    /// <param name="isForced">Whether the cluster was just forced, and so begins a timeline in any case.</param>
    /// <returns>The tip to continue, or null for a new timeline; and the open incident, if any.</returns>
    public async Task<(ArchiveTip? Tip, BackupIncident? Incident)> FindAsync(
        RunTree[] trees, bool isForced, CancellationToken cancellation)
    {
        if (trees.All(static tree => tree.Listed.Count == 0) && context.Marker.IsSet(context.Source.ClusterId))
        {
            return (null, IncidentOf(IncidentKind.Vanished, other: null));
        }

        // A follower or a deposed leader may not have applied a tip yet.
        var tips = await TipsOfAsync(trees, cancellation).ConfigureAwait(false);
        var mayLag = tips.Any(tip => tip.Tail.Reach > context.Feed.Last.Index);
        var choice = Choose(tips, isForced);
        if (mayLag && !choice.Continues)
        {
            await context.Source.CatchUpAsync(cancellation).ConfigureAwait(false);
            choice = Choose(tips, isForced);
        }

        var inherits = choice is { Incident: null, Own: { Tail.Run.Incident: not null, Tree.Directory: var directory } }
            && !await BackupIncident.IsAcceptedAsync(context.Archive, directory, cancellation).ConfigureAwait(false);
        return (choice.Continues ? choice.Own : null, inherits ? choice.Own!.Tail.Run.Incident : choice.Incident);
    }

    private Choice Choose(ArchiveTip[] tips, bool isForced)
    {
        var related = tips.ToLookup(tip => Ancestry.Of(context.Feed, tip.Tail.Run, tip.End.Position, tip.Tail.Reach));

        // Of two equal tips, the older is in a directory that was left.
        var own = related[Relation.Ancestor].MaxBy(tip => (tip.End.Index, CanContinue(tip), tip.End.Time));

        // A history that left this one before its own tip was dealt with when that tip was written.
        var rivals = related[Relation.Foreign]
            .Select(tip => (Tip: tip, Shared: Ancestry.SharedUpTo(context.Feed, tip.Tail)))
            .Where(rival => rival.Shared >= (own?.End.Index ?? 0))
            .OrderByDescending(static rival => (rival.Shared, rival.Tip.End.Revision))
            .Select(static rival => rival.Tip)
            .ToList();
        var origin = own ?? rivals.FirstOrDefault();

        // A cluster that has started empty shares no leader with its backup, but has its id and addresses.
        var isStranger = origin is null && related[Relation.Foreign].Count() == tips.Length;
        var beforeWipe = tips.Where(tip => isStranger && IsLoss(tip) && tip.End.Revision > context.Feed.Last.Revision)
            .MaxBy(static tip => tip.End.Revision);
        var incident = (rivals.Find(IsLoss) ?? beforeWipe) is { } lost ? IncidentOf(IncidentKind.Reverted, lost)
            : origin is not null && HasMoved(origin) ? IncidentOf(IncidentKind.Copied, origin)
            : null;
        return new Choice(own, own is not null && incident is null && !isForced && CanContinue(own), incident);

        // Forcing a member gives up the end of the log on purpose, which matters only if it has revisions.
        bool IsLoss(ArchiveTip tip) => !HasMoved(tip) && (!isForced || tip.End.Revision > context.Feed.Last.Revision);

        // A cluster that was rolled back can descend from a spare tip, so all tips of the directory must agree.
        bool CanContinue(ArchiveTip tip) => !IsInFuture(tip) && !tip.Tree.EndsKeptStretch(tip.Tail.Run.Run)
            && related[Relation.Foreign]
                .Concat(related[Relation.OtherState])
                .Concat(related[Relation.Unknown].Where(other => other.End.Index > tip.End.Index))
                .All(other => other.Tree != tip.Tree);
    }

    // A copy of the disks elects its own leader, so only more entries by a shared leader prove that any are missing.
    private bool MayBeOriginalOf(RunTail other)
    {
        if (Ancestry.SharedUpTo(context.Feed, other) is not { } shared)
        {
            // A copy forgets the shared leaders after many elections. A wiped directory has no marker.
            return context.Marker.IsSet(context.Source.ClusterId);
        }

        var terms = other.Run.Terms!;
        var wasRunning = terms.At(shared)?.Term >= context.FirstTerm;
        return wasRunning || terms.At(shared + 1) != terms.At(shared);
    }

    private bool HasMoved(ArchiveTip tip) => Ancestry.HasMoved(context.Source, tip.Tail.Run);

    private bool IsInFuture(ArchiveTip tip) => tip.End.Time - context.UtcNow >= BackupContext.ClockLeadMax;

    private BackupIncident IncidentOf(IncidentKind kind, ArchiveTip? other) =>
        new(kind, context.Feed.Last.Revision, other?.Tail.Run.Timeline ?? "", other?.End.Revision ?? 0)
        {
            MayBeOriginal = other is not null && MayBeOriginalOf(other.Tail),
        };

    /// <param name="Own">The furthest tip that this member's log passes through.</param>
    private sealed record Choice(ArchiveTip? Own, bool Continues, BackupIncident? Incident);
}
