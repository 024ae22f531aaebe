using ActorEtcd.Host.Member.Import;
using ActorEtcd.Persistence.Platform;
using ActorEtcd.Persistence.Segments;

namespace ActorEtcd.Host.Tools.Restore;

/// <summary>A private temporary directory for a restored store that no member will serve.</summary>
internal sealed class ScratchStore : IDisposable
{
    private readonly string _directory;
    private readonly RestoreProgress _progress;

    /// <param name="parent">An existing directory.</param>
    public ScratchStore(string parent, RestoreProgress progress)
    {
        _directory = Path.Combine(parent, $"actor-etcd-restore-{Guid.NewGuid():n}");
        _progress = progress;
        OwnerOnly.CreateDirectory(_directory);
        Import = new StateImport(new FileSegmentStorage(_directory, flush: static _ => { }), progress.Say);
    }

    public StateImport Import { get; }

    /// <summary>Deletes the files. Views of the store stay readable; Windows refuses for that reason.</summary>
    public bool TryDelete()
    {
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
}
