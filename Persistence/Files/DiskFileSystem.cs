using Microsoft.Win32.SafeHandles;

namespace ActorEtcd.Persistence.Files;

/// <summary>The operating system's files.</summary>
internal sealed class DiskFileSystem(PinnedDirectories pinned) : IWalFileSystem
{
    private const long PlentyBytes = 1L << 30;

    public static readonly DiskFileSystem Instance = new(PinnedDirectories.None);

    private Task _freeing = Task.CompletedTask;

    public IWalFileSystem Through(PinnedDirectories directories) => new DiskFileSystem(directories);

    public void CreateDirectory(string directory) => DurableFiles.CreateDirectory(directory);

    public bool Exists(string path) => Path.Exists(path);

    public IReadOnlyList<string> List(string directory) => Directory.GetFiles(directory);

    public IWalFile Create(string path) => new DiskFile(path, FileMode.Create, pinned);

    public IWalFile Open(string path) => new DiskFile(path, FileMode.Open, pinned);

    public void Rename(string from, string to) => pinned.Rename(from, to);

    public void Delete(string path) => pinned.Delete(path);

    public void DeleteLarge(string path)
    {
        // One file at a time, so that a fast writer cannot pile them up.
        var directory = Path.GetDirectoryName(path)!;
        var file = !pinned.IsPortable && !pinned.SkipsFsync && _freeing.IsCompleted && Preallocation.FreeBytes(directory) > PlentyBytes ? TryOpen(path) : null;
        try
        {
            Delete(path);
            FlushDirectory(directory);
        }
        catch
        {
            file?.Dispose();
            throw;
        }

        if (file is not null)
        {
            _freeing = DeletedFile.FreeAsync(file);
        }
    }

    public void FlushDirectory(string directory) => pinned.FlushDirectory(directory);

    public IDisposable Lock(string directory) => DirectoryLock.Acquire(directory);

    private SafeFileHandle? TryOpen(string path)
    {
        try
        {
            return pinned.Open(path, FileMode.Open);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
