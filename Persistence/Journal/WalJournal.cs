using System.Collections.Immutable;
using System.Diagnostics;
using System.Runtime.ExceptionServices;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace ActorEtcd.Persistence.Journal;

/// <summary>
/// The WAL as an Akka.Persistence journal. A write is encoded on this actor's thread and completed by the writer thread after the
/// fsync; it cannot be cancelled. If the WAL cannot be opened, every request fails with the reason, which reaches the root through the
/// log actor's recovery.
/// </summary>
internal sealed class WalJournal : AsyncWriteJournal
{
    private readonly WalJournalSettings _settings;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly WalServices _services = WalServices.Get(Context.System);
    private readonly WalEventCodec _codec = new(Context.System.Serialization);
    private readonly Akka.Serialization.Serialization _serialization = Context.System.Serialization;
    private readonly WalIndex _index = new();
    private WalWriter? _wal;
    private ExceptionDispatchInfo? _failure;

    public WalJournal(Config config)
    {
        _settings = WalJournalSettings.From(config);
    }

    public override async Task<long> ReadHighestSequenceNrAsync(
        string persistenceId, long fromSequenceNr, CancellationToken cancellationToken)
    {
        // Writes of an earlier incarnation of the persistent actor may still be in flight.
        await Wal.FlushAsync().ConfigureAwait(false);
        return _index.Highest(persistenceId);
    }

    public override async Task ReplayMessagesAsync(
        IActorContext context,
        string persistenceId,
        long fromSequenceNr,
        long toSequenceNr,
        long max,
        Action<IPersistentRepresentation> recoveryCallback)
    {
        // The caller has limited the range to what is durable.
        var wal = Wal;
        var deletedTo = _index.DeletedTo(persistenceId);
        if (_settings.RefuseReplayOfDeleted && fromSequenceNr <= deletedTo)
        {
            throw new WalEventsDeletedException(
                persistenceId, fromSequenceNr, deletedTo, _services.SnapshotCorruptionOf(persistenceId));
        }

        if (_settings.RefuseReplayOfDeleted && _services.SnapshotCorruptionOf(persistenceId) is { } corruption)
        {
            throw new WalSnapshotCorruptedException(persistenceId, corruption);
        }

        var from = Math.Max(fromSequenceNr, deletedTo + 1);
        var replay = new WalReplay(
            new WalEventCodec(_serialization), persistenceId, from, toSequenceNr, max, recoveryCallback)
        {
            RecoveryBytesMax = _services.RecoveryBytesMax,
        };
        await _services.Threads.Run(() => replay.Run(wal, _index.FirstSegmentFrom(persistenceId, from))).ConfigureAwait(false);
    }

    protected override void PreStart()
    {
        base.PreStart();
        try
        {
            _wal = WalWriter.Open(Options(), Index);
            var recovery = _wal.Recovery;
            _log.Debug(
                "write-ahead log in {0}: {1} records in {2} segments", _settings.Directory, recovery.Records, recovery.Segments);
            if (recovery.TornTail is { } torn)
            {
                _log.Warning("write-ahead log: {0}", torn);
            }
        }
        catch (Exception e)
        {
            _failure = ExceptionDispatchInfo.Capture(e);
            _log.Error("the write-ahead log cannot be opened: {0}", e.Message);
        }
    }

    protected override void PostStop()
    {
        _wal?.Dispose();
        base.PostStop();
    }

    /// <summary>
    /// Bypasses the base class's resequencer and circuit breaker for writes. The WAL completes them in order anyway, and any failure is
    /// fatal.
    /// </summary>
    protected override bool AroundReceive(Receive receive, object message)
    {
        if (message is ReplayMessages replay && IsDurable(replay))
        {
            _ = ReplayDurableAsync(replay);
            return true;
        }

        if (message is not WriteMessages request)
        {
            return base.AroundReceive(receive, message);
        }

        var pending = new PendingWrite(_index, request, Self);
        try
        {
            Write(request, pending);
        }
        catch (Exception e)
        {
            // The writes that are already on their way would leave a gap, which the next start takes for corruption.
            _failure ??= ExceptionDispatchInfo.Capture(e);
            pending.Failed(e);
        }

        return true;
    }

    protected override Task<IImmutableList<Exception>> WriteMessagesAsync(IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken) =>
        throw new UnreachableException($"{nameof(AroundReceive)} handles all writes");

    protected override async Task DeleteMessagesToAsync(
        string persistenceId, long toSequenceNr, CancellationToken cancellationToken)
    {
        var wal = Wal;
        await wal.FlushAsync().ConfigureAwait(false);
        var highest = _index.Highest(persistenceId);
        var deletedTo = Math.Min(toSequenceNr, highest);
        if (deletedTo > _index.DeletedTo(persistenceId))
        {
            await Append(wal, [new WalDeletion(persistenceId, deletedTo, highest)]).ConfigureAwait(false);
        }

        await Trim(wal).ConfigureAwait(false);
    }

    private WalWriter Wal
    {
        get
        {
            _failure?.Throw();
            return _wal ?? throw new WalFailedException("the write-ahead log is not open", null);
        }
    }

    private bool IsDurable(ReplayMessages replay) => replay.Max < long.MaxValue
        && replay.FromSequenceNr <= replay.ToSequenceNr && replay.ToSequenceNr <= _index.Highest(replay.PersistenceId);

    // The base class would wait for the writes in flight. On a full disk those wait in turn for a checkpoint, which
    // needs the entries that are read here.
    private async Task ReplayDurableAsync(ReplayMessages replay)
    {
        var (id, reader) = (replay.PersistenceId, replay.PersistentActor);
        try
        {
            await ReplayMessagesAsync(Context, id, replay.FromSequenceNr, replay.ToSequenceNr, replay.Max, stored =>
            {
                foreach (var adapted in AdaptFromJournal(stored))
                {
                    reader.Tell(new ReplayedMessage(adapted), ActorRefs.NoSender);
                }
            }).ConfigureAwait(false);
            reader.Tell(new RecoverySuccess(_index.Highest(id)), ActorRefs.NoSender);
        }
        catch (Exception failure)
        {
            reader.Tell(new ReplayMessagesFailure(failure), ActorRefs.NoSender);
        }
    }

    private WalOptions Options() => new()
    {
        Directory = _settings.Directory,
        SegmentBytes = _settings.SegmentBytes,
        ClusterId = _settings.ClusterId,
        MemberId = _settings.MemberId,
        FileSystem = _services.FileSystem,
        HighWaterMark = _services.HighWaterMarkOf(_settings.Directory),
        AvailableBytes = _services.AvailableBytes,
        Threads = _services.Threads,
        Observer = _services.Observer,
        FatalHandler = _services.FatalHandler,
    };

    private void Index(in WalRecord record)
    {
        switch (record.Type)
        {
            case WalRecordTypes.Events:
                var events = new WalEventReader(record);
                while (events.Read(out var read))
                {
                    _index.AddEvents(_codec.PersistenceId(read), read.SequenceNr, record.Segment, record.Segment);
                }

                break;
            case WalRecordTypes.Deletion:
                _index.AddDeletion(WalEventCodec.ReadDeletion(record), record.Segment);
                break;
            default:
                throw new WalCorruptedException(
                    record.File, record.Offset, $"record type {record.Type} is unknown to this version");
        }
    }

    private void Write(WriteMessages request, PendingWrite pending)
    {
        var append = Wal.BeginAppend();
        try
        {
            foreach (var envelope in request.Messages)
            {
                if (envelope is AtomicWrite write)
                {
                    Encode(ref append, write, pending);
                }
            }

            append.Commit(pending);
        }
        finally
        {
            append.Dispose();
        }
    }

    private void Encode(ref WalAppend append, AtomicWrite write, PendingWrite pending)
    {
        try
        {
            _codec.Write(ref append, PreparePersistentBatch([write]).Single());
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // An adapter or serializer failure rejects only this write.
            append.CancelRecord();
            pending.Reject(write, e);
        }
    }

    private Task Append(WalWriter wal, IReadOnlyList<WalDeletion> deletions)
    {
        var pending = new PendingDeletion(_index, deletions, _services.Threads);
        var append = wal.BeginAppend();
        try
        {
            foreach (var deletion in deletions)
            {
                WalEventCodec.WriteDeletion(ref append, deletion);
            }

            append.Commit(pending);
        }
        finally
        {
            append.Dispose();
        }

        return pending.Task;
    }

    /// <summary>Removes the segments whose events are all deleted.</summary>
    private async Task Trim(WalWriter wal)
    {
        var firstNeeded = _index.FirstNeeded(wal.ActiveSegment);
        if (firstNeeded <= wal.Segments[0].Sequence)
        {
            return;
        }

        var carried = _index.RecordedOnlyBefore(firstNeeded);
        if (carried.Count > 0)
        {
            await Append(wal, carried).ConfigureAwait(false);
        }

        await wal.TrimAsync(firstNeeded).ConfigureAwait(false);
        _index.ForgetBefore(firstNeeded);
    }
}
