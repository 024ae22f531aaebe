using Akka.Actor;
using Akka.Event;
using Akka.Persistence;

namespace ActorEtcd.Log;

/// <summary>
/// Reads a piece of the log from the journal while the log actor keeps writing, responds with
/// <see cref="LogRead"/> and stops.
/// <code>
/// ReplayedMessage         folded, as in a recovery
/// RecoverySuccess         responds with the entries
/// ReplayMessagesFailure   responds without them; a newer checkpoint may have deleted them meanwhile
/// </code>
/// </summary>
internal sealed class LogReaderActor(LogPiece piece, LogRecovered facts, IActorRef requester, bool isPiece)
    : UntypedActor
{
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly LogState _state = piece.Start;

    /// <param name="piece">What to read.</param>
    /// <param name="facts">The response, apart from its entries.</param>
    /// <param name="requester">Gets the response.</param>
    /// <param name="isPiece">See <see cref="LogRead.IsPiece"/>.</param>
    public static Props Props(LogPiece piece, LogRecovered facts, IActorRef requester, bool isPiece = false) =>
        Akka.Actor.Props.Create(() => new LogReaderActor(piece, facts, requester, isPiece));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ReplayedMessage replayed: Fold(replayed.Persistent); break;
            case RecoverySuccess: Finish(); break;
            case ReplayMessagesFailure failure: Fail(failure.Cause); break;
            default: Unhandled(message); break;
        }
    }

    // An event did not fit the ones before it.
    protected override void PostRestart(Exception reason) => Fail(reason);

    private void Fold(IPersistentRepresentation stored)
    {
        // The journal skips files that are deleted during the read. An event in one of them may have replaced entries that were read before.
        if (stored.SequenceNr != _state.SequenceNr + 1)
        {
            Fail(new IOException($"event {_state.SequenceNr + 1} was deleted"));
            return;
        }

        _state.Fold((LogEvent)stored.Payload, stored.SequenceNr);
    }

    private void Finish()
    {
        if (_state.SequenceNr != piece.LastSequenceNr)
        {
            Fail(new IOException($"event {_state.SequenceNr + 1} was deleted"));
            return;
        }

        var entries = _state.ToRecovered().Entries;
        Respond(facts with { Entries = entries[..(int)Math.Min(entries.Length, piece.LastIndex - facts.BaseIndex)] });
    }

    private void Fail(Exception cause)
    {
        var isCorrupt = cause.GetBaseException() is CorruptedDataException { IsDeletion: false };
        if (isCorrupt)
        {
            _log.Error("the WAL is corrupt, so this member may not restart from it; replace its disk once the others have caught up: {0}", cause.Message);
        }
        else
        {
            _log.Info("could not read log entries back from the WAL: {0}", cause.Message);
        }

        Respond(null, isCorrupt);
    }

    private void Respond(LogRecovered? log, bool isCorrupt = false)
    {
        requester.Tell(new LogRead(log) { IsPiece = isPiece, IsCorrupt = isCorrupt });
        Context.Stop(Self);
    }
}
