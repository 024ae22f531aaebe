using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Platform;

namespace ActorEtcd.Host.Backup.Targets;

/// <summary>
/// Objects as files below a directory. It never creates that directory, whose absence may mean that a volume is not mounted.
/// </summary>
internal sealed class FileTarget(string root) : IBackupTarget
{
    /// <summary>These markers may use the reserve, because they are written in order to free space.</summary>
    public const string PrunedSuffix = ".pruned", KeptSuffix = ".kept", ReleasedSuffix = ".released";

    /// <summary>A header may use half of the reserve, because a shorter retention applies only after one.</summary>
    public const string HeaderSuffix = ".run";

    private const long ReserveBytesMax = 1L << 30;

    /// <summary>Bounds the threads that a hung network file system can block.</summary>
    private readonly SemaphoreSlim _threads = new(16);

    public string Location => $"file://{root}";

    public bool IsLocal => true;

    /// <summary>The available and the total bytes of a directory's volume.</summary>
    public Func<string, (long Available, long Total)> Space { get; init; } = SpaceOf;

    public Task PutAsync(string name, byte[] content, CancellationToken cancellation) => RunAsync(
        () =>
        {
            // The volume may be the member's own.
            var (available, total) = Space(root);
            var isMarker = Path.GetExtension(name) is PrunedSuffix or KeptSuffix or ReleasedSuffix;
            var reserve = Math.Min(total / 10, ReserveBytesMax) / (Path.GetExtension(name) == HeaderSuffix ? 2 : 1);
            if (available - content.Length < reserve && !isMarker)
            {
                throw new IOException(
                    $"only {available >> 20} MiB are free; enlarge the volume or shorten the retention, "
                    + "and see 'etcdutl backup release'");
            }

            Write(PathOf(name), content);
            return true;
        },
        cancellation);

    public Task<byte[]?> GetAsync(string name, CancellationToken cancellation) =>
        RunAsync(() => UnlessAbsent(() => File.ReadAllBytes(PathOf(name))), cancellation);

    public Task<bool> ExistsAsync(string name, CancellationToken cancellation) =>
        RunAsync(() => UnlessAbsent(() => (object)File.GetAttributes(PathOf(name))) is not null, cancellation);

    public Task<IReadOnlyDictionary<string, ListedObject>> ListAsync(string directory, CancellationToken cancellation) => RunAsync<IReadOnlyDictionary<string, ListedObject>>(
        () => UnlessAbsent(() => new DirectoryInfo(PathOf(directory)).EnumerateFileSystemInfos()
            .Select(static entry => entry is FileInfo file ? (file.Name, Size: file.Exists ? file.Length : 0) : (Name: entry.Name + '/', Size: 0))
            .DistinctBy(static entry => entry.Name)
            .ToDictionary(static entry => entry.Name, static entry => new ListedObject(entry.Size))) ?? [],
        cancellation);

    public Task DeleteAsync(string name, CancellationToken cancellation) => RunAsync(
        () =>
        {
            var file = new FileInfo(PathOf(name));
            if (file.Exists)
            {
                file.Delete();

                // As in a bucket, a directory disappears with its last object.
                if (name.Contains('/', StringComparison.Ordinal) && UnlessAbsent(() => file.Directory!.EnumerateFileSystemInfos().Take(1).ToArray()) is [])
                {
                    RemoveIfEmpty(file.Directory!);
                }
            }

            return true;
        },
        cancellation);

    // A blocked thread may still release the semaphore, which holds no handle.
    public void Dispose() => GC.KeepAlive(_threads);

    private static void Write(string path, byte[] content)
    {
        var directory = Path.GetDirectoryName(path)!;
        DurableFiles.CreateDirectory(directory);

        // A retry must not share its file with an attempt that timed out and is still running.
        var temporary = $"{path}.{Guid.NewGuid():N}{DurableFiles.TemporaryExtension}";
        try
        {
            using (var file = OwnerOnly.CreateFile(temporary))
            {
                file.Write(content);
                DurableFiles.Fsync(file);
            }

            DurableFiles.Rename(temporary, path);
        }
        catch (IOException)
        {
            File.Delete(temporary);
            throw;
        }
    }

    private static void RemoveIfEmpty(DirectoryInfo directory)
    {
        try
        {
            directory.Delete();
        }
        catch (IOException)
        {
            // Another thread has removed or used it.
        }
    }

    private static T? UnlessAbsent<T>(Func<T> read)
        where T : class
    {
        try
        {
            return read();
        }
        catch (IOException absent) when (absent is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    private static (long Available, long Total) SpaceOf(string directory)
    {
        try
        {
            var drive = new DriveInfo(directory);
            return drive.TotalSize > 0 ? (drive.AvailableFreeSpace, drive.TotalSize) : (long.MaxValue, 0);
        }
        catch (ArgumentException)
        {
            // A Windows network share has no drive.
            return (long.MaxValue, 0);
        }
    }

    private string PathOf(string name) => Path.Combine(root, name.Replace('/', Path.DirectorySeparatorChar));

    // On a thread of its own, so that a slow volume takes none from the pool that serves clients.
    private async Task<T> RunAsync<T>(Func<T> work, CancellationToken cancellation)
    {
        await _threads.WaitAsync(cancellation).ConfigureAwait(false);
        var running = Task.Factory.StartNew(() => Run(work), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        return await running.WaitAsync(cancellation).ConfigureAwait(false);
    }

    private T Run<T>(Func<T> work)
    {
        try
        {
            return Directory.Exists(root) ? work() : throw new IOException("the directory does not exist; check the path, and that its volume is mounted");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new BackupException($"{Location}: {failure.Message}", failure);
        }
        finally
        {
            _threads.Release();
        }
    }
}
