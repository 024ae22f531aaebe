using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Merging;
using Akka.Event;

namespace ActorEtcd.Host.Backup.Writing;

/// <summary>
/// Merges the log of an uploader's old runs in the background, one pass at a time. It takes only the runs before the newest complete
/// base, so a restore of the latest state never depends on it.
/// </summary>
internal sealed class LogMerger(BackupContext context, string directory)
{
    private readonly MergePolicy _policy = context.Merging;
    private readonly FailureLog _failures = new(context, "the merging of backup objects", TimeSpan.Zero);

    /// <summary>The parent of each run whose header has been read.</summary>
    private readonly Dictionary<string, RunLink?> _parents = [];

    /// <summary>The runs that need no more work, and those that need only the deletes that the target has refused.</summary>
    private readonly HashSet<string> _done = [], _locked = [];
    private TimeSpan _passAt = TimeSpan.MinValue;

    /// <summary>Completes when the pass has, and never fails.</summary>
    public Task Settled { get; private set; } = Task.CompletedTask;

    /// <param name="retention">A retention pass to wait for, so that nothing is merged only to be deleted.</param>
    public void StartIfDue(RunLink? newestBase, Task? retention, CancellationToken cancellation)
    {
        if (newestBase is not null && Settled.IsCompleted && context.Now >= _passAt)
        {
            _passAt = context.Now + _policy.Interval;
            Settled = Task.Run(() => RunAndReportAsync(newestBase.Run, retention ?? Task.CompletedTask, cancellation), CancellationToken.None);
        }
    }

    /// <summary>One pass over the runs before a run, oldest first, because their locks expire first.</summary>
    public async Task RunAsync(string newest, CancellationToken cancellation)
    {
        var (deleter, objects) = (new Deleter(context.Archive), 0);
        foreach (var (run, end) in await AncestorsAsync(newest, cancellation).ConfigureAwait(false))
        {
            if (objects >= _policy.ObjectsPerPass || context.UtcNow - end.Time < _policy.Age || _done.Contains(run) || (deleter.Refusal is not null && _locked.Contains(run)))
            {
                continue;
            }

            var merge = new RunMerge(context.Archive, _policy, deleter, directory, run, end.Index);
            try
            {
                await merge.RunAsync(cancellation).ConfigureAwait(false);
                (deleter.Refusal is null ? _done : _locked).Add(run);
            }
            catch (BackupBrokenException broken) when (broken.Problem.Kind == BackupProblemKind.Missing)
            {
                // Another uploader merges or prunes the run. The next pass sees what is left.
            }
            catch (BackupBrokenException broken)
            {
                _done.Add(run);
                context.Status.CountFailure();
                context.Log(LogLevel.WarningLevel, $"backup: {broken.Message}; the objects of its run are not merged. Check them with 'etcdutl backup verify'");
            }

            objects += merge.ObjectsRead;
        }
    }

    private async Task RunAndReportAsync(string newest, Task retention, CancellationToken cancellation)
    {
        await retention.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            await RunAsync(newest, cancellation).ConfigureAwait(false);
            _failures.Succeeded();
        }
        catch (Exception failure)
        {
            if (!cancellation.IsCancellationRequested)
            {
                _failures.Failed(failure);
            }
        }
    }

    private async Task<Stack<RunLink>> AncestorsAsync(string run, CancellationToken cancellation)
    {
        var listed = await context.Archive.ListAsync(ObjectNames.Runs(directory), cancellation).ConfigureAwait(false);
        foreach (var gone in _parents.Keys.Where(known => !IsKept(known)).ToArray())
        {
            _parents.Remove(gone);
            _done.Remove(gone);
            _locked.Remove(gone);
        }

        Stack<RunLink> ancestors = [];
        while (await ParentOfAsync(run, cancellation).ConfigureAwait(false) is { } parent && IsKept(parent.Run) && string.CompareOrdinal(parent.Run, run) < 0)
        {
            ancestors.Push(parent);
            run = parent.Run;
        }

        return ancestors;

        bool IsKept(string name) => listed.ContainsKey(name + ObjectNames.HeaderSuffix) && !listed.ContainsKey(name + ObjectNames.PrunedSuffix);
    }

    private async Task<RunLink?> ParentOfAsync(string run, CancellationToken cancellation)
    {
        try
        {
            var name = ObjectNames.OfRun(directory, run, ObjectNames.HeaderSuffix);
            return _parents.TryGetValue(run, out var known)
                ? known
                : _parents[run] = (await context.Archive.ReadAsync(name, ArchiveJson.Default.RunHeader, cancellation).ConfigureAwait(false)).Parent;
        }
        catch (BackupBrokenException)
        {
            return null;
        }
    }
}
