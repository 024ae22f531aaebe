using Akka.Actor;
using Akka.Event;
using Akka.Persistence;

namespace ActorEtcd.Log;

/// <summary>
/// Reads the entries after the checkpoint from the journal while the log actor keeps writing, responds with <see cref="LogRead"/> and stops.
/// <code>
/// ReplayedMessage         folded, as in a recovery
/// RecoverySuccess         responds with the entries
/// ReplayMessagesFailure   responds without them; a newer checkpoint may have deleted them meanwhile
/// </code>
/// </summary>
internal sealed class LogReaderActor(LogState state, IActorRef requester) : UntypedActor
{
    private readonly ILoggingAdapter _log = Context.GetLogger();

    public static Props Props(LogState state, IActorRef requester) => Akka.Actor.Props.Create(() => new LogReaderActor(state, requester));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ReplayedMessage replayed: Fold(replayed.Persistent); break;
            case RecoverySuccess: Respond(state.ToRecovered()); break;
            case ReplayMessagesFailure failure: Fail(failure.Cause); break;
            default: Unhandled(message); break;
        }
    }

    // An event did not fit the ones before it.
    protected override void PostRestart(Exception reason) => Fail(reason);

    private void Fold(IPersistentRepresentation stored)
    {
        // The journal skips files that are deleted during the read. An event in one of them may have replaced entries that were read before.
        if (stored.SequenceNr != state.SequenceNr + 1)
        {
            Fail(new IOException($"event {state.SequenceNr + 1} was deleted"));
            return;
        }

        state.Fold((LogEvent)stored.Payload, stored.SequenceNr);
    }

    private void Fail(Exception cause)
    {
        if (cause.GetBaseException() is CorruptedDataException { IsDeletion: false })
        {
            _log.Error("the WAL is corrupt, so this member may not restart from it; replace its disk once the others have caught up: {0}", cause.Message);
        }
        else
        {
            _log.Info("could not read log entries for a follower, which gets a newer checkpoint instead: {0}", cause.Message);
        }

        Respond(null);
    }

    private void Respond(LogRecovered? log)
    {
        requester.Tell(new LogRead(log));
        Context.Stop(Self);
    }
}
