using System.Runtime.CompilerServices;
using ActorEtcd.Backup;
using ActorEtcd.Host.Backup.Format;

namespace ActorEtcd.Host.Backup.Reading;

/// <summary>Reads a timeline's log. It never skips an entry.</summary>
internal static class LogReader
{
    /// <summary>Bounds the memory of the read-ahead; a large entry makes a large object.</summary>
    private const int LargeObjectsAhead = 4;
    private const int SmallObjectBytes = 1 << 20;

    /// <summary>The entries after a base, to the end of the timeline, one list per object.</summary>
    /// <exception cref="BackupBrokenException">At a gap or at a missing or corrupt object, after all entries before it.</exception>
    public static async IAsyncEnumerable<IReadOnlyList<BackupEntry>> ReadAsync(
        BackupArchive archive, BackupTimeline timeline, BackupBase start, [EnumeratorCancellation] CancellationToken cancellation)
    {
        foreach (var slice in timeline.Slices.SkipWhile(slice => slice.Run.Run != start.Run))
        {
            await foreach (var entries in ReadAsync(archive, timeline.Directory, slice, cancellation).ConfigureAwait(false))
            {
                yield return entries;
            }

            if (slice.Break is { } problem)
            {
                throw new BackupBrokenException(problem with { LastRestorable = slice.End });
            }
        }
    }

    /// <summary>The entries of one slice.</summary>
    /// <exception cref="BackupBrokenException">At a missing or corrupt object, with the last point before it.</exception>
    public static IAsyncEnumerable<IReadOnlyList<BackupEntry>> ReadAsync(BackupArchive archive, string directory, RunSlice slice, CancellationToken cancellation) =>
        ReadFromAsync(archive, directory, slice, slice.Run.Start.Index + 1, cancellation);

    /// <summary>Whether the entry of a slice at a position's index can be read, and has that position.</summary>
    public static async Task<bool> HoldsAsync(BackupArchive archive, string directory, RunSlice slice, BackupPosition position, CancellationToken cancellation)
    {
        try
        {
            var upTo = slice with { End = slice.End with { Position = position } };
            return await ReadFromAsync(archive, directory, upTo, position.Index, cancellation).AnyAsync(cancellation).ConfigureAwait(false);
        }
        catch (BackupBrokenException)
        {
            return false;
        }
    }

    /// <summary>The objects of a slice up to the first that is missing.</summary>
    public static Task<(LogFile[] Files, BackupProblem? Problem)> ListAsync(BackupArchive archive, string directory, RunSlice slice, CancellationToken cancellation) =>
        ListFromAsync(archive, directory, slice, slice.Run.Start.Index + 1, [], cancellation);

    public static BackupProblem MissingEntries(string directory, string run, long first, long last) => new(
        BackupProblemKind.Missing,
        ObjectNames.OfLog(directory, run, first, last),
        $"the log entries {first} to {last} are missing from {ObjectNames.Log(directory, run)}");

    // After an unusable object it lists again: a merged object may have replaced it, or the parts of a merged one may still be there.
    private static async IAsyncEnumerable<IReadOnlyList<BackupEntry>> ReadFromAsync(
        BackupArchive archive, string directory, RunSlice slice, long next, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var last = slice.Run.Start;
        Dictionary<LogFile, BackupProblem> unusable = [];
        while (next <= slice.End.Index)
        {
            var (files, missing) = await ListFromAsync(archive, directory, slice, next, [.. unusable.Keys.Select(static file => file.Name)], cancellation).ConfigureAwait(false);
            if (files.Length == 0)
            {
                throw new BackupBrokenException((unusable.LastOrDefault(pair => pair.Key.Last >= next).Value ?? missing!) with { LastRestorable = last });
            }

            await foreach (var (file, read, problem) in ReadObjectsAsync(archive, files, cancellation).ConfigureAwait(false))
            {
                if (read is null)
                {
                    unusable[file] = problem!;
                    break;
                }

                var entries = file.First < next || file.Last > slice.End.Index
                    ? read.Entries.Where(entry => next <= entry.Point.Index && entry.Point.Index <= slice.End.Index).ToArray()
                    : read.Entries;
                if (entries[^1].Point.Index == slice.End.Index && entries[^1].Point.Position != slice.End.Position)
                {
                    throw new BackupBrokenException(BackupProblem.Corrupt(file.Name, "the next run continues another history") with { LastRestorable = last });
                }

                last = entries[^1].Point;
                next = last.Index + 1;
                yield return entries;
            }
        }
    }

    private static async IAsyncEnumerable<(LogFile File, LogObject? Read, BackupProblem? Problem)> ReadObjectsAsync(
        BackupArchive archive, LogFile[] files, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var window = LargeObjectsAhead;
        for (var done = 0; done < files.Length;)
        {
            // Small objects are bound by latency, so more of them are read at once.
            var batch = files[done..Math.Min(files.Length, done + (8 * window))];
            var largest = 0L;
            await foreach (var result in ReadAhead.SelectAsync(batch, window, TryReadAsync, cancellation).ConfigureAwait(false))
            {
                largest = Math.Max(largest, result.Read?.Entries.Sum(static entry => entry.Entry.SizeBytes) ?? 0);
                done++;
                yield return result;
            }

            window = largest < SmallObjectBytes ? BackupArchive.Parallelism : LargeObjectsAhead;
        }

        async Task<(LogFile File, LogObject? Read, BackupProblem? Problem)> TryReadAsync(LogFile file, CancellationToken token)
        {
            try
            {
                return (file, await archive.ReadAsync(file, token).ConfigureAwait(false), null);
            }
            catch (BackupBrokenException broken)
            {
                return (file, null, broken.Problem);
            }
        }
    }

    // A listing is not atomic, and can miss both a merged object and its parts. So a hole counts only if the next listing has it too.
    private static async Task<(LogFile[] Files, BackupProblem? Problem)> ListFromAsync(
        BackupArchive archive, string directory, RunSlice slice, long first, HashSet<string> unusable, CancellationToken cancellation)
    {
        for (var hole = 0L; ;)
        {
            var stored = first > slice.End.Index ? [] : await archive.ListStoredLogAsync(directory, slice.Run.Run, cancellation).ConfigureAwait(false);
            var files = LogCover.Of(stored.Where(file => file.Last >= first && !unusable.Contains(file.Name)));
            var (count, next) = (0, first);
            for (; count < files.Length && next <= slice.End.Index && files[count].First <= next; count++)
            {
                next = files[count].Last + 1;
            }

            if (next > slice.End.Index || next == hole)
            {
                var missingTo = count < files.Length ? Math.Min(files[count].First - 1, slice.End.Index) : slice.End.Index;
                return (files[..count], next > slice.End.Index ? null : MissingEntries(directory, slice.Run.Run, next, missingTo));
            }

            hole = next;
        }
    }
}
