using System.Buffers;
using ActorEtcd.Store;
using Microsoft.Win32.SafeHandles;

namespace ActorEtcd.Persistence.Segments;

/// <summary>
/// A segment that starts in anonymous memory and is flushed to a file incrementally. Once it is sealed and durable, the file is mapped
/// at the same address. Large flushes are fsynced in pieces so that the WAL, on the same disk, does not wait behind them. After an
/// fsync fails with ENOSPC, the next flush writes the whole segment to a new file, because the kernel may have marked lost pages as
/// clean. Any other fsync failure is fatal.
/// <para>On the portable path the file is closed between flushes, because Windows cannot replace an open file or remove its directory.</para>
/// </summary>
internal sealed class FileSegment : Segment
{
    /// <summary>The most bytes between two fsyncs.</summary>
    public const int PieceBytesMax = 4 << 20;

    /// <summary>Spilling fewer bytes to disk is not worthwhile.</summary>
    private const int SpillBytesMin = 64 << 10;

    private readonly SegmentMemory _region;
    private readonly SegmentDisk _disk;
    private SafeFileHandle? _file;
    private bool _isMapped;
    private bool _isMistrusted;
    private bool _hasTriedSummary;

    /// <summary>The manifest's entry, if the segment may have a summary.</summary>
    private volatile SegmentInfo? _summarized;

    /// <summary>A new, empty segment. The first flush creates its file.</summary>
    public FileSegment(long id, string path, int capacity, SegmentDisk disk)
        : base(id, capacity)
    {
        Path = path;
        _disk = disk;
        _region = disk.Allocate(path, capacity);
        Header.CopyTo(GetSpan());
        Begin(HeaderSize);
    }

    private FileSegment(
        SegmentInfo info, string path, int capacity, SegmentMemory region, SafeFileHandle? file, SegmentDisk disk)
        : base(info.Id, capacity)
    {
        Path = path;
        _disk = disk;
        _region = region;
        _file = file;
        _isMapped = file is null;
        FlushedLength = info.Length;
        FlushedCrc = info.Crc;
        MayBeNamed = true;
        Begin(info.Length);
    }

    public string Path { get; }

    /// <summary>Bytes that are durable. For the flushing thread.</summary>
    public int FlushedLength { get; private set; }

    /// <summary>The checksum of the durable bytes.</summary>
    public uint FlushedCrc { get; private set; }

    /// <summary>Whether a manifest on disk may name the segment.</summary>
    public bool MayBeNamed { get; set; }

    /// <summary>Whether this process has neither written the segment nor verified its checksum.</summary>
    public bool IsUnverified { get; set; }

    protected override bool MayRot => _isMapped;

    /// <summary>Opens a segment's file, truncates it to the manifest's length, and verifies it now or later.</summary>
    /// <param name="mayCopy">On the portable path, keep a sealed segment in memory instead of mapping it.</param>
    public static FileSegment Open(SegmentInfo info, string path, int capacity, SegmentDisk disk, bool mayCopy)
    {
        try
        {
            return capacity > info.Length ? OpenToAppend(info, path, capacity, disk) : OpenToRead(info, path, disk, mayCopy);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            throw Failure(info, path, cause);
        }
    }

    /// <summary>Classifies a read error as corruption or as a temporary failure.</summary>
    public static Exception Failure(SegmentInfo info, string path, Exception cause) => DiskErrors.IsDataLoss(cause)
        ? new SegmentCorruptedException(path, 0, cause.Message)
        : new SegmentUnreadableException(info.Id, path, cause);

    /// <summary>Makes the bytes up to the length durable; true when the file is new in its directory.</summary>
    public bool Flush(int length, int pieceBytes = PieceBytesMax)
    {
        Invariant.Check(
            length >= FlushedLength || IsSealed, $"flush of {length} bytes of segment {Id} after {FlushedLength}");
        if (length <= FlushedLength)
        {
            return false;
        }

        var isNew = _file is null || _isMistrusted;
        try
        {
            if (_isMistrusted)
            {
                Rewrite(length);
            }
            else
            {
                WriteInPieces(OpenToWrite(), FlushedLength, length, pieceBytes);
            }
        }
        catch (IOException cause) when (DiskErrors.IsNoSpace(cause))
        {
            CutBack();
            throw new SegmentWriteException(Path, cause) { IsNoSpace = true };
        }
        finally
        {
            CloseIfPortable();
        }

        FlushedCrc = Crc32C.Append(FlushedCrc, GetSpan()[FlushedLength..length]);
        FlushedLength = length;
        return isNew;
    }

    /// <summary>Writes the summary of a sealed, durable segment. After a failure, the next start does.</summary>
    public void Summarize(SegmentInfo info)
    {
        if (!_hasTriedSummary && _disk.Summaries is { } summaries && summaries.AppliesTo(info))
        {
            _hasTriedSummary = true;
            if (summaries.MayWrite())
            {
                new SummaryFile(_disk.Files, Path, info).Write(this);
                _summarized = info;
                ReleasePages();
            }
        }
    }

    /// <summary>Replaces the memory of a sealed, durable segment with a mapping of its file.</summary>
    public void MapFile()
    {
        if (!_isMapped && _file is not null)
        {
            _region.BecomeFile(_file, FlushedLength);
            _file.Dispose();
            _file = null;
            _isMapped = true;
        }
    }

    /// <summary>The same on the portable path. If the file is unusable, the segment stays in memory and the scrubber reports it.</summary>
    public void MapClosedFile()
    {
        if (_region.IsFile || !IsSealed || FlushedLength != Length)
        {
            return;
        }

        try
        {
            using var file = _disk.Files.Open(Path, FileMode.Open);
            _isMapped = true;
            _region.BecomeFile(file, FlushedLength);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            // The next checkpoint tries again.
        }
    }

    /// <summary>Remaps the segment after its file was replaced by one with the same content.</summary>
    public void MapAgain(SafeFileHandle file)
    {
        if (_isMapped)
        {
            _region.ReplaceFile(file, FlushedLength);
        }
    }

    /// <summary>
    /// Writes out unflushed bytes so that <see cref="Retire"/> can free their memory. Otherwise it would stay allocated for minutes,
    /// during which a store that compacts often drops many segments.
    /// </summary>
    public void Spill()
    {
        try
        {
            if (!_isMapped && !_isMistrusted && Length - FlushedLength >= SpillBytesMin)
            {
                Flush(Length);
            }
        }
        catch (SegmentWriteException full) when (full.IsNoSpace)
        {
            // The segment stays in memory.
        }
    }

    /// <summary>Called when another object takes over the file. Existing readers can continue.</summary>
    public void CloseFile() => _file?.Dispose();

    /// <summary>Called when the segment's file is deleted. Existing readers can continue.</summary>
    public void Retire()
    {
        _isMapped |= _file is not null;
        _region.Retire(_file, FlushedLength);
        _file?.Dispose();
        _file = null;
    }

    public override Span<byte> GetSpan() => _region.Span;

    public override MemoryHandle Pin(int elementIndex = 0) => _region.Pin(elementIndex);

    public override void Unpin()
    {
    }

    public override void ReleasePages() => _region.ReleasePages();

    internal override void Prefetch(int offset, int length) => _region.Prefetch(offset, length);

    internal override ReadOnlySpan<byte> PeekSummary(scoped ref byte[] buffer) =>
        _summarized is { } info ? new SummaryFile(_disk.Files, Path, info).Read(ref buffer) : [];

    internal override ReadOnlySpan<byte> ReadSummary(scoped ref byte[] buffer)
    {
        var summary = PeekSummary(ref buffer);
        if (summary.IsEmpty && IsUnverified && _summarized is { } info)
        {
            FileSegmentStorage.ReportingCorruption(info, () => VerifyAndSummarize(info));
        }

        return summary;
    }

    private FileSegment VerifyAndSummarize(SegmentInfo info)
    {
        _disk.Summaries?.Delete(Path);
        try
        {
            // Not through the mapping, where an unreadable page would end the process.
            using var file = _disk.Files.Open(Path, FileMode.Open);
            if (!_region.IsFile || SegmentFileCheck.Checksum(Path, file, info.Length, _disk.Files) != info.Crc)
            {
                SegmentCheck.Verify(Path, GetSpan(), info);
            }
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            throw Failure(info, Path, cause);
        }

        (IsUnverified, _hasTriedSummary) = (false, false);
        Summarize(info);
        return this;
    }

    private SafeFileHandle OpenToWrite() =>
        _file is { IsClosed: false } ? _file : _file = _disk.Files.Open(Path, _file is null ? FileMode.Create : FileMode.Open);

    private void CloseIfPortable()
    {
        if (_disk.Files.IsPortable)
        {
            _file?.Dispose();
        }
    }

    private void WriteInPieces(SafeFileHandle file, int from, int to, int pieceBytes)
    {
        for (var at = from; at < to; at += pieceBytes)
        {
            _disk.Files.Write(file, GetSpan()[at..Math.Min(at + pieceBytes, to)], at);
            try
            {
                _disk.Flush(file);
            }
            catch (IOException)
            {
                _isMistrusted = FlushedLength > 0;
                throw;
            }
        }
    }

    private void Rewrite(int length)
    {
        var part = Path + FileSegmentStorage.PartExtension;
        var fresh = _disk.Files.Open(part, FileMode.Create);
        try
        {
            WriteInPieces(fresh, 0, length, PieceBytesMax);
            _disk.Files.Rename(part, Path);
        }
        catch
        {
            fresh.Dispose();
            _disk.Files.Delete(part);
            throw;
        }

        _file?.Dispose();
        _file = fresh;
        _isMistrusted = false;
    }

    /// <summary>Frees the space taken by a write that failed on a full disk. A new file is deleted.</summary>
    private void CutBack()
    {
        if (_file is null)
        {
            return;
        }

        if (FlushedLength > 0)
        {
            _disk.Files.SetLength(OpenToWrite(), FlushedLength);
            return;
        }

        _file.Dispose();
        _file = null;
        _disk.Files.Delete(Path);
    }

    private static FileSegment OpenToRead(SegmentInfo info, string path, SegmentDisk disk, bool mayCopy)
    {
        using var file = OpenFile(info, path, disk);
        var segment = new FileSegment(info, path, info.Length, disk.Load(path, file, info.Length, mayCopy), file: null, disk);
        segment._region.DisableReadAhead();
        if (disk.Summaries is { } summaries && summaries.AppliesTo(info))
        {
            // A copy in memory is verified now: the scrubber reads only the file, and a repair changes only that.
            var hasSummary = segment._region.IsFile && new SummaryFile(disk.Files, path, info).IsCurrent();
            segment.IsUnverified = hasSummary && summaries.TryDeferVerification();
            (segment._summarized, segment._hasTriedSummary) = (info, hasSummary);
        }

        return segment.IsUnverified ? segment : segment.VerifyAndSummarize(info);
    }

    private static FileSegment OpenToAppend(SegmentInfo info, string path, int capacity, SegmentDisk disk)
    {
        var file = OpenFile(info, path, disk);
        try
        {
            var segment = new FileSegment(info, path, capacity, disk.Allocate(path, capacity), file, disk);
            FileBytes.ReadExactly(file, segment.GetSpan()[..info.Length], disk.Files);
            SegmentCheck.Verify(path, segment.GetSpan()[..info.Length], info);
            segment.CloseIfPortable();
            return segment;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    private static SafeFileHandle OpenFile(SegmentInfo info, string path, SegmentDisk disk)
    {
        var file = disk.Files.Open(path, FileMode.Open);
        var length = disk.Files.GetLength(file);
        if (length < info.Length)
        {
            file.Dispose();
            throw new SegmentCorruptedException(path, length, $"truncated: expected {info.Length} bytes");
        }

        if (length > info.Length)
        {
            disk.Files.SetLength(file, info.Length);
        }

        return file;
    }
}
