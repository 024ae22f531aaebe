using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;

namespace ActorEtcd.Host.Backup.Writing;

/// <summary>
/// Checks what a restore of the newest point needs: the newest base, and the headers and the log since. Listings find every object that is
/// missing or in cold storage. Corruption shows only in a read, so each audit reads the next few objects in turn.
/// </summary>
internal sealed class ArchiveAudit(BackupArchive archive, string directory)
{
    /// <summary>An audit reads at most this many pieces, and as many log objects.</summary>
    private const int SampleObjects = 8;

    /// <summary>It reads this much of each kind on average, because downloads may be billed.</summary>
    private const long SampleBytes = 256 << 10;

    /// <summary>By kind, the last object that was read, and the bytes that count against the next audits.</summary>
    private readonly Dictionary<string, (string Name, long Bytes)> _lastRead = [];

    /// <param name="head">The newest run.</param>
    /// <param name="end">The index up to which its log is uploaded.</param>
    /// <returns>Null if nothing was found.</returns>
    public async Task<BackupProblem?> FindLossAsync(string head, long end, string newestBase, CancellationToken cancellation)
    {
        try
        {
            var log = await ListLogAsync(head, end, newestBase, cancellation).ConfigureAwait(false);
            var pieces = await ListPiecesAsync(newestBase, cancellation).ConfigureAwait(false);
            await SampleAsync(ObjectNames.Pieces(directory), pieces, cancellation).ConfigureAwait(false);
            await SampleAsync(ObjectNames.Logs(directory), log, cancellation).ConfigureAwait(false);
            return null;
        }
        catch (BackupBrokenException broken)
        {
            return broken.Problem;
        }
    }

    private async Task<List<Needed>> ListLogAsync(string run, long end, string newestBase, CancellationToken cancellation)
    {
        List<Needed> needed = [];
        while (true)
        {
            var name = ObjectNames.OfRun(directory, run, ObjectNames.HeaderSuffix);
            var header = await ReadBack.HeaderAsync(archive, name, cancellation).ConfigureAwait(false);
            var slice = new RunSlice(header, header.Start with { Position = header.Start.Position with { Index = end } });
            var (files, missing) = await LogReader.ListAsync(archive, directory, slice, cancellation).ConfigureAwait(false);
            needed.AddRange(missing is null ? files.Select(static file => new Needed(file.Name, file.StoredBytes, file.IsCold)) : throw new BackupBrokenException(missing));
            if (run == newestBase || header.Parent is not { } parent)
            {
                return needed;
            }

            (run, end) = (parent.Run, parent.Point.Index);
        }
    }

    private async Task<List<Needed>> ListPiecesAsync(string run, CancellationToken cancellation)
    {
        var manifest = await ReadBack.ManifestAsync(archive, directory, run, cancellation).ConfigureAwait(false);
        var parent = ObjectNames.Pieces(directory);
        var listed = await archive.ListAsync(parent, cancellation).ConfigureAwait(false);
        return
        [
            .. manifest.AllPieces().Distinct().Select(piece => listed.TryGetValue(piece, out var found)
                ? new Needed(parent + piece, found.Bytes, found.IsCold)
                : throw new BackupBrokenException(BackupProblem.Missing(parent + piece))),
        ];
    }

    private async Task SampleAsync(string kind, List<Needed> needed, CancellationToken cancellation)
    {
        if (needed.Find(static one => one.IsCold) is { } cold)
        {
            throw new BackupBrokenException(BackupProblem.Cold(cold.Name));
        }

        var (last, bytes) = _lastRead.GetValueOrDefault(kind);
        _lastRead[kind] = (last, Math.Max(0, bytes - SampleBytes));
        var inTurn = needed.OrderBy(one => string.CompareOrdinal(one.Name, last) <= 0).ThenBy(static one => one.Name, StringComparer.Ordinal);
        foreach (var one in inTurn.Take(SampleObjects).TakeWhile(_ => _lastRead[kind].Bytes < SampleBytes))
        {
            await ReadBack.ObjectAsync(archive, one.Name, cancellation).ConfigureAwait(false);
            _lastRead[kind] = (one.Name, _lastRead[kind].Bytes + one.Bytes);
        }
    }

    private sealed record Needed(string Name, long Bytes, bool IsCold);
}
