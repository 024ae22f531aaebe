using ActorEtcd.Dispatch;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;

namespace ActorEtcd.Log;

/// <summary>
/// Owns this member's durable log, as one ordered stream of events under one persistence id.
/// <code>
/// PersistEntries, PersistTermAndVote   writes one event each; sends LogPersisted to Raft when durable
/// PersistCommit                        writes an event without acknowledging it
/// ResetLog                             writes an event, responds with LogResetDone, then saves the checkpoint
/// SaveCheckpoint                       saves a snapshot and deletes the events that it covers
/// ReadLog, ReadPiece                   starts a LogReaderActor
/// AttachRaft                           registers the sender as the Raft actor
/// StopLog                              stops after the writes in flight
/// </code>
/// Commands are not stashed during a write, which gives group commit: events that arrive during one fsync share the next, up to the
/// limit of <see cref="WritePace"/>. A failed write stops the node and is never retried, because the disk's content is unknown after a
/// failed fsync.
/// </summary>
internal sealed class LogActor : UntypedPersistentActor
{
    private const string ReaderName = "reader";

    /// <summary>This fraction of the window, with its headers, fits into <see cref="MemoryPlan.WalBuffers"/>.</summary>
    private const int WriteDivisor = 10;

    private readonly LogState _state = new();
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Queue<Waiting> _waiting = new();
    private readonly WritePace _pace;
    private readonly long _windowBytes;
    private long _recoveredBytes;
    private bool _isLong;
    private CheckpointSaved? _savedBeforeRaft;
    private IActorRef _raft = ActorRefs.Nobody;
    private long _sequenceRequested;
    private long _sequenceDurable;
    private long _sequenceAcknowledged;
    private bool _isAckScheduled;
    private bool _isStopping;
    private int _underWay;
    private (CheckpointManifest Manifest, IActorRef Requester, long SequenceNr)? _saving;
    private (CheckpointManifest Manifest, IActorRef Requester)? _nextSave;

    public LogActor(MemberId id, TimeSpan flushWithin, LogPlugins plugins, long windowBytes)
    {
        PersistenceId = PersistenceIdOf(id);
        JournalPluginId = plugins.Journal;
        SnapshotPluginId = plugins.Snapshots;
        _windowBytes = windowBytes;
        _pace = new WritePace(flushWithin, windowBytes / WriteDivisor);
    }

    public override string PersistenceId { get; }

    public static string PersistenceIdOf(MemberId id) => $"raft-{id}";

    /// <summary>
    /// The actor sends its parent <see cref="LogRecovered"/>, <see cref="LongLogRecovered"/> or
    /// <see cref="LogUnusable"/>.
    /// </summary>
    /// <param name="id">The member whose log it is.</param>
    /// <param name="flushWithin">The target duration of one fsync. Batches shrink when it takes longer.</param>
    /// <param name="plugins">Where the log is kept; null for the actor system's default plug-ins.</param>
    /// <param name="windowBytes">How much of the log a recovery may load.</param>
    public static Props Props(
        MemberId id, TimeSpan flushWithin, LogPlugins? plugins = null, long windowBytes = int.MaxValue)
        => Akka.Actor.Props.Create(() => new LogActor(id, flushWithin, plugins ?? LogPlugins.Default, windowBytes));

    protected override void OnRecover(object message)
    {
        switch (message)
        {
            case SnapshotOffer { Snapshot: LogSnapshot snapshot } offer:
                _state.Restore(snapshot, offer.Metadata.SequenceNr);
                break;
            case LogEvent logEvent:
                _state.Fold(logEvent, LastSequenceNr);
                _recoveredBytes += logEvent is LogEvent.EntriesAppended appended ? AppendOutline.BytesOf(appended) : 0;
                DropEntriesIf(isLong: _recoveredBytes > _windowBytes);
                break;
            case AppendOutline outline:
                DropEntriesIf(isLong: true);
                _state.Fold(outline, LastSequenceNr);
                break;
            case RecoveryCompleted when _isLong:
                Context.Parent.Tell(new LongLogRecovered(_state.Manifest, _state.CommitIndex));
                break;
            case RecoveryCompleted:
                Context.Parent.Tell(_state.ToRecovered());
                _state.KeepOnlyTerms();
                break;
            default:
                throw new InvariantViolatedException($"unexpected {message.GetType().Name} in the log");
        }
    }

    protected override void OnCommand(object message)
    {
        switch (message)
        {
            case PersistEntries m:
                Write(new LogEvent.EntriesAppended(m.PrevIndex, m.Entries, m.CommitIndex), m.Sequence);
                break;
            case PersistTermAndVote m:
                Write(new LogEvent.TermAndVoteChanged(m.Term, m.Vote), m.Sequence);
                break;
            case PersistCommit m:
                Write(new LogEvent.CommitAdvanced(m.Index), sequence: 0);
                break;
            case AckTick:
                _isAckScheduled = false;
                Acknowledge();
                break;
            case ReadLog:
                Read(Sender);
                break;
            case ReadPiece m when m.After?.Index < _state.BaseIndex:
                // A checkpoint has overtaken the request.
                Sender.Tell(new LogRead(null) { IsPiece = true });
                break;
            case ReadPiece m:
                Read(m.After, _state.PieceAfter(m.After, m.BytesMax), Sender, name: null);
                break;
            case AttachRaft:
                Attach(Sender);
                break;
            case StopLog:
                _isStopping = true;
                StopWhenWritten();
                break;
            case ResetLog m:
                Reset(m.Manifest, Sender);
                break;
            case SaveCheckpoint m:
                Save(m.Manifest, Sender);
                break;
            case SaveSnapshotSuccess m when m.Metadata.SequenceNr == _saving?.SequenceNr:
                Saved(_saving.Value.Manifest, _saving.Value.Requester, m.Metadata.SequenceNr);
                break;
            case SaveSnapshotFailure m when m.Metadata.SequenceNr == _saving?.SequenceNr:
                SaveFailed(_saving.Value.Manifest, _saving.Value.Requester, m.Cause);
                break;
            case DeleteMessagesFailure m:
                _log.Warning("failed to delete log entries up to {0}: {1}", m.ToSequenceNr, m.Cause.Message);
                break;
            case DeleteSnapshotsFailure m:
                _log.Warning("failed to delete older checkpoints: {0}", m.Cause.Message);
                break;
            case DeleteMessagesSuccess or DeleteSnapshotsSuccess or SaveSnapshotSuccess or SaveSnapshotFailure:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr)
    {
        Context.Parent.Tell(new LogUnusable($"writing event {sequenceNr} failed: {cause.Message}"));
        base.OnPersistFailure(cause, @event, sequenceNr);
    }

    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr)
    {
        // A rejected event would leave a gap in the log.
        Context.Parent.Tell(new LogUnusable($"the journal refused event {sequenceNr}: {cause.Message}"));
        base.OnPersistRejected(cause, @event, sequenceNr);
        Context.Stop(Self);
    }

    protected override void OnRecoveryFailure(Exception reason, object? message = null)
    {
        Context.Parent.Tell(new LogUnusable(
            $"the log cannot be recovered: {reason.Message}", CorruptedDataException.IsBehind(reason)));
        base.OnRecoveryFailure(reason, message);
    }

    private void DropEntriesIf(bool isLong)
    {
        if (isLong && !_isLong)
        {
            _isLong = true;
            _state.KeepOnlyTerms();
        }
    }

    private void Attach(IActorRef raft)
    {
        _raft = raft;
        if (_savedBeforeRaft is { } saved)
        {
            _savedBeforeRaft = null;
            raft.Tell(saved);
        }
    }

    private void Read(IActorRef requester)
    {
        if (!Context.Child(ReaderName).IsNobody())
        {
            return;
        }

        // Only the log of a member that lags, or whose checkpoints fail, is longer.
        var piece = _state.PieceAfter(_state.Manifest, 2 * _windowBytes);
        if (piece.LastIndex < _state.LastIndex)
        {
            requester.Tell(new LogRead(null));
            return;
        }

        Read(_state.Manifest, piece, requester, ReaderName);
    }

    // Because it names a count, the WAL does not take it for a recovery, and omits nothing.
    private void Read(CheckpointManifest? after, LogPiece piece, IActorRef requester, string? name)
    {
        var facts = new LogRecovered(_state.Term, _state.Vote, after, [], _state.CommitIndex)
        {
            Checkpoint = _state.Manifest,
        };
        var (before, last) = (piece.Start.SequenceNr, piece.LastSequenceNr);
        var reader = Context.ActorOf(LogReaderActor.Props(piece, facts, requester, isPiece: name is null), name);
        Journal.Tell(new ReplayMessages(before + 1, last, last - before, PersistenceId, reader));
    }

    private void Write(LogEvent logEvent, long sequence)
    {
        _sequenceRequested = Math.Max(_sequenceRequested, sequence);
        Write(logEvent, written => Persisted(written, sequence));
    }

    private void Write(LogEvent logEvent, Action<LogEvent> whenDurable)
    {
        _waiting.Enqueue(new Waiting(logEvent, SizeOf(logEvent), whenDurable));
        WriteWaiting();
    }

    private void WriteWaiting()
    {
        while (!_isStopping && _waiting.TryPeek(out var next) && _pace.Admits(next.Bytes))
        {
            _waiting.Dequeue();
            Begin(next);
        }
    }

    // Events are persisted individually so that each is acknowledged; the journal batches them.
    private void Begin(Waiting next)
    {
        _underWay++;
        _pace.Begin(next.Bytes);
        var begunAt = Context.System.Scheduler.HighResMonotonicClock;
        PersistAsync(next.Event, written =>
        {
            _pace.End(next.Bytes, begunAt, Context.System.Scheduler.HighResMonotonicClock, _waiting.Count > 0);
            next.WhenDurable(written);
            WriteWaiting();
            _underWay--;
            StopWhenWritten();
        });
    }

    private void StopWhenWritten()
    {
        if (_isStopping && _underWay == 0 && _saving is null)
        {
            Context.Stop(Self);
        }
    }

    private static long SizeOf(LogEvent logEvent) => logEvent is LogEvent.EntriesAppended appended
        ? LogEntry.OverheadBytes + appended.Entries.Sum(static entry => entry.SizeBytes)
        : LogEntry.OverheadBytes;

    private void Persisted(LogEvent logEvent, long sequence)
    {
        _state.Fold(logEvent, LastSequenceNr);
        if (sequence == 0)
        {
            return;
        }

        _sequenceDurable = sequence;
        if (sequence == _sequenceRequested)
        {
            Acknowledge();
        }
        else if (!_isAckScheduled)
        {
            // The other completions of this fsync are already in the mailbox, so one acknowledgement covers them all.
            _isAckScheduled = true;
            Self.Tell(AckTick.Instance);
        }
    }

    private void Acknowledge()
    {
        if (_sequenceDurable > _sequenceAcknowledged)
        {
            _sequenceAcknowledged = _sequenceDurable;
            _raft.Tell(new LogPersisted(_sequenceDurable));
        }
    }

    private void Reset(CheckpointManifest manifest, IActorRef requester) =>
        Write(new LogEvent.LogReset(manifest), written =>
        {
            _state.Fold(written, LastSequenceNr);
            requester.Tell(new LogResetDone(manifest));
            Save(manifest, ActorRefs.Nobody);
        });

    private void Save(CheckpointManifest manifest, IActorRef requester)
    {
        if (_saving is not null)
        {
            _nextSave = (manifest, requester);
            return;
        }

        if (_state.Manifest is not null && manifest.Index < _state.BaseIndex)
        {
            requester.Tell(new CheckpointSaveFailed(manifest, $"the log starts later, at index {_state.BaseIndex}"));
            return;
        }

        // The snapshot gets the sequence number of the last event that it covers. Later events hold entries that must still be
        // replayed.
        var sequenceNr = _state.SequenceNrCoveredBy(manifest.Index);
        _saving = (manifest, requester, sequenceNr);
        var metadata = new SnapshotMetadata(
            SnapshotterId, sequenceNr, Context.System.Scheduler.Now.UtcDateTime);
        SnapshotStore.Tell(new SaveSnapshot(metadata, _state.SnapshotOf(manifest)), Self);
    }

    private void Saved(CheckpointManifest manifest, IActorRef requester, long sequenceNr)
    {
        _saving = null;
        _state.Compact(manifest);
        DeleteMessages(sequenceNr);
        if (sequenceNr > 0)
        {
            DeleteSnapshots(new SnapshotSelectionCriteria(sequenceNr - 1));
        }

        var saved = new CheckpointSaved(manifest);
        requester.Tell(saved);
        _raft.Tell(saved);
        _savedBeforeRaft = _raft.IsNobody() ? saved : null;
        SaveNext();
    }

    private void SaveFailed(CheckpointManifest manifest, IActorRef requester, Exception cause)
    {
        _saving = null;
        _log.Error(cause, "failed to save the checkpoint at {0}", manifest.Index);
        requester.Tell(new CheckpointSaveFailed(manifest, cause.Message));
        SaveNext();
    }

    private void SaveNext()
    {
        StopWhenWritten();
        if (!_isStopping && _nextSave is { } next)
        {
            _nextSave = null;
            Save(next.Manifest, next.Requester);
        }
    }

    /// <summary>An event queued for writing, in order.</summary>
    private readonly record struct Waiting(LogEvent Event, long Bytes, Action<LogEvent> WhenDurable);

    private sealed class AckTick : INodeMessage
    {
        public static readonly AckTick Instance = new();
    }
}
