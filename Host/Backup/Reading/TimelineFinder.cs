using ActorEtcd.Host.Backup.Format;

namespace ActorEtcd.Host.Backup.Reading;

/// <summary>
/// Finds the timelines in a tree of runs. Each tip ends one, unless a longer timeline passes through the same position. Uploaders take
/// no locks, so this is what tells a late upload of the same history from a cluster that has forked.
/// </summary>
internal sealed class TimelineFinder(BackupArchive archive, RunTree tree)
{
    public async Task<BackupTimeline[]> FindAsync(RunTail[] tails, CancellationToken cancellation)
    {
        var tips = tree.TipsAmong(tails);
        List<BackupTimeline> found = [];

        // Of two equal branches, a leader's knows the commit times.
        foreach (var tip in tips.OrderByDescending(static tip => (tip.End.Index, tip.Run.Term)).ThenByDescending(static tip => tip.Run.Run, StringComparer.Ordinal))
        {
            var path = PathTo(tip, tails);
            var isRedundant = false;
            for (var at = 0; at < found.Count && !isRedundant; at++)
            {
                if (!MayAbsorb(found[at], path)
                    || !await PassesAsync(found[at], tip, cancellation).ConfigureAwait(false))
                {
                    continue;
                }

                var longer = GapFiller.Fill(found[at], path);
                var own = path.Slices.ExceptBy(longer.Slices.Select(static slice => slice.Run.Run), static slice => slice.Run.Run).ToArray();
                var addsBase = own.Any(static slice => slice.HasBase)
                    && !longer.Ranges.Any(range => range.First.Index <= tip.End.Index && tip.End.Index <= range.Last.Index);
                isRedundant = !addsBase;
                if (isRedundant)
                {
                    found[at] = longer.With(longer.Id, longer.Slices, longer.Redundant.Concat(own));
                }
            }

            if (!isRedundant)
            {
                found.Add(path);
            }
        }

        RunTail[] passed = [.. tails.ExceptBy(found.Select(static timeline => timeline.Slices[^1].Run.Run), static tail => tail.Run.Run)];
        return [.. found.Select(timeline => WithBrokenTail(timeline, passed))];
    }

    // A kept stretch can touch the runs after it. As their spare branch it would expire; they as its would be hidden.
    private bool MayAbsorb(BackupTimeline longer, BackupTimeline branch)
    {
        var last = longer.Slices[^1].Run;
        var followsKept = tree.EndsKeptStretch(last.Run) && branch.Slices[0].Run.Start.Index > last.Start.Index;
        return !followsKept && !tree.EndsKeptStretch(branch.Slices[^1].Run.Run);
    }

    // A short branch, such as that of a follower that stopped, looks like the longest if the newest objects of another cannot be read.
    private static BackupTimeline WithBrokenTail(BackupTimeline timeline, RunTail[] passed) => timeline.EndingWith(passed
        .Where(tail => tail.End.Index <= timeline.End.Index && timeline.End.Index < tail.Reach)
        .FirstOrDefault(tail => timeline.Slices.Concat(timeline.Redundant).Any(slice => slice.Run.Run == tail.Run.Run))?.Problem);

    private BackupTimeline PathTo(RunTail tip, RunTail[] tails)
    {
        List<RunSlice> slices = [];
        HashSet<string> completed = tip.FollowsBase ? [tip.Run.Run] : [];
        BackupProblem? before = null;
        for (RunSlice? slice = new(tip.Run, tip.End) { Break = tip.Problem }; slice is not null;)
        {
            var run = slice.Run;
            slices.Add(slice with { HasBase = tree.HasBase(run.Run), BaseProblem = BaseProblemOf(run, completed) });
            if (run.Base is { } known)
            {
                completed.Add(known.Run);
            }

            if (run.Parent is not { } link || tree.IsPruned(link.Run))
            {
                break;
            }

            if (tree.Runs.TryGetValue(link.Run, out var parent))
            {
                slice = new RunSlice(parent, link.Point) { Break = GapBefore(run) };
                continue;
            }

            // The parent's header is lost, and with it the link to the run before. Only the runs of one uploader are known to form a chain.
            var lost = tree.ProblemOf(link.Run);
            var earlier = tails.Where(tail => tail.Run.Writer == run.Writer && ObjectNames.SequenceOf(tail.Run.Run) < ObjectNames.SequenceOf(link.Run))
                .MaxBy(static tail => ObjectNames.SequenceOf(tail.Run.Run));
            (slice, before) = earlier is null ? (null, lost) : (new RunSlice(earlier.Run, earlier.End) { Break = lost }, (BackupProblem?)null);
        }

        slices.Reverse();
        return new BackupTimeline(tip.Run.Timeline, tree.Directory, [.. slices], tip.End, Math.Max(tip.FeatureLevel, slices.Max(static slice => slice.Run.FeatureLevel)), before);
    }

    private BackupProblem? BaseProblemOf(RunHeader run, HashSet<string> completed)
    {
        var name = ObjectNames.OfRun(tree.Directory, run.Run, ObjectNames.BaseSuffix);
        return !run.PlansBase || tree.HasBase(run.Run) ? null
            : completed.Contains(run.Run) ? BackupProblem.Missing(name)
            : new BackupProblem(BackupProblemKind.Unfinished, name, $"{name} is absent: the base at revision {run.Start.Revision} is unfinished or was deleted");
    }

    private BackupProblem? GapBefore(RunHeader run) => run.Parent!.Point.Index == run.Start.Index
        ? null
        : new BackupProblem(
            BackupProblemKind.Gap,
            ObjectNames.OfRun(tree.Directory, run.Run, ObjectNames.HeaderSuffix),
            $"the cluster recorded a gap between revisions {run.Parent.Point.Revision} and {run.Start.Revision}: it no longer had those log entries when it came to upload them");

    private async Task<bool> PassesAsync(BackupTimeline timeline, RunTail tip, CancellationToken cancellation)
    {
        var position = tip.End.Position;
        if (tip.Run.Terms?.At(position.Index) is { } led && timeline.Terms?.HasOtherLeader(led.Term, led.Nonce) == true)
        {
            return false;
        }

        if (timeline.Slices.LastOrDefault(slice => slice.Run.Start.Index <= position.Index && position.Index <= slice.End.Index) is not { } found)
        {
            return false;
        }

        if (position.Index == found.Run.Start.Index || position.Index == found.End.Index)
        {
            return position == found.Run.Start.Position || position == found.End.Position;
        }

        return await LogReader.HoldsAsync(archive, tree.Directory, found, position, cancellation).ConfigureAwait(false);
    }
}
