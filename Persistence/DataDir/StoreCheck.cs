using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Segments;
using ActorEtcd.Store;

namespace ActorEtcd.Persistence.DataDir;

/// <summary>Read-only checks of the segment files against a checkpoint. Each returns a description of the first fault, or null.</summary>
internal static class StoreCheck
{
    private const int ChunkBytes = 64 << 10;

    /// <summary>A larger store is read by several threads.</summary>
    private const long SequentialBytesMax = 64L << 20;
    private const int ReadersMax = 4;

    /// <summary>Finds a segment of the checkpoint that is missing or corrupt.</summary>
    /// <param name="skipsSummarized">Leaves the segments that have a current summary to the member's scrubber.</param>
    public static string? FindCorrupt(DataDirectory data, StoreManifest manifest, bool skipsSummarized = false)
    {
        bool IsSkipped(SegmentInfo info) =>
            skipsSummarized && new SummaryFile(PinnedDirectories.None, PathOf(data, info), info).IsCurrent();

        foreach (var info in Suspects(data, [.. manifest.AllSegments], IsSkipped))
        {
            var path = PathOf(data, info);
            if (!data.Files.Exists(path))
            {
                return $"segment {path} is missing";
            }

            try
            {
                if (!IsSkipped(info) && !MatchesChecksum(data.Files, path, info))
                {
                    SegmentCheck.Verify(path, data.Files.ReadAll(path), info);
                }
            }
            catch (Exception failure) when (failure is SegmentCorruptedException || DiskErrors.IsDataLoss(failure))
            {
                return failure.Message;
            }
        }

        return null;
    }

    /// <summary>Whether all corrupt records are provably compacted, so that the store opens without them.</summary>
    public static bool CanPurge(DataDirectory data, StoreManifest manifest)
    {
        var stored = manifest.Segments[..^manifest.StagedSegments];
        SegmentRepair Read(SegmentInfo info) =>
            new(info, FileBytes.ReadWhatIsThere(PathOf(data, info), info.Length, out _));
        return manifest.IndexDigest != 0
            && FindCorrupt(data, manifest with { Segments = manifest.Segments[stored.Length..] }) is null
            && IndexDigest.IsReproduced(manifest, stored.Select(Read));
    }

    /// <summary>
    /// Finds a record that replaying the log cannot recreate. Opening the store discards whatever the checkpoint does not name, on the
    /// assumption that it is left over from an interrupted checkpoint.
    /// </summary>
    public static string? FindNewerThan(long revision, DataDirectory data, StoreManifest manifest)
    {
        var named = manifest.AllSegments.ToDictionary(static info => info.Id, static info => info.Length);
        foreach (var path in DataFiles.Segments(data))
        {
            using var file = data.Files.Open(path);
            var start = named.GetValueOrDefault(FileSegmentStorage.IdOf(path), Segment.HeaderSize);
            var surplus = new byte[Math.Max(0, file.Length - start)];
            for (var rest = surplus.AsSpan(0, file.Read(surplus, start)); RecordFrame.IsIntact(rest); rest = rest[RecordFrame.At(rest).Length..])
            {
                if (RecordFrame.At(rest).Main is var found && found > revision)
                {
                    return $"segment {path} holds revision {found}, which is newer than the write-ahead log in {data.WalPath}";
                }
            }
        }

        return null;
    }

    private static string PathOf(DataDirectory data, SegmentInfo info) => Path.Combine(data.SegmentsPath, FileSegmentStorage.NameOf(info.Id));

    private static IEnumerable<SegmentInfo> Suspects(
        DataDirectory data, SegmentInfo[] segments, Func<SegmentInfo, bool> isSkipped)
    {
        var isIntact = new bool[segments.Length];
        if (segments.Sum(static info => (long)info.Length) > SequentialBytesMax)
        {
            Parallel.For(0, segments.Length, new ParallelOptions { MaxDegreeOfParallelism = ReadersMax }, at =>
            {
                try
                {
                    isIntact[at] = isSkipped(segments[at])
                        || MatchesChecksum(data.Files, PathOf(data, segments[at]), segments[at]);
                }
                catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
                {
                    // The caller reads the segment again, and classifies the failure.
                }
            });
        }

        return segments.Where((_, at) => !isIntact[at]);
    }

    private static bool MatchesChecksum(IWalFileSystem files, string path, SegmentInfo info)
    {
        using var file = files.Open(path);
        var chunk = new byte[Math.Min(ChunkBytes, info.Length)];
        var crc = 0u;
        for (var offset = 0; offset < info.Length; offset += chunk.Length)
        {
            crc = Crc32C.Append(crc, chunk.AsSpan(0, file.Read(chunk.AsSpan(0, Math.Min(chunk.Length, info.Length - offset)), offset)));
        }

        return crc == info.Crc;
    }
}
