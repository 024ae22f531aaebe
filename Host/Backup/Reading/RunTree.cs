using ActorEtcd.Backup;
using ActorEtcd.Host.Backup.Format;

namespace ActorEtcd.Host.Backup.Reading;

/// <summary>Where a run's log ends.</summary>
/// <param name="FollowsBase">Whether the run's base is known to have been completed.</param>
/// <param name="Problem">Why the log should be longer, if it should.</param>
/// <param name="HasHole">Whether an object before the end is missing.</param>
/// <param name="Reach">The last index that the run is known to have archived. Only a problem puts it beyond the end.</param>
internal sealed record RunTail(RunHeader Run, BackupPoint End, int FeatureLevel, bool FollowsBase, BackupProblem? Problem, bool HasHole, long Reach);

/// <summary>The runs in one directory of an archive, as of one listing. Runs that retention has marked are left out.</summary>
internal sealed class RunTree
{
    private readonly BackupArchive _archive;
    private readonly HashSet<string> _listed;

    private RunTree(BackupArchive archive, string directory, IEnumerable<string> listed)
    {
        (_archive, Directory) = (archive, directory);
        _listed = [.. listed];
    }

    public string Directory { get; }

    /// <summary>The readable headers, by run.</summary>
    public Dictionary<string, RunHeader> Runs { get; } = [];

    /// <summary>The runs whose header is missing or corrupt.</summary>
    public Dictionary<string, BackupProblem> Broken { get; } = [];

    /// <summary>The names in the directory of runs.</summary>
    public IReadOnlyCollection<string> Listed => _listed;

    /// <param name="newest">How many headers to read at most.</param>
    /// <exception cref="BackupUnreadableException">The directory needs another key or a newer release.</exception>
    public static async Task<RunTree> ReadAsync(BackupArchive archive, string directory, int newest, CancellationToken cancellation)
    {
        var tree = new RunTree(archive, directory, (await archive.ListAsync(ObjectNames.Runs(directory), cancellation).ConfigureAwait(false)).Keys);
        var runs = tree.RunsWith(ObjectNames.HeaderSuffix).Union(tree.RunsWith(ObjectNames.BaseSuffix)).Union(tree.RunsWith(ObjectNames.EndSuffix))
            .Where(run => !tree.IsPruned(run))
            .OrderDescending(StringComparer.Ordinal)
            .Take(newest);
        foreach (var (run, header, problem) in await ReadAhead.AllAsync(runs, tree.ReadHeaderAsync, cancellation).ConfigureAwait(false))
        {
            if (header is not null)
            {
                tree.Runs.Add(run, header);
            }
            else
            {
                tree.Broken.Add(run, problem!);
            }
        }

        return tree;
    }

    public IEnumerable<string> RunsWith(string suffix) => _listed.Select(ObjectNames.RunOf).OfType<string>().Distinct().Where(run => _listed.Contains(run + suffix));

    public bool HasBase(string run) => _listed.Contains(run + ObjectNames.BaseSuffix) && !IsPruned(run);

    public bool IsPruned(string run) => _listed.Contains(run + ObjectNames.PrunedSuffix);

    /// <summary>Whether retention has kept the run for a cold start, and deletes the one that continued it.</summary>
    public bool EndsKeptStretch(string run) => _listed.Contains(run + ObjectNames.KeptSuffix);

    public bool IsReleased(string run) => _listed.Contains(run + ObjectNames.ReleasedSuffix);

    /// <summary>Why a run is not among the readable ones.</summary>
    public BackupProblem ProblemOf(string run) => Broken.GetValueOrDefault(run) ?? BackupProblem.Missing(ObjectNames.OfRun(Directory, run, ObjectNames.HeaderSuffix));

    /// <summary>Whether retention has marked a run or deleted an object since the listing.</summary>
    public async Task<bool> WasPrunedSinceAsync(CancellationToken cancellation)
    {
        var now = await _archive.ListAsync(ObjectNames.Runs(Directory), cancellation).ConfigureAwait(false);
        return !_listed.All(now.ContainsKey) || now.Keys.Except(_listed).Any(static name => name.EndsWith(ObjectNames.PrunedSuffix, StringComparison.Ordinal));
    }

    /// <summary>The ends of the runs that their own uploaders have not continued. An uploader may go on after another has branched off.</summary>
    public ValueTask<RunTail[]> ReadTailsAsync(CancellationToken cancellation)
    {
        var children = Children();
        var open = Runs.Values.Where(run => !children[run.Run].Any(child => child.Writer == run.Writer));
        return ReadAhead.AllAsync(open, ReadTailAsync, cancellation);
    }

    /// <summary>The tails that no other run continues.</summary>
    public RunTail[] TipsAmong(RunTail[] tails)
    {
        var children = Children();
        return [.. tails.Where(tail => children[tail.Run.Run].All(child => child.Parent!.Point.Index < tail.End.Index))];
    }

    /// <summary>The readable headers, by the run that they continue.</summary>
    public ILookup<string, RunHeader> Children() => Runs.Values.Where(static run => run.Parent is not null).ToLookup(static run => run.Parent!.Run);

    private async Task<(string Run, RunHeader? Header, BackupProblem? Problem)> ReadHeaderAsync(string run, CancellationToken cancellation)
    {
        var name = ObjectNames.OfRun(Directory, run, ObjectNames.HeaderSuffix);
        try
        {
            var header = await ReadBack.HeaderAsync(_archive, name, cancellation).ConfigureAwait(false);

            // Each step to a parent must lower the sequence, or the links could form a cycle.
            var isLinked = header.Parent is not { Run: var parent }
                || (ObjectNames.RunOf(parent) == parent && ObjectNames.SequenceOf(parent) < ObjectNames.SequenceOf(run));
            return header.Run == run && isLinked ? (run, header, null) : (run, null, BackupProblem.Corrupt(name, "invalid run"));
        }
        catch (BackupBrokenException broken)
        {
            return (run, null, broken.Problem);
        }
    }

    private async Task<RunTail> ReadTailAsync(RunHeader run, CancellationToken cancellation)
    {
        var files = await _archive.ListLogAsync(Directory, run.Run, cancellation).ConfigureAwait(false);
        var tail = new RunTail(run, run.Start, run.FeatureLevel, FollowsBase: false, Problem: null, HasHole: false, files is [.., var newest] ? newest.Last : run.Start.Index);
        for (var count = files.Length; count > 0; count--)
        {
            try
            {
                var file = files[count - 1];
                var last = await ReadBack.RunAsync(_archive, file.Name, () => _archive.ReadAsync(file, cancellation), cancellation).ConfigureAwait(false);
                var hasHole = Enumerable.Range(0, count).Any(at => files[at].First > (at == 0 ? run.Start.Index : files[at - 1].Last) + 1);
                tail = tail with { End = last.Entries[^1].Point, FeatureLevel = last.FeatureLevel, FollowsBase = last.FollowsBase, HasHole = hasHole };
                break;
            }
            catch (BackupBrokenException broken)
            {
                tail = tail with { Problem = broken.Problem };
            }
        }

        return _listed.Contains(run.Run + ObjectNames.EndSuffix) ? await CheckEndAsync(tail, cancellation).ConfigureAwait(false) : tail;
    }

    private async Task<RunTail> CheckEndAsync(RunTail tail, CancellationToken cancellation)
    {
        try
        {
            var name = ObjectNames.OfRun(Directory, tail.Run.Run, ObjectNames.EndSuffix);
            var end = await _archive.ReadAsync(name, ArchiveJson.Default.BackupPoint, cancellation).ConfigureAwait(false);
            return end.Index > tail.Reach
                ? tail with { Problem = tail.Problem ?? LogReader.MissingEntries(Directory, tail.Run.Run, tail.End.Index + 1, end.Index), Reach = end.Index }
                : tail;
        }
        catch (BackupBrokenException broken)
        {
            return tail with { Problem = tail.Problem ?? broken.Problem };
        }
    }
}
