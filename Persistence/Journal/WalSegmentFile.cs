using System.Buffers;
using System.Diagnostics;
using System.Runtime.ExceptionServices;
using ActorEtcd.Persistence.Files;

namespace ActorEtcd.Persistence.Journal;

/// <summary>
/// The active WAL segment and its preallocated successor. After construction only the writer's thread uses it. On a full disk, writes,
/// preallocations and renames are retried until they succeed or the log closes; that is safe because they count only after the next
/// fsync. An fsync is never retried, since the kernel may have marked lost pages as clean. If it fails with ENOSPC, the segment is
/// replaced by a new file, built from the durable prefix and from memory. Any other fsync failure, and any failure of a directory
/// fsync, is fatal.
/// </summary>
internal sealed partial class WalSegmentFile : IDisposable
{
    private const int CopyBytes = 1 << 20;

    private readonly WalOptions _options;
    private readonly Func<IOException, bool> _awaitSpace;
    private readonly string _preparedPath;
    private IWalFile _file;
    private IWalFile? _prepared;
    private long _prepareAt = long.MinValue;
    private WalSpace _space = WalSpace.Enough;
    private byte[]? _unverified;
    private uint _crc;
    private uint _batch;
    private long _nextRecord;

    /// <summary>The offset up to which the segment's file has been fsynced.</summary>
    private long _durable;

    /// <summary>Continues the last segment that the scan found, or begins the first.</summary>
    /// <param name="awaitSpace">Waits before a step is retried on a full disk; returns false if the log is closing.</param>
    public WalSegmentFile(WalOptions options, WalScan scan, Func<IOException, bool> awaitSpace)
    {
        _options = options;
        _awaitSpace = static _ => false;
        _preparedPath = Path.Combine(options.Directory, WalSegment.PreparedName);
        _crc = scan.LastCrc;
        _batch = scan.LastBatch;
        _nextRecord = scan.NextRecord;
        if (scan.Segments.Count > 0)
        {
            Segment = scan.Segments[^1];
            Offset = scan.EndOffset;
            _file = options.FileSystem.Open(Segment.Path);
            _durable = Offset;
            RewriteLastBatch(scan.LastBatchOffset);
            Grow(options.SegmentBytes, step: options.SegmentBytes);
        }
        else
        {
            (Segment, _file) = StartSegment(0);
        }

        RaiseHighWaterMark();

        // Set last, so that opening fails on a full disk instead of waiting.
        _awaitSpace = awaitSpace;
    }

    public WalSegment Segment { get; private set; }

    /// <summary>Where the next frame goes.</summary>
    public long Offset { get; private set; }

    /// <summary>True as long as there is nothing to do in idle time.</summary>
    public bool HasPrepared => _prepared is not null || Environment.TickCount64 < _prepareAt;

    /// <summary>Seals and writes the frames and fsyncs once, rotating segments as they fill up.</summary>
    public void WriteBatch(Span<byte> frames, Action<WalSegment> segmentStarted)
    {
        FinishRewrite();
        _batch++;
        var isFirstBatch = _nextRecord == 0;
        var records = 0;
        var isStart = true;
        var written = 0;
        for (var position = 0; position < frames.Length; records++)
        {
            var size = WalFrame.SizeOf((int)WalFrame.Length(frames[position..]));
            var offset = Offset + position - written;
            if (offset + size > _limit && offset > WalSegmentHeader.Size)
            {
                Write(frames[written..position]);
                written = position;
                Roll(frames[..position]);
                segmentStarted(Segment);
                isStart = true;
            }

            _crc = WalFrame.Seal(frames.Slice(position, size), _crc, _batch, isStart);
            _nextRecord++;
            isStart = false;
            position += size;
        }

        // Time the write too: it may block on the device, and a slow disk must show in the fsync latency.
        var started = Stopwatch.GetTimestamp();
        Write(frames[written..]);
        Flush(frames, isEnd: false);
        _file.CheckIsAt(Segment.Path);
        _options.Observer.Flushed(Stopwatch.GetElapsedTime(started), frames.Length, records);
        if (isFirstBatch)
        {
            // Every WAL of this member reaches the mark of an empty one, even one from before a recovery.
            RaiseHighWaterMark();
        }

        Tell(_prepared is null && _space != WalSpace.Enough ? Shortage : WalSpace.Enough, "the next file is not preallocated");
    }

    /// <summary>Call only while every record is durable. At close the record count is exact, so the length is not needed.</summary>
    public void RaiseHighWaterMark(bool isClosing = false) =>
        (_unverified is null ? _options.HighWaterMark : null)?.WalReached(
            new WalPosition(Segment.Sequence + 1, _nextRecord, _crc, isClosing || _file.Length != _options.SegmentBytes ? 0 : _file.Length));

    public void Dispose()
    {
        _prepared?.Dispose();
        _file.Dispose();
    }

    private void Write(ReadOnlySpan<byte> frames)
    {
        if (!frames.IsEmpty)
        {
            var started = Stopwatch.GetTimestamp();
            Append(frames);
            _options.Observer.Written(Stopwatch.GetElapsedTime(started));
            Offset += frames.Length;
        }
    }

    private void Append(ReadOnlySpan<byte> frames)
    {
        while (true)
        {
            try
            {
                _file.Append(frames, Offset);
                return;
            }
            catch (IOException failure)
            {
                AwaitSpace(failure);
            }
        }
    }

    private T WithSpace<T>(Func<T> step)
    {
        while (true)
        {
            try
            {
                return step();
            }
            catch (IOException failure)
            {
                AwaitSpace(failure);
            }
        }
    }

    /// <summary>Waits for disk space if the failure is ENOSPC; otherwise rethrows it.</summary>
    private void AwaitSpace(IOException failure)
    {
        if (DiskErrors.IsNoSpace(failure))
        {
            Tell(WalSpace.None, failure.Message);
            if (_awaitSpace(failure))
            {
                return;
            }
        }

        ExceptionDispatchInfo.Throw(failure);
    }

    private void Tell(WalSpace space, string reason)
    {
        if (space != _space)
        {
            _space = space;
            _options.Observer.SpaceChanged(space, reason);
        }
    }

    /// <summary>
    /// Ends the segment exactly after its last frame and makes it durable before its successor appears: only the last
    /// segment can be torn, and a segment that has a successor lacks nothing.
    /// </summary>
    private void Roll(ReadOnlySpan<byte> written)
    {
        // Truncation comes first: on a full disk, the successor gets the space that it frees.
        _options.HighWaterMark?.BeforeTruncate();
        WithSpace(() =>
        {
            _file.Truncate(Offset);
            return true;
        });
        Flush(written, isEnd: true);
        _file.Dispose();
        (Segment, _file) = StartSegment(Segment.Sequence + 1);
        RaiseHighWaterMark();
        _options.Observer.SegmentOpened(Segment.Sequence);
    }

    private (WalSegment Segment, IWalFile File) StartSegment(long sequence)
    {
        var name = WalSegment.FileName(sequence, _nextRecord);
        var segment = new WalSegment(sequence, _nextRecord, Path.Combine(_options.Directory, name));
        var header = new WalSegmentHeader(
            _options.ClusterId, _options.MemberId, sequence, _nextRecord, _crc, Math.Max(_batch, 1));
        Span<byte> bytes = stackalloc byte[WalSegmentHeader.Size];
        header.Write(bytes);
        var file = StartFile(bytes);
        WithSpace(() =>
        {
            _options.FileSystem.Rename(_preparedPath, segment.Path);
            return true;
        });
        _options.FileSystem.FlushDirectory(_options.Directory);
        Offset = _durable = WalSegmentHeader.Size;
        _limit = Math.Min(file.Length, _options.SegmentBytes);
        return (segment, file);
    }

    private IWalFile StartFile(ReadOnlySpan<byte> header)
    {
        while (true)
        {
            try
            {
                return FilePrepared(header, 0, static _ => { });
            }
            catch (IOException failure)
            {
                AwaitSpace(failure);
            }
        }
    }

    /// <summary>Fsyncs the segment, whose last bytes are <paramref name="written"/>.</summary>
    /// <param name="written">At least the bytes written since the last fsync.</param>
    /// <param name="isEnd">Whether the segment ends there.</param>
    private void Flush(ReadOnlySpan<byte> written, bool isEnd)
    {
        try
        {
            if (isEnd)
            {
                _file.FlushAll();
            }
            else
            {
                _file.FlushData();
            }
        }
        catch (IOException failure) when (DiskErrors.IsNoSpace(failure))
        {
            Replace(failure, written[^(int)(Offset - _durable)..], isEnd);
        }

        _durable = Offset;
    }

    private void Replace(IOException failure, ReadOnlySpan<byte> unflushed, bool isEnd)
    {
        var fresh = CopyWhenSpaceIsFree(failure, unflushed, isEnd);

        // Windows cannot replace an open file.
        _file.Dispose();
        try
        {
            WithSpace(() =>
            {
                _options.FileSystem.Rename(_preparedPath, Segment.Path);
                return true;
            });
            _options.FileSystem.FlushDirectory(_options.Directory);
        }
        catch
        {
            fresh.Dispose();
            throw;
        }

        _file = fresh;
    }

    private IWalFile CopyWhenSpaceIsFree(IOException failure, ReadOnlySpan<byte> unflushed, bool isEnd)
    {
        while (true)
        {
            AwaitSpace(failure);
            try
            {
                return FilePrepared(unflushed, _durable, file =>
                {
                    CopyDurable(file);
                    if (isEnd)
                    {
                        file.Truncate(Offset);
                    }
                });
            }
            catch (IOException again)
            {
                failure = again;
            }
        }
    }

    /// <summary>Fills and fsyncs the prepared file. On a full disk the file is discarded, because its fsync may have failed.</summary>
    private IWalFile FilePrepared(ReadOnlySpan<byte> bytes, long offset, Action<IWalFile> fill)
    {
        var file = _prepared ?? CreateSuccessor();
        _prepared = null;
        try
        {
            file.Write(bytes, offset);
            fill(file);
            file.FlushAll();
            return file;
        }
        catch (IOException)
        {
            file.Dispose();
            _options.FileSystem.Delete(_preparedPath);
            throw;
        }
    }

    private void CopyDurable(IWalFile target)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(CopyBytes);
        try
        {
            for (var at = 0L; at < _durable;)
            {
                var count = _file.Read(buffer.AsSpan(0, (int)Math.Min(CopyBytes, _durable - at)), at);
                Invariant.Check(count > 0, $"{Segment.Path} ends at {at}, although {_durable} bytes were fsynced");
                target.Write(buffer.AsSpan(0, count), at);
                at += count;
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>
    /// The last process may have exited on a failed fsync. Its last batch is then readable from pages that the kernel has marked
    /// clean without writing them, and another fsync alone would not make it durable.
    /// </summary>
    private void RewriteLastBatch(long from)
    {
        var batch = new byte[Offset - from];
        Invariant.Check(_file.Read(batch, from) == batch.Length, $"{Segment.Path} was truncated");
        try
        {
            _file.Write(batch, from);
            _file.FlushData();
        }
        catch (IOException failure) when (DiskErrors.IsNoSpace(failure))
        {
            // A full copy-on-write file system. Reads can start; the next append does this first.
            _unverified = batch;
        }
    }

    private void FinishRewrite()
    {
        if (_unverified is { } batch)
        {
            _unverified = null;
            Offset = _durable = Offset - batch.Length;
            Write(batch);
            Flush(batch, isEnd: false);
        }
    }
}
