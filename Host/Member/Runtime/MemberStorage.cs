using ActorEtcd.Nodes;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Journal;
using ActorEtcd.Persistence.Segments;

namespace ActorEtcd.Host.Member.Runtime;

/// <summary>
/// One launch's access to the data directory: pinned directories, segments and the disk reserve. It is disposed after the journal has
/// stopped, and before any directory is quarantined.
/// </summary>
internal sealed class MemberStorage : IDisposable
{
    private readonly DataDirectory _directory;
    private readonly IWalFileSystem _unpinned;
    private readonly PinnedDirectories _pinned;
    private volatile bool _isReplaced;

    /// <param name="fail">Stops the member.</param>
    public MemberStorage(DataDirectory directory, Action<string> fail, bool skipsFsync = false)
    {
        UnsyncedMarker.BeginLaunch(directory, skipsFsync);
        (_directory, _unpinned) = (directory, directory.Files);
        _pinned = new PinnedDirectories([directory.MemberPath, directory.WalPath, directory.SnapPath, directory.SegmentsPath], reason =>
        {
            _isReplaced = true;

            // The thread that noticed may hold a lock that stopping needs.
            _ = Task.Run(() => fail(reason));
        })
        {
            SkipsFsync = skipsFsync,
        };
        Segments = new FileSegmentStorage(directory.SegmentsPath, _pinned.FlushData)
        {
            Files = _pinned,
            Summaries = new SegmentSummaries(directory.SegmentsPath, _pinned),
        };
        directory.Files = _unpinned.Through(_pinned);
    }

    public FileSegmentStorage Segments { get; }

    /// <summary>The only writer of the journal's services, which outlive a launch.</summary>
    public void Connect(EtcdSettings settings, WalServices wal, MemberLog log, IClientSurface? surface)
    {
        var space = settings.Apply.Space;
        var reserve = new DiskReserve(_directory.Files, _directory.MemberPath, Segments, space) { SegmentBytes = settings.Store.SegmentCapacity };
        space.Reserve = reserve;
        wal.ClearSnapshotCorruption();
        wal.HighWaterMark = _directory.HighWaterMark;
        wal.Observer = new WalSpaceObserver(space, log, surface?.WalObserver ?? SilentWalObserver.Instance);
        wal.SnapshotFiles = surface?.SnapshotFileObserver;
        wal.RecoveryBytesMax = settings.Raft.WindowBytes;
        wal.FileSystem = _directory.Files;
        wal.AvailableBytes = () => space.LogAvailableBytes = reserve.AvailableTo(_directory.WalPath);
    }

    public void Dispose()
    {
        _pinned.Dispose();
        if (!_isReplaced)
        {
            _directory.Files = _unpinned;
        }
    }
}
