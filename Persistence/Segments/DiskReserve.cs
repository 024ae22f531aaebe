using ActorEtcd.Apply;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Platform;
using ActorEtcd.Store;

namespace ActorEtcd.Persistence.Segments;

/// <summary>
/// The reserve as a preallocated file without content. It covers the records that no checkpoint has written yet, the output of
/// rewrites between two checkpoints, and the state: 2 MiB for a small store, about 70 MiB for a large, busy one.
/// </summary>
internal sealed class DiskReserve(IWalFileSystem files, string directory, FileSegmentStorage segments, DiskSpace space) : IDiskReserve
{
    public const string FileName = "reserve.tmp";

    private const long StepBytes = 1 << 20;

    /// <summary>Left free for the member's small files.</summary>
    private const long SlackBytes = 128 << 10;

    private readonly string _path = Path.Combine(directory, FileName);
    private long _length;
    private long _manifestBytes = StepBytes / 2;
    private long _lentBytes;
    private long? _yieldedTo;

    /// <summary>The capacity of a segment.</summary>
    public required int SegmentBytes { get; init; }

    /// <summary>What the WAL may preallocate: not the space that was released for a checkpoint. Safe from any thread.</summary>
    public long AvailableTo(string walDirectory)
    {
        var free = Preallocation.FreeBytes(walDirectory) ?? long.MaxValue;
        var isShared = !Os.IsLinux || LinuxFiles.ShareVolume(directory, walDirectory);
        return free - (isShared ? SlackBytes + Volatile.Read(ref _lentBytes) : 0);
    }

    public bool Fill(long stateBytes, bool shrinks)
    {
        // This also learns the length that the last process left.
        Resize(_manifestBytes, long.MaxValue);
        var (total, unflushed) = segments.Usage();
        _manifestBytes = (StepBytes / 2) + (2 * stateBytes);
        var wanted = (((_manifestBytes + unflushed + Math.Min(total, 2L * SegmentBytes)) / StepBytes) + 2) * StepBytes;

        // Without the WAL no command can free anything, so it gets half.
        _yieldedTo = space.IsLogFull ? _yieldedTo ?? Math.Max(_manifestBytes, _length / 2) : null;
        var target = _yieldedTo is null ? wanted : _manifestBytes;
        Resize(target, _yieldedTo ?? (shrinks ? wanted : long.MaxValue));
        segments.IsShortOfSpace = _length < wanted || space.IsLogShort;
        if (segments.IsShortOfSpace && segments.Sweeper.ReleaseDeletedFiles())
        {
            Resize(target, long.MaxValue);
        }

        Volatile.Write(ref _lentBytes, 0);
        return _length >= wanted;
    }

    public void ReleaseForSegments(StoreManifest manifest)
    {
        Volatile.Write(ref _lentBytes, _length);
        segments.IsShortOfSpace = true;
        segments.DeleteUnnamed(manifest);
        segments.Sweeper.ReleaseDeletedFiles();
        Resize(0, _manifestBytes);
    }

    public void ReleaseForManifest() => Resize(0, 0);

    private void Resize(long atLeast, long atMost)
    {
        if (_length >= atLeast && _length <= atMost)
        {
            return;
        }

        try
        {
            using var file = File.Exists(_path) ? files.Open(_path) : files.Create(_path);
            if (file.Length > atMost)
            {
                file.Truncate(atMost);
            }

            var possible = (file.Length + Preallocation.FreeBytes(directory) - SlackBytes) ?? atLeast;
            _length = file.ReserveUpTo(Math.Min(atLeast, possible), StepBytes);
        }
        catch (IOException failure) when (DiskErrors.IsNoSpace(failure))
        {
            // Not even the file can be created; the next call tries again.
        }
    }
}
