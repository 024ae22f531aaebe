using ActorEtcd.Persistence.Files;

namespace ActorEtcd.Persistence.DataDir;

/// <summary>
/// The file <c>member/unsynced</c>, which records that a launch skipped its fsyncs. Its files may then be only in the page cache, so the
/// next normal launch fsyncs them all before it acknowledges a write that depends on them.
/// </summary>
internal static class UnsyncedMarker
{
    public const string FileName = "unsynced";

    /// <summary>Call it before each launch, while <see cref="DataDirectory.Files"/> still fsyncs.</summary>
    public static void BeginLaunch(DataDirectory data, bool skipsFsync)
    {
        var (files, marker) = (data.Files, data.PathOf(FileName));
        if (skipsFsync)
        {
            // An empty file needs no free block.
            files.Create(marker).Dispose();
            files.FlushDirectory(data.MemberPath);
        }
        else if (files.Exists(marker))
        {
            string[] own = [MetadataFile.FileName, MembersFile.FileName, DataDirectory.IncarnationsName];
            string[] paths = [.. DataFiles.Wal(data), .. DataFiles.Segments(data), .. DataFiles.Checkpoints(data), .. own.Select(data.PathOf).Where(files.Exists)];
            foreach (var path in paths)
            {
                using var file = files.Open(path);
                file.FlushAll();
            }

            Array.ForEach([data.WalPath, data.SegmentsPath, data.SnapPath, data.MemberPath], files.FlushDirectory);
            files.DeleteDurably(marker);
        }
    }
}
