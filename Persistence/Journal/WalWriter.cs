using System.Buffers.Binary;
using ActorEtcd.Persistence.Files;
using Akka.Dispatch;

namespace ActorEtcd.Persistence.Journal;

/// <summary>
/// An open WAL with group commit. Records are encoded directly into the next batch. A writer thread writes and fsyncs one batch at a
/// time, so batches grow as the disk slows, and an append completes only after its fsync. On a full disk writes wait for space; other
/// I/O failures are fatal. When the queue is empty the writer releases its role and runs the continuations itself, which saves a thread
/// wake-up. The next append wakes or starts a thread, or writes one batch itself (<see cref="IWalThreads.TryWriteNext"/>). Invariant:
/// at most one thread is the writer.
/// </summary>
internal sealed partial class WalWriter : IDisposable
{
    private readonly WalOptions _options;
    private readonly IDisposable _lock;
    private readonly WalSegmentFile _file;

    /// <summary>Held while a trim deletes a file. After the close, the directory may have another owner.</summary>
    private readonly Lock _deleting = new();
    private bool _isClosed;

    /// <summary>Guards everything below it; appends hold it while they encode, the writer only to swap buffers.</summary>
    private readonly object _gate = new();

    private readonly List<WalSegment> _segments;
    private readonly IRunnable _nextTurn;
    private WalBuffer _filling = new();
    private WalBuffer _writing = new();
    private List<PendingAppend> _pending = [];
    private List<PendingAppend> _completing = [];
    private bool _isWriting;
    private int _idle;
    private bool _stopping;
    private WalFailedException? _failure;
    private long _firstKept;

    /// <summary>The last requested trim. Trims run one at a time.</summary>
    private Task _trimmed = Task.CompletedTask;

    /// <summary>The segment in which the batch that is written began.</summary>
    private long _firstSegment;

    /// <summary>The durable length of the last segment. Readers stop there.</summary>
    private long _durableOffset;

    private WalWriter(WalOptions options, IDisposable @lock, WalScan scan, WalRecovery recovery)
    {
        _options = options;
        _lock = @lock;
        Recovery = recovery;
        _segments = [.. scan.Segments];
        _file = new WalSegmentFile(options, scan, AwaitSpace);
        _nextTurn = new ActionRunnable(NextTurn);
        if (_segments.Count == 0)
        {
            _segments.Add(_file.Segment);
        }

        _durableOffset = _file.Offset;
        _options.Threads.StartWriter(Turn);
    }

    public WalRecovery Recovery { get; }

    /// <summary>Sequence of the segment that is written now.</summary>
    public long ActiveSegment
    {
        get
        {
            lock (_gate)
            {
                return _segments[^1].Sequence;
            }
        }
    }

    /// <summary>The segments in order.</summary>
    public IReadOnlyList<WalSegment> Segments
    {
        get
        {
            lock (_gate)
            {
                return [.. _segments];
            }
        }
    }

    /// <summary>Locks and opens the log, verifies all of it and shows every record to the visitor.</summary>
    /// <exception cref="WalCorruptedException">The log is corrupt in a way that a crash cannot explain.</exception>
    /// <exception cref="WalForeignException">It is another member's, or not a log of this version.</exception>
    /// <exception cref="Files.DirectoryLockedException">The log is already open elsewhere.</exception>
    public static WalWriter Open(WalOptions options, WalRecordHandler visit)
    {
        options.FileSystem.CreateDirectory(options.Directory);
        var @lock = options.FileSystem.Lock(options.Directory);
        try
        {
            var scan = new WalScan(options, visit);
            var recovery = scan.Run();
            return new WalWriter(options, @lock, scan, recovery);
        }
        catch
        {
            @lock.Dispose();
            throw;
        }
    }

    /// <summary>Starts an append; the caller must dispose it.</summary>
    public WalAppend BeginAppend()
    {
        Monitor.Enter(_gate);
        if (_failure is { } failure)
        {
            Monitor.Exit(_gate);
            throw new WalFailedException(failure.Message, failure.InnerException);
        }

        if (_stopping)
        {
            Monitor.Exit(_gate);
            throw new WalFailedException("the write-ahead log is closed", null);
        }

        return new WalAppend(this, _filling);
    }

    /// <summary>Completes when everything that was appended before the call is durable.</summary>
    public Task FlushAsync()
    {
        var pending = new PendingFlush(_options.Threads);
        using var append = BeginAppend();
        append.Commit(pending);
        return pending.Task;
    }

    /// <summary>Reads the durable records from the given segment on; may run while others append.</summary>
    public void Read(long fromSegment, WalRecordHandler visit, Func<bool>? isDone = null)
    {
        WalSegment[] segments;
        long durableOffset;
        lock (_gate)
        {
            segments = [.. _segments];
            durableOffset = _durableOffset;
        }

        foreach (var segment in segments)
        {
            if (segment.Sequence >= fromSegment && isDone?.Invoke() != true)
            {
                ReadSegment(segment, segment == segments[^1] ? durableOffset : null, visit, isDone);
            }
        }
    }

    /// <summary>
    /// Removes the segments before the given one. A trim record is made durable first, so that the next start
    /// does not mistake their absence for data loss.
    /// </summary>
    public async Task TrimAsync(long firstKept)
    {
        var done = new TaskCompletionSource();
        await Interlocked.Exchange(ref _trimmed, done.Task).ConfigureAwait(false);
        try
        {
            Invariant.Check(firstKept <= ActiveSegment, $"segment {firstKept} is not written yet");
            if (firstKept <= Segments[0].Sequence)
            {
                return;
            }

            await AppendTrim(firstKept).ConfigureAwait(false);
            Interlocked.Exchange(ref _firstKept, firstKept);
            lock (_deleting)
            {
                (_isClosed ? null : _options.HighWaterMark)?.BeforeTrim(firstKept);
            }

            // Delete in ascending order with an fsync after each, so that neither a crash nor a failure leaves a gap.
            while (OldestBefore(firstKept) is { } segment && TryDelete(segment))
            {
                Forget(segment);
            }
        }
        finally
        {
            done.SetResult();
        }
    }

    /// <summary>Writes pending records and closes the log.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            if (_stopping)
            {
                return;
            }

            _stopping = true;
            Monitor.PulseAll(_gate);
        }

        while (TakeBatch() && WriteBatch())
        {
            Complete();
            LayDown();
        }

        AwaitWriter();
        lock (_deleting)
        {
            _isClosed = true;
        }

        try
        {
            if (_failure is null)
            {
                _file.RaiseHighWaterMark(isClosing: true);
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // Every record is durable, and the previous mark is still a lower bound.
        }
        finally
        {
            _file.Dispose();
            _lock.Dispose();
        }
    }

    internal void Enqueue(PendingAppend pending)
    {
        _pending.Add(pending);
        if (!_isWriting && _pending.Count == 1 && !_options.Threads.TryWriteNext(_nextTurn))
        {
            WakeWriter();
        }
    }

    internal void EndAppend() => Monitor.Exit(_gate);

    private void WakeWriter()
    {
        if (_idle > 0)
        {
            Monitor.Pulse(_gate);
        }
        else
        {
            _options.Threads.StartWriter(Turn);
        }
    }

    private Task AppendTrim(long firstKept)
    {
        var pending = new PendingFlush(_options.Threads);
        using var append = BeginAppend();
        var payload = append.BeginRecord();
        BinaryPrimitives.WriteInt64LittleEndian(payload.GetSpan(sizeof(long)), firstKept);
        payload.Advance(sizeof(long));
        append.EndRecord(WalRecordTypes.Trim);
        append.Commit(pending);
        return pending.Task;
    }

    private WalSegment? OldestBefore(long firstKept)
    {
        lock (_gate)
        {
            return _segments[0].Sequence < firstKept ? _segments[0] : null;
        }
    }

    private bool TryDelete(WalSegment segment)
    {
        lock (_deleting)
        {
            if (!_isClosed)
            {
                _options.FileSystem.DeleteLarge(segment.Path);
            }

            return !_isClosed;
        }
    }

    private void Forget(WalSegment segment)
    {
        lock (_gate)
        {
            _segments.Remove(segment);
        }
    }

    private void ReadSegment(WalSegment segment, long? end, WalRecordHandler visit, Func<bool>? isDone)
    {
        IWalFile file;
        try
        {
            file = _options.FileSystem.Open(segment.Path);
        }
        catch (FileNotFoundException) when (Interlocked.Read(ref _firstKept) > segment.Sequence)
        {
            // The segment was trimmed after the reader started, so its records are obsolete.
            return;
        }

        if (Interlocked.Read(ref _firstKept) > segment.Sequence)
        {
            // An open that overlaps the deletion can yield a file whose blocks are being freed.
            file.Dispose();
            return;
        }

        using var reader = new WalReader(file, segment, _options, end ?? file.Length);
        WalReadResult result;
        while ((result = reader.Read(out var record)) == WalReadResult.Record)
        {
            if (record.Type != WalRecordTypes.Trim)
            {
                visit(record);
            }

            if (isDone?.Invoke() == true)
            {
                return;
            }
        }

        if (result == WalReadResult.Corrupted)
        {
            throw new WalCorruptedException(segment.Path, reader.Offset, reader.Corruption);
        }
    }
}
