using ActorEtcd.Host.Member.Import;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Platform;
using ActorEtcd.Persistence.Segments;

namespace ActorEtcd.Host.Tools.Restore;

/// <summary>A private temporary directory for a restored store that no member will serve.</summary>
internal sealed class ScratchStore : IDisposable
{
    private const string Prefix = "actor-etcd-restore-";

    private readonly string _directory;
    private readonly DirectoryLock _lock;
    private readonly RestoreProgress _progress;

    /// <param name="parent">An existing directory.</param>
    public ScratchStore(string parent, RestoreProgress progress)
    {
        _directory = Path.Combine(parent, $"{Prefix}{Guid.NewGuid():n}");
        _progress = progress;
        OwnerOnly.CreateDirectory(_directory);
        Array.ForEach(Directory.GetDirectories(parent, $"{Prefix}*", new EnumerationOptions()), DeleteIfAbandoned);
        _lock = DirectoryLock.Acquire(_directory);
        Import = new StateImport(new FileSegmentStorage(_directory, flush: static _ => { }), progress.Say);
    }

    public StateImport Import { get; }

    /// <summary>Deletes the files. Views of the store stay readable; Windows refuses for that reason.</summary>
    public bool TryDelete()
    {
        _lock.Dispose();
        try
        {
            Directory.Delete(_directory, recursive: true);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // Deleted before, or reported by the result.
        }

        return !Directory.Exists(_directory);
    }

    public void Dispose()
    {
        if (!TryDelete())
        {
            _progress.Warn($"could not delete {_directory}, which holds restored data; delete it by hand");
        }
    }

    // A run that was killed leaves a copy of all data. The lock file is empty until its owner holds the lock.
    private void DeleteIfAbandoned(string directory)
    {
        try
        {
            var path = Path.Combine(directory, DirectoryLock.FileName);
            var wasLocked = new FileInfo(path) is { Exists: true, LinkTarget: null, Length: > 0 };
            if (wasLocked && new DirectoryInfo(directory).LinkTarget is null)
            {
                File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.Read).Dispose();
                Array.ForEach(Directory.GetFiles(directory), File.Delete);
                Directory.Delete(directory);
                _progress.Say($"deleted {directory}, which an interrupted run had left");
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // It is in use, or belongs to another user.
        }
    }
}
