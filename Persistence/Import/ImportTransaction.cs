using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Platform;
using ActorEtcd.Persistence.Segments;

namespace ActorEtcd.Persistence.Import;

/// <summary>
/// Makes a restore or conversion atomic:
/// <code>
/// markers -> segments -> etcd's files into etcd.bak/ -> WAL, manifest, members -> metadata.json (commit) -> markers removed
/// </code>
/// No member starts on a marked directory, so files of ours beside a marker and without metadata were never served and may be
/// deleted. They are never reused: the source may have changed since. Until the commit, every rename stays below one directory, so
/// each directory may be a mount point or a symbolic link.
/// </summary>
internal sealed class ImportTransaction : IDisposable
{
    private readonly Action? _beforeStep;
    private readonly Stack<string> _created = new();
    private readonly DirectoryLock _lock;
    private readonly bool _hadLockFile;

    /// <summary>Locks the member directory.</summary>
    /// <param name="paths">The target.</param>
    /// <param name="beforeStep">Called before each change on disk; specs inject failures here.</param>
    public ImportTransaction(ImportPaths paths, Action? beforeStep = null)
    {
        Paths = paths;
        _beforeStep = beforeStep;
        CreateDirectory(paths.Member);
        _hadLockFile = File.Exists(LockFile);
        _lock = DirectoryLock.Acquire(paths.Member);
    }

    public ImportPaths Paths { get; }

    private string LockFile => Path.Combine(Paths.Member, DirectoryLock.FileName);

    /// <summary>Runs the import, whose last write is the metadata, and rolls it back if it fails.</summary>
    public T Run<T>(string marker, Func<T> import)
    {
        var wasInterrupted = File.Exists(Paths.RestoreMarker);
        try
        {
            Mark(marker);
            CreateDirectory(Paths.Wal);
            Mark(Paths.WalMarker);
            CreateDirectory(Paths.Snap);
            CreateDirectory(Paths.Segments);
            return import();
        }
        catch (Exception) when (!Paths.IsCommitted)
        {
            TryAbort(keepMarkers: wasInterrupted);
            throw;
        }
    }

    public void Step(Action change)
    {
        _beforeStep?.Invoke();
        change();
    }

    /// <summary>
    /// The WAL goes first, oldest file first, and the database last: an etcd that is started after a crash either finds all that
    /// it needs or refuses to start.
    /// </summary>
    public void QuarantineEtcdFiles()
    {
        var snapFiles = ImportPaths.FilesIn(Paths.Snap).Where(file => file != Paths.WalMarker).OrderBy(file => file == Paths.Database);
        foreach (var file in Paths.WalFiles.Union(snapFiles).ToArray())
        {
            var backup = BackupIn(Path.GetDirectoryName(file)!);
            CreateDirectory(backup);
            Step(() => DurableFiles.Rename(file, Path.Combine(backup, Path.GetFileName(file))));
        }
    }

    /// <summary>Deletes what an uncommitted import wrote and puts etcd's files back. The markers stay.</summary>
    public void RollBack()
    {
        Invariant.Check(!Paths.IsCommitted, $"rollback of the committed import into {Paths.Data}");
        if (Paths.IsMemberMarked)
        {
            Delete(ImportPaths.FilesIn(Paths.Segments).Where(static file => Path.GetExtension(file) == FileSegmentStorage.Extension));
            Delete(ImportPaths.FilesIn(Paths.Snap).Where(static file => Path.GetFileName(file).StartsWith("raft-", StringComparison.Ordinal)));
            Delete(Path.Combine(Paths.Member, MembersFile.FileName));
            MoveBack(BackupIn(Paths.Snap), Paths.Snap);
        }

        if (File.Exists(Paths.WalMarker))
        {
            Delete(Paths.WalFiles.Where(ImportPaths.IsOurs));
            MoveBack(BackupIn(Paths.Wal), Paths.Wal);
        }
    }

    /// <summary>The reverse of <see cref="QuarantineEtcdFiles"/> for one directory.</summary>
    public void MoveBack(string backup, string directory)
    {
        foreach (var file in ImportPaths.FilesIn(backup).OrderDescending(StringComparer.Ordinal))
        {
            var original = Path.Combine(directory, Path.GetFileName(file));
            if (File.Exists(original) && !(original == Paths.Database && IsEmptyDatabase(original)))
            {
                throw new EtcdDataException(
                    $"an interrupted conversion moved {original} to {backup}, and now both exist; "
                    + $"if etcd's current files are in {directory}, move {backup} elsewhere and start again");
            }

            Step(() => DurableFiles.Rename(file, original));
        }

        DeleteIfEmpty(backup);
    }

    /// <summary>Cleans up after the commit. Returns where etcd's files are kept.</summary>
    public string[] Finish()
    {
        // The process that committed may have died before this fsync.
        Step(() => DurableFiles.FlushDirectory(Paths.Member));
        string?[] kept = [Keep(Paths.Snap, Path.Combine(Paths.KeptMember, "snap")), Keep(Paths.Wal, Paths.KeptWal)];
        RemoveMarkers();
        return [.. kept.OfType<string>()];
    }

    /// <summary>Makes a committed import repeatable. The caller must know that no member has served it.</summary>
    public void Uncommit(string marker)
    {
        Mark(marker);
        Mark(Paths.WalMarker);
        Delete(Path.Combine(Paths.Member, MetadataFile.FileName));
    }

    public void RemoveMarkers() => Delete(Paths.WalMarker, Paths.RestoreMarker, Paths.ConversionMarker);

    public void Delete(params IEnumerable<string> files)
    {
        foreach (var file in files.Where(File.Exists))
        {
            Step(() => DurableFiles.Delete(file));
        }
    }

    public void Dispose()
    {
        _lock.Dispose();
        if (Paths.IsCommitted || Paths.IsMarked)
        {
            return;
        }

        // A refused import leaves no trace.
        if (!_hadLockFile)
        {
            File.Delete(LockFile);
        }

        foreach (var directory in _created)
        {
            DeleteIfEmpty(directory);
        }
    }

    public static string BackupIn(string directory) => Path.Combine(directory, ImportPaths.BackupName);

    private void TryAbort(bool keepMarkers)
    {
        try
        {
            RollBack();
            if (!keepMarkers)
            {
                RemoveMarkers();
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The caller reports the first failure. The markers make the next attempt finish the rollback.
        }
    }

    private string? Keep(string directory, string target)
    {
        var backup = BackupIn(directory);
        if (!Directory.Exists(backup))
        {
            return Directory.Exists(target) ? target : null;
        }

        try
        {
            CreateDirectory(Path.GetDirectoryName(target)!);
            Step(() => DurableFiles.Rename(backup, target));
            return target;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException && Directory.Exists(backup))
        {
            // A mount point or a read-only parent: the files are just as safe where they are.
            DeleteIfEmpty(Paths.KeptMember);
            return backup;
        }
    }

    private void Mark(string marker) => Step(() =>
    {
        using var file = OwnerOnly.OpenHandle(marker, FileMode.OpenOrCreate, FileAccess.Write);
        DurableFiles.Fsync(file);
        DurableFiles.FlushDirectory(Path.GetDirectoryName(marker)!);
    });

    private void CreateDirectory(string directory)
    {
        if (!Directory.Exists(directory))
        {
            CreateDirectory(Path.GetDirectoryName(directory)!);
            Step(() => DurableFiles.CreateDirectory(directory));
            _created.Push(directory);
        }
    }

    private static void DeleteIfEmpty(string directory)
    {
        if (Directory.Exists(directory) && !Directory.EnumerateFileSystemEntries(directory).Any())
        {
            Directory.Delete(directory);
        }
    }

    // etcd creates a database before it finds that it cannot read the WAL.
    private static bool IsEmptyDatabase(string path)
    {
        using var database = EtcdDatabase.Open(path);
        return database.ConsistentIndex == 0 && !database.Records().Any();
    }
}
