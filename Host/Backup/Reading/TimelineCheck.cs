using System.Collections.Concurrent;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Targets;

namespace ActorEtcd.Host.Backup.Reading;

/// <summary>Looks for every object that a timeline needs.</summary>
internal sealed class TimelineCheck(
    BackupArchive archive, string directory, IReadOnlyDictionary<string, ListedObject> listedPieces, bool readsAll, Action<long>? bytesRead)
{
    private readonly ConcurrentDictionary<string, long> _usedPieces = new();
    private readonly ConcurrentDictionary<string, BackupProblem?> _checkedPieces = new();
    private long _logBytes;

    /// <param name="readsAll">Also reads each object, which finds the corrupt ones.</param>
    /// <param name="bytesRead">Is given the decoded size of each object that was read, on any thread.</param>
    /// <returns>The timeline, without the ranges and bases that cannot be restored.</returns>
    public static async Task<BackupTimeline> RunAsync(
        BackupArchive archive, BackupTimeline timeline, bool readsAll, Action<long>? bytesRead, CancellationToken cancellation)
    {
        var pieces = await archive.ListAsync(ObjectNames.Pieces(timeline.Directory), cancellation).ConfigureAwait(false);
        var check = new TimelineCheck(archive, timeline.Directory, pieces, readsAll, bytesRead);
        var slices = await ReadAhead.SelectAsync(timeline.Slices, readsAll ? 1 : BackupArchive.Parallelism, check.CheckAsync, cancellation)
            .ToArrayAsync(cancellation).ConfigureAwait(false);
        var found = timeline.With(timeline.Id, slices, timeline.Redundant, check._logBytes + check._usedPieces.Values.Sum());
        return found.Problems.IsEmpty ? found : await WithoutExpiredAsync(archive, found, cancellation).ConfigureAwait(false) ?? found;
    }

    /// <summary>The timeline without the runs that retention has marked since it was read; null if it has marked none, or all.</summary>
    public static async Task<BackupTimeline?> WithoutExpiredAsync(BackupArchive archive, BackupTimeline timeline, CancellationToken cancellation)
    {
        var listed = await archive.ListAsync(ObjectNames.Runs(timeline.Directory), cancellation).ConfigureAwait(false);
        var first = Enumerable.Range(1, timeline.Slices.Length - 1).LastOrDefault(FollowsExpired);
        return first > 0 ? timeline.With(timeline.Id, timeline.Slices[first..], timeline.Redundant, timeline.Bytes) : null;

        // Where another branch fills a gap, the slice before a run is not its parent, and may outlive that.
        bool FollowsExpired(int at) => timeline.Slices[at].Run.Parent is { } parent && IsMarked(parent.Run)
            && timeline.Slices[at - 1].Run.Run is var previous
            && (IsMarked(previous) || !listed.ContainsKey(previous + ObjectNames.HeaderSuffix));

        bool IsMarked(string run) => listed.ContainsKey(run + ObjectNames.PrunedSuffix);
    }

    /// <summary>Why a base cannot be restored; null if it can.</summary>
    public async Task<BackupProblem?> CheckBaseAsync(string run, CancellationToken cancellation)
    {
        try
        {
            var pieces = (await archive.ReadBaseAsync(directory, run, cancellation).ConfigureAwait(false)).AllPieces().ToArray();
            Array.ForEach(pieces, piece => _usedPieces[piece] = listedPieces.GetValueOrDefault(piece).Bytes);
            var read = pieces.Where(piece => readsAll || listedPieces.GetValueOrDefault(piece).IsCold);
            return pieces.FirstOrDefault(piece => !listedPieces.ContainsKey(piece)) is { } absent
                ? BackupProblem.Missing(ObjectNames.Pieces(directory) + absent)
                : await ReadPiecesAsync(read, cancellation).ConfigureAwait(false);
        }
        catch (BackupBrokenException broken)
        {
            return broken.Problem;
        }
    }

    /// <summary>Why one of the pieces cannot be read; null if all can.</summary>
    public async Task<BackupProblem?> ReadPiecesAsync(IEnumerable<string> pieces, CancellationToken cancellation) =>
        (await ReadAhead.AllAsync(pieces, CheckPieceAsync, cancellation).ConfigureAwait(false)).FirstOrDefault(static problem => problem is not null);

    private async Task<RunSlice> CheckAsync(RunSlice slice, CancellationToken cancellation)
    {
        if (slice.HasBase && await CheckBaseAsync(slice.Run.Run, cancellation).ConfigureAwait(false) is { } problem)
        {
            slice = slice with { HasBase = false, BaseProblem = problem with { Message = $"the base at revision {slice.Run.Start.Revision} is unusable: {problem.Message}" } };
        }

        var (files, missing) = await LogReader.ListAsync(archive, directory, slice, cancellation).ConfigureAwait(false);
        Interlocked.Add(ref _logBytes, files.Sum(static file => file.StoredBytes));
        if (!readsAll && missing is null && !files.Any(static file => file.IsCold))
        {
            return slice;
        }

        try
        {
            await foreach (var entries in LogReader.ReadAsync(archive, directory, slice, cancellation).ConfigureAwait(false))
            {
                bytesRead?.Invoke(entries.Sum(static entry => entry.Entry.SizeBytes));
            }

            return slice;
        }
        catch (BackupBrokenException broken)
        {
            return slice with { End = broken.Problem.LastRestorable ?? slice.Run.Start, Break = broken.Problem };
        }
    }

    private async Task<BackupProblem?> CheckPieceAsync(string piece, CancellationToken cancellation)
    {
        if (_checkedPieces.TryGetValue(piece, out var known))
        {
            return known;
        }

        try
        {
            var content = await ReadBack.ObjectAsync(archive, ObjectNames.Pieces(directory) + piece, cancellation).ConfigureAwait(false);
            bytesRead?.Invoke(content.Length);
            return _checkedPieces[piece] = null;
        }
        catch (BackupBrokenException broken)
        {
            return _checkedPieces[piece] = broken.Problem;
        }
    }
}
