using ActorEtcd.Host.Backup.Format;

namespace ActorEtcd.Host.Backup.Merging;

/// <summary>
/// Merges the small log objects of one run. It deletes an object only after it has read another one from the target that contains it.
/// So it can stop at any request, and any number of merges may work on a run at once.
/// </summary>
/// <param name="end">Where the timeline leaves the run. The object with that entry stays: uploaders and readers find a run's end by it.</param>
internal sealed class RunMerge(BackupArchive archive, MergePolicy policy, Deleter deleter, string directory, string run, long end)
{
    private readonly List<string> _written = [];

    public int ObjectsRead { get; private set; }

    /// <exception cref="BackupBrokenException">An object is broken, or another merge or retention has deleted it.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var stored = await archive.ListStoredLogAsync(directory, run, cancellation).ConfigureAwait(false);
        var cover = LogCover.Of(stored);
        await DeleteLeftoversAsync(cover, [.. stored.Except(cover)], cancellation).ConfigureAwait(false);
        try
        {
            foreach (var stretch in SmallStretches(cover).Where(stretch => stretch.Count >= policy.ObjectsMin))
            {
                await MergeAsync(stretch, cover[0], cancellation).ConfigureAwait(false);
            }
        }
        catch (BackupBrokenException)
        {
            await WithdrawIfPrunedAsync(cover, cancellation).ConfigureAwait(false);
            throw;
        }

        await WithdrawIfPrunedAsync(cover, cancellation).ConfigureAwait(false);
    }

    private List<List<LogFile>> SmallStretches(LogFile[] cover)
    {
        List<List<LogFile>> stretches = [];
        foreach (var file in cover.Where(file => file.Last < end && file.StoredBytes < policy.LargeBytes && !file.IsCold))
        {
            if (stretches.Count == 0 || stretches[^1][^1].Last + 1 != file.First)
            {
                stretches.Add([]);
            }

            stretches[^1].Add(file);
        }

        return stretches;
    }

    // The parts that an interrupted merge has left, or that a lock has kept.
    private async Task DeleteLeftoversAsync(LogFile[] cover, LogFile[] leftovers, CancellationToken cancellation)
    {
        foreach (var merged in cover.TakeWhile(_ => deleter.Refusal is null))
        {
            if (Array.FindAll(leftovers, file => merged.First <= file.First && file.Last <= merged.Last) is [_, ..] parts)
            {
                ObjectsRead++;
                await archive.ReadAsync(merged, cancellation).ConfigureAwait(false);
                await deleter.TryDeleteAsync(parts.Select(static part => part.Name), cancellation).ConfigureAwait(false);
            }
        }
    }

    private async Task MergeAsync(List<LogFile> stretch, LogFile firstOfRun, CancellationToken cancellation)
    {
        var merged = new MergedContent(policy.ObjectBytes);
        var contents = ReadAhead.SelectAsync(
            stretch, BackupArchive.Parallelism / 2, async (file, token) => (file, await archive.ReadAsync(file.Name, token).ConfigureAwait(false)), cancellation);
        await foreach (var (file, content) in contents.ConfigureAwait(false))
        {
            ObjectsRead++;

            // Only its end shows from where on the times of release 0.2.0 can be used.
            if (file == firstOfRun && stretch.Count > 1 && LogObject.Decode(file, content).Entries[0].Earliest is null)
            {
                continue;
            }

            while (!merged.TryAdd(file, content))
            {
                await ReplacePartsAsync(merged, cancellation).ConfigureAwait(false);
                merged = new MergedContent(policy.ObjectBytes);
            }
        }

        await ReplacePartsAsync(merged, cancellation).ConfigureAwait(false);
    }

    private async Task ReplacePartsAsync(MergedContent merged, CancellationToken cancellation)
    {
        var (first, last) = (merged.Parts[0].First, merged.Parts[^1].Last);
        var name = ObjectNames.OfLog(directory, run, first, last);
        if (merged.Parts.Count == 1 || !merged.ReadsAsItsParts(new LogFile(name, first, last, StoredBytes: 0)))
        {
            return;
        }

        // Another merge may have verified this object and deleted its parts.
        if (!await archive.ExistsAsync(name, cancellation).ConfigureAwait(false))
        {
            await archive.PutAsync(name, archive.Encode(name, merged.Content.Span), cancellation).ConfigureAwait(false);
            _written.Add(name);
        }

        var stored = await archive.ReadAsync(name, cancellation).ConfigureAwait(false);
        if (!merged.Content.Span.SequenceEqual(stored))
        {
            throw new BackupBrokenException(BackupProblem.Corrupt(name, "it differs from the objects that it merges"));
        }

        if (deleter.Refusal is null)
        {
            await deleter.TryDeleteAsync(merged.Parts.Select(static part => part.Name), cancellation).ConfigureAwait(false);
        }
    }

    // Another uploader's retention may have listed the run before these objects arrived, and nothing else would delete them. It writes
    // the marker first and deletes it last, which gives the order of the lookups.
    private async Task WithdrawIfPrunedAsync(LogFile[] cover, CancellationToken cancellation)
    {
        if (_written.Count > 0
            && (await ExistsAsync(ObjectNames.OfRun(directory, run, ObjectNames.PrunedSuffix)).ConfigureAwait(false)
                || !(await ExistsAsync(ObjectNames.OfRun(directory, run, ObjectNames.HeaderSuffix)).ConfigureAwait(false)
                    || await ExistsAsync(cover[^1].Name).ConfigureAwait(false))))
        {
            await deleter.TryDeleteAsync(_written, cancellation).ConfigureAwait(false);
        }

        Task<bool> ExistsAsync(string name) => archive.ExistsAsync(name, cancellation);
    }
}
