using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Platform;
using ActorEtcd.Persistence.Segments;
using Microsoft.Win32.SafeHandles;

namespace ActorEtcd.Host.Tools.Ctl.V2;

/// <summary>
/// Copies the files of a running member, which it only reads. The copy is what a power failure could have left, and has every write that
/// the member had fsynced when the copy began. It must pass the checks of a start. A checkpoint at the wrong moment fails them, and the
/// copy is then repeated.
/// </summary>
/// <param name="member">The directory <c>member</c> of the running member.</param>
/// <param name="wal">Its WAL directory.</param>
internal sealed class RunningMemberCopy(string member, string wal)
{
    private const int AttemptsMax = 20;
    private const int ChunkBytes = 1 << 20;

    private readonly byte[] _chunk = new byte[ChunkBytes];

    /// <param name="target">A new directory, which becomes a data directory.</param>
    /// <exception cref="IOException">A file could not be copied, or no attempt gave a valid copy.</exception>
    public void WriteTo(string target)
    {
        if (!Directory.EnumerateFiles(wal).Any(DataFiles.IsWal))
        {
            throw new IOException($"{wal} has no write-ahead log; check --wal-dir");
        }

        for (var attempt = 1; TryWriteTo(target) is { } fault; attempt++)
        {
            Directory.Delete(target, recursive: true);
            if (attempt == AttemptsMax)
            {
                throw new IOException($"no valid copy of the running member in {AttemptsMax} attempts: {fault}. Stop the member, or use `etcdctl snapshot save`");
            }
        }
    }

    private static SafeFileHandle Open(string path) => File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);

    /// <returns>Null on success; otherwise what is wrong with the copy.</returns>
    private string? TryWriteTo(string target)
    {
        using var copy = DataDirectory.Lock(DiskFileSystem.Instance, target);
        copy.CreateDirectories();

        // Open files stay readable when the member deletes them.
        Dictionary<string, SafeFileHandle> sources = [];
        try
        {
            // The high-water mark comes first, because it is a lower bound on all other files.
            string[] small = [MetadataFile.FileName, MembersFile.FileName, DataDirectory.IncarnationsName];
            foreach (var name in small.Where(name => name != DataDirectory.IncarnationsName || File.Exists(Path.Combine(member, name))))
            {
                using var file = Open(Path.Combine(member, name));
                Copy(file, copy.PathOf(name), RandomAccess.GetLength(file));
            }

            var metadata = copy.ReadMetadata()!;
            if (metadata.HasLostLog)
            {
                throw new IOException("the member is recovering its log, so its data is incomplete; back up another member");
            }

            var checkpoints = OpenAll(Path.Combine(member, "snap"), copy.SnapPath, DataFiles.IsCheckpoint, sources);
            OpenAll(Path.Combine(member, "segments"), copy.SegmentsPath, DataFiles.IsSegment, sources);
            foreach (var path in OpenAll(wal, copy.WalPath, DataFiles.IsWal, sources).OrderDescending(StringComparer.Ordinal).Concat(checkpoints))
            {
                Copy(sources[path], path, RandomAccess.GetLength(sources[path]));
            }

            // Later checkpoints extend the active segment beyond the copied log, so only what this one names is taken.
            foreach (var segment in new LogCheck(copy, metadata).Run().Checkpoint?.Store.AllSegments ?? [])
            {
                var path = Path.Combine(copy.SegmentsPath, FileSegmentStorage.NameOf(segment.Id));
                Copy(sources.GetValueOrDefault(path) ?? throw new FileNotFoundException($"segment {Path.GetFileName(path)} is missing"), path, segment.Length);
            }

            return Finish(copy);
        }
        catch (Exception race) when (race is FileNotFoundException or DataDirCorruptedException or CorruptedDataException)
        {
            return race.Message;
        }
        finally
        {
            foreach (var source in sources.Values)
            {
                source.Dispose();
            }
        }
    }

    private static string? Finish(DataDirectory copy)
    {
        var state = DirectoryInspector.Inspect(copy);
        if (state.Condition != DirectoryCondition.Intact)
        {
            return state.Fault;
        }

        // The member goes on to vote and acknowledge in the same incarnation, so its peers could not tell that this copy is rolled back.
        if (state.Known!.Members.Keys.Any(id => id != state.Self))
        {
            copy.MarkLogLost("this is a backup of a running member");
        }

        Array.ForEach([copy.WalPath, copy.SegmentsPath, copy.SnapPath, copy.MemberPath], DurableFiles.FlushDirectory);
        return null;
    }

    /// <returns>The paths of the copies, under which the open files were added.</returns>
    private static List<string> OpenAll(string from, string to, Func<string, bool> isWanted, Dictionary<string, SafeFileHandle> sources)
    {
        List<string> paths = [];
        foreach (var file in Directory.GetFiles(from).Where(isWanted))
        {
            try
            {
                var path = Path.Combine(to, Path.GetFileName(file));
                sources[path] = Open(file);
                paths.Add(path);
            }
            catch (FileNotFoundException)
            {
                // The member has just deleted it. The checks notice if the copy needs it.
            }
        }

        return paths;
    }

    // From the end to the start: the WAL grows into preallocated zeros, so reading forwards could pass the writer and leave a gap.
    private void Copy(SafeFileHandle source, string path, long length)
    {
        using var copy = OwnerOnly.OpenHandle(path, FileMode.Create, FileAccess.Write);
        RandomAccess.SetLength(copy, length);
        for (var offset = length / ChunkBytes * ChunkBytes; offset >= 0; offset -= ChunkBytes)
        {
            var chunk = _chunk.AsSpan(0, (int)Math.Min(ChunkBytes, length - offset));
            var read = 0;
            while (read < chunk.Length && RandomAccess.Read(source, chunk[read..], offset + read) is > 0 and var more)
            {
                read += more;
            }

            if (chunk[..read].ContainsAnyExcept((byte)0))
            {
                RandomAccess.Write(copy, chunk[..read], offset);
            }
        }

        DurableFiles.Fsync(copy);
    }
}
