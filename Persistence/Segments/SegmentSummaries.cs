using ActorEtcd.Persistence.Files;
using ActorEtcd.Store;

namespace ActorEtcd.Persistence.Segments;

/// <summary>
/// Decides, for one launch of a member, which segments get a <see cref="SummaryFile"/> and whether verifying them may
/// be left to the scrubber. A marker file exists while it is. A launch that finds the marker verifies everything first:
/// unseen corruption may have ended the last one, as an unreadable mapped page does, and would do so again and again.
/// </summary>
internal sealed class SegmentSummaries(string directory, PinnedDirectories files)
{
    public const string MarkerName = "unverified";

    private readonly string _marker = Path.Combine(directory, MarkerName);
    private readonly bool _mayDefer = !IsMarked(directory);
    private volatile bool _isMarked = IsMarked(directory);

    /// <summary>Reading a smaller segment costs little more than opening a second file.</summary>
    public int SegmentBytesMin { get; init; } = 1 << 20;

    /// <summary>A cache must not take the space that the next WAL file or the disk reserve needs.</summary>
    public long FreeBytesMin { get; init; } = 256L << 20;

    public static bool IsMarked(string directory) => File.Exists(Path.Combine(directory, MarkerName));

    public bool AppliesTo(SegmentInfo info) => info.IsSealed && !info.IsState && info.Length >= SegmentBytesMin;

    /// <summary>Without fsync, a summary could survive a power failure that its segment's records do not.</summary>
    public bool MayWrite() =>
        !files.SkipsFsync && (Preallocation.FreeBytes(directory) ?? long.MaxValue) >= FreeBytesMin;

    /// <summary>Whether a segment may be used unverified. The marker must only outlive the process: no fsync.</summary>
    public bool TryDeferVerification()
    {
        if (_mayDefer && !_isMarked)
        {
            _isMarked = Try(() => files.Open(_marker, FileMode.Create).Dispose());
        }

        return _mayDefer && _isMarked;
    }

    /// <summary>All segments are verified, or the member stops without a failure.</summary>
    public void ClearMarker() => _isMarked = _isMarked && !Try(() => files.Delete(_marker));

    public void Delete(string segmentPath)
    {
        if (File.Exists(segmentPath + SummaryFile.Extension))
        {
            _ = Try(() => files.Delete(segmentPath + SummaryFile.Extension));
        }
    }

    /// <summary>Deletes what older releases and quarantines, which know only the segments, have left behind.</summary>
    public void DeleteAllExcept(HashSet<string> segmentPaths)
    {
        var summarized = Directory.GetFiles(directory, "*" + SummaryFile.Extension)
            .Select(static path => path[..^SummaryFile.Extension.Length]);
        foreach (var path in summarized.Where(path => FileSegmentStorage.IdOf(path) > 0).Except(segmentPaths))
        {
            Delete(path);
        }
    }

    private static bool Try(Action change)
    {
        try
        {
            change();
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
