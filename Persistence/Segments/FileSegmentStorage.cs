using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Platform;
using ActorEtcd.Store;
using Microsoft.Win32.SafeHandles;

namespace ActorEtcd.Persistence.Segments;

/// <summary>Segments as files of one directory, named by their numbers.</summary>
internal sealed partial class FileSegmentStorage : ISegmentStorage
{
    public const string Extension = ".seg";
    public const string PartExtension = ".part";

    /// <summary>
    /// On the portable path, a store of up to this many segments is not mapped. Windows cannot delete a mapped file, and
    /// applications' tests delete their small stores as soon as the member stops.
    /// </summary>
    public const int UnmappedSegmentsMax = 4;

    /// <summary>
    /// A WAL fsync may queue behind one piece of a checkpoint, so pieces are small. Above the backlog, which is a little more than one
    /// checkpoint interval, throughput matters more.
    /// </summary>
    private const int SmallPieceBytes = 1 << 20;
    private const long BacklogBytes = 40L << 20;

    private readonly string _directory;
    private readonly Action<SafeFileHandle> _flush;
    private readonly ConcurrentDictionary<long, FileSegment> _segments = new();
    private readonly ConcurrentDictionary<long, bool> _dropped = new();
    private readonly Lock _flushing = new();
    private long _lastId;

    /// <summary>Files were created since the last directory fsync, possibly by a flush that then failed. Guarded by the lock.</summary>
    private bool _hasNewFiles;

    /// <summary>Uses the directory, which is created when missing.</summary>
    public FileSegmentStorage(string directory)
        : this(directory, SystemCalls.FlushData)
    {
    }

    /// <param name="directory">The directory, which is created when missing.</param>
    /// <param name="flush">Fsyncs a segment's file; specs substitute one that fails.</param>
    /// <param name="files">The file system; by default the operating system's, by path.</param>
    public FileSegmentStorage(string directory, Action<SafeFileHandle> flush, PinnedDirectories? files = null)
    {
        _directory = directory;
        _flush = flush;
        Files = files ?? PinnedDirectories.None;
        Files.CreateDirectory(directory);
        _lastId = Files.List(directory).Select(IdOf).DefaultIfEmpty(0).Max();
    }

    public RegionSweeper Sweeper { get; init; } = RegionSweeper.Shared;

    public PinnedDirectories Files { get; init; }

    /// <summary>Replaces mapped memory, which the cluster simulator cannot use. It is given the capacity.</summary>
    public Func<int, SegmentMemory>? NewMemory { get; init; }

    /// <summary>While set, dropped segments are not spilled to disk. For the checkpoint's thread.</summary>
    public bool IsShortOfSpace { get; set; }

    /// <summary>Only for a member, which has a scrubber. Without them, opening a segment verifies all of it.</summary>
    public SegmentSummaries? Summaries { get; init; }

    /// <summary>A spill waits for a disk that may hang, so it happens only if more than this is unflushed.</summary>
    public long UnspilledBytesMax { get; init; } = MemoryPlan.UnspilledSegments.Of(HeapLimit.Bytes);

    public bool HasUnverified => _segments.Any(static entry => entry.Value.IsUnverified);

    private SegmentDisk Disk => new(Files, _flush, Sweeper) { Summaries = Summaries, NewMemory = NewMemory };

    /// <summary>Bytes of the segments in use, and how many of them are only in memory.</summary>
    public (long Total, long Unflushed) Usage()
    {
        long total = 0, unflushed = 0;
        foreach (var (id, segment) in _segments)
        {
            if (!_dropped.ContainsKey(id))
            {
                total += segment.Length;
                unflushed += segment.Length - segment.FlushedLength;
            }
        }

        return (total, unflushed);
    }

    /// <summary>Deletes the dropped segments that only failed checkpoints have written. That needs no new manifest, and so no space.</summary>
    /// <param name="next">About to be flushed.</param>
    public void DeleteUnnamed(StoreManifest next)
    {
        foreach (var id in DroppedExcept(next))
        {
            if (_segments.TryGetValue(id, out var segment) && !segment.MayBeNamed)
            {
                DeleteDropped(id, spills: false);
            }
        }
    }

    public Segment Create(int capacity)
    {
        var id = Interlocked.Increment(ref _lastId);
        var segment = new FileSegment(id, PathOf(id), capacity, Disk);
        _segments[id] = segment;
        return segment;
    }

    public Segment Open(SegmentInfo info, int capacity)
    {
        var mayCopy = _segments.Count < UnmappedSegmentsMax;
        var segment = ReportingCorruption(info, () => FileSegment.Open(info, PathOf(info.Id), capacity, Disk, mayCopy));
        var replaced = _segments.GetValueOrDefault(info.Id);
        lock (_reserving)
        {
            // The store that is being replaced may have dropped its own object of this segment.
            _segments[info.Id] = segment;
            _dropped.TryRemove(info.Id, out _);
            _received.TryRemove(info.Id, out _);
        }

        if (replaced is not null)
        {
            // Its open file would keep the disk space after a deletion, until a garbage collection.
            lock (_flushing)
            {
                replaced.CloseFile();
            }
        }

        return segment;
    }

    public bool TryGet(long id, [NotNullWhen(true)] out Segment? segment)
    {
        var found = _segments.TryGetValue(id, out var file);
        segment = file;
        return found;
    }

    public StoreManifest Flush(StoreManifest manifest)
    {
        lock (_flushing)
        {
            var infos = manifest.Segments.Select(FlushOne).ToArray();
            if (_hasNewFiles)
            {
                Writing(_directory, () => Files.FlushDirectory(_directory));
                _hasNewFiles = false;
            }

            Array.ForEach(infos, info => _segments[info.Id].MayBeNamed = true);
            return manifest with { Segments = [.. infos] };
        }
    }

    public bool TrySpill(IEnumerable<Segment> segments)
    {
        // The portable path maps a file only once its manifest is durable, so writing it would free nothing.
        if (Files.IsPortable || Usage().Unflushed <= UnspilledBytesMax)
        {
            return true;
        }

        try
        {
            lock (_flushing)
            {
                foreach (var segment in segments)
                {
                    FlushOne(SegmentInfos.Of(segment, 0));
                }
            }

            return true;
        }
        catch (SegmentWriteException full) when (full.IsNoSpace)
        {
            // The segments stay in memory: a delete must succeed on a full disk.
            return false;
        }
    }

    public void Drop(Segment segment)
    {
        lock (_reserving)
        {
            // A store that is being replaced no longer owns a segment that its successor has opened.
            if (_segments.GetValueOrDefault(segment.Id) == segment)
            {
                _dropped[segment.Id] = true;
            }
        }
    }

    public void DropUnopened(long id) => _dropped[id] = true;

    public void Discard(Segment segment)
    {
        if (_segments.ContainsKey(segment.Id))
        {
            Delete(segment.Id, spills: false);
        }
    }

    public void Retain(StoreManifest manifest)
    {
        var doomed = DroppedExcept(manifest);
        doomed.ForEach(id => DeleteDropped(id, spills: !IsShortOfSpace));
        if (doomed.Count > 0)
        {
            Writing(_directory, () => Files.FlushDirectory(_directory));
        }

        foreach (var info in manifest.Segments.Where(info => !_dropped.ContainsKey(info.Id)))
        {
            _segments.GetValueOrDefault(info.Id)?.Summarize(info);
        }

        if (Files.IsPortable)
        {
            MapSealed(manifest);
            PortableFiles.Purge(_directory);
        }
    }

    public void DeleteOrphans(StoreManifest manifest)
    {
        if (Files.IsPortable)
        {
            PortableFiles.Purge(_directory);
        }

        var named = manifest.AllSegments.Select(info => PathOf(info.Id)).ToHashSet();
        Summaries?.DeleteAllExcept(named);
        var orphans = Files.List(_directory)
            .Where(file => IdOf(file) > 0 && !named.Contains(file))
            .ToList();
        foreach (var orphan in orphans)
        {
            _segments.TryRemove(IdOf(orphan), out _);
            Writing(orphan, () => Files.DeleteMapped(orphan));
        }

        if (orphans.Count > 0)
        {
            Writing(_directory, () => Files.FlushDirectory(_directory));
        }
    }

    public long NewestId => Interlocked.Read(ref _lastId);

    public void SkipIdsOf(StoreManifest manifest)
    {
        // Only the checkpoint of a start can name a newer id, and no other thread creates segments then.
        var named = manifest.AllSegments.Select(static info => info.Id).DefaultIfEmpty(0).Max();
        if (named > NewestId)
        {
            Interlocked.Exchange(ref _lastId, named);
        }
    }

    public SegmentInfo? VerifyNext(long after)
    {
        if (!HasUnverified)
        {
            Summaries?.ClearMarker();
        }

        var next = _segments.Values
            .Where(segment => segment.Id > after && segment.IsSealed && segment.FlushedLength == segment.Length)
            .MinBy(static segment => segment.Id);
        if (next is null)
        {
            return null;
        }

        var info = SegmentInfos.Of(next, next.FlushedCrc);
        try
        {
            ReportingCorruption(info, () =>
            {
                VerifyUnlessDropped(next.Path, info);
                return true;
            });
        }
        catch (SegmentCorruptedException)
        {
            // If no repair follows, the next start must see the corruption.
            Summaries?.Delete(next.Path);
            throw;
        }

        next.IsUnverified = false;
        return info;
    }

    public byte[]? ReadDamaged(SegmentInfo info) => FileBytes.ReadWhatIsThere(PathOf(info.Id), info.Length, out _, Files);

    public void Mend(SegmentInfo info, ReadOnlyMemory<byte> content)
    {
        Invariant.Check(
            content.Length == info.Length && Crc32C.Compute(content.Span) == info.Crc, $"the replacement for segment {info.Id} does not match its length and checksum");
        var path = PathOf(info.Id);

        // Windows cannot replace a mapped file. Overwriting it changes only the corrupt bytes, so a crash loses no intact one.
        var inPlace = Files.IsPortable;
        var written = inPlace ? path : path + PartExtension;
        Writing(written, () =>
        {
            using var file = Files.Open(written, inPlace ? FileMode.OpenOrCreate : FileMode.Create);
            Files.Write(file, content.Span, 0);
            Files.FlushData(file);
            if (!inPlace)
            {
                Files.Rename(written, path);
            }

            Files.FlushDirectory(_directory);
            if (_segments.TryGetValue(info.Id, out var segment))
            {
                segment.MapAgain(file);
            }
        });
    }

    internal static void Writing(string path, Action write)
    {
        try
        {
            write();
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            throw new SegmentWriteException(path, cause);
        }
    }

    internal static T ReportingCorruption<T>(SegmentInfo info, Func<T> work)
    {
        try
        {
            return work();
        }
        catch (SegmentCorruptedException corruption)
        {
            throw new SegmentCorruptedException(corruption.Segment, corruption.Offset, corruption.Reason) { Info = info };
        }
    }

    // Not before the manifest is durable: recovery from an older one truncates the file, which Windows refuses while it is mapped.
    private void MapSealed(StoreManifest durable)
    {
        lock (_flushing)
        {
            foreach (var info in _segments.Count > UnmappedSegmentsMax ? durable.AllSegments : [])
            {
                if (info.IsSealed && _segments.TryGetValue(info.Id, out var segment))
                {
                    segment.MapClosedFile();
                }
            }
        }
    }

    private List<long> DroppedExcept(StoreManifest manifest)
    {
        lock (_reserving)
        {
            return [.. _dropped.Keys.Except(manifest.AllSegments.Select(static info => info.Id).Concat(_reserved))];
        }
    }

    // The mark outlasts the segment, so that it cannot be reserved in between.
    private void DeleteDropped(long id, bool spills)
    {
        Delete(id, spills);
        lock (_reserving)
        {
            _dropped.TryRemove(id, out _);
        }
    }

    private void Delete(long id, bool spills)
    {
        if (_segments.TryRemove(id, out var segment))
        {
            lock (_flushing)
            {
                if (spills && !Files.IsPortable)
                {
                    Writing(segment.Path, segment.Spill);
                }

                Writing(segment.Path, segment.Retire);
            }
        }

        Summaries?.Delete(PathOf(id));
        Writing(PathOf(id), () => Files.DeleteMapped(PathOf(id)));
    }

    private void VerifyUnlessDropped(string path, SegmentInfo info)
    {
        try
        {
            SegmentFileCheck.Verify(path, info, Files);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            if (_segments.ContainsKey(info.Id) && !_dropped.ContainsKey(info.Id))
            {
                throw FileSegment.Failure(info, path, cause);
            }

            // Otherwise the segment was dropped, and its file deleted, during the read.
        }
    }

    private SegmentInfo FlushOne(SegmentInfo info)
    {
        Invariant.Check(
            _segments.TryGetValue(info.Id, out var segment),
            $"the manifest names segment {info.Id}, which is not open");
        Writing(segment.Path, () =>
        {
            var isBehind = info.Length > segment.FlushedLength && Usage().Unflushed > BacklogBytes;
            _hasNewFiles |= segment.Flush(info.Length, isBehind ? FileSegment.PieceBytesMax : SmallPieceBytes);
            if (info.IsSealed && !Files.IsPortable)
            {
                segment.MapFile();
            }
        });

        // A spill can overtake a checkpoint that names only the beginning of the segment.
        var isOvertaken = info.Length < segment.FlushedLength;
        return info with { Crc = isOvertaken ? Crc32C.Compute(segment.GetSpan()[..info.Length]) : segment.FlushedCrc };
    }

    private string PathOf(long id) => Path.Combine(_directory, NameOf(id));

    internal static string NameOf(long id) => id.ToString("x16", CultureInfo.InvariantCulture) + Extension;

    /// <summary>The number in the name of a segment's file, finished or not; 0 for any other name, however similar.</summary>
    internal static long IdOf(string file)
    {
        var name = Path.GetFileName(file);
        var isNumber = long.TryParse(name.Split('.')[0], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var id);
        return isNumber && (name == NameOf(id) || name == NameOf(id) + PartExtension) ? id : 0;
    }
}
