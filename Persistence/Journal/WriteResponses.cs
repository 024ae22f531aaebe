using Akka.Actor;
using Akka.Persistence;

namespace ActorEtcd.Persistence.Journal;

/// <summary>The Akka.Persistence protocol: one response for the request, then one for each event and deferred handler, in order.</summary>
internal static class WriteResponses
{
    public static void Send(WriteMessages request, IActorRef journal, Dictionary<AtomicWrite, Exception>? rejected, Exception? failure)
    {
        request.PersistentActor.Tell(
            failure is null ? WriteMessagesSuccessful.Instance : new WriteMessagesFailed(failure, request.Messages.OfType<AtomicWrite>().Count()),
            journal);
        var instance = request.ActorInstanceId;
        foreach (var envelope in request.Messages)
        {
            if (envelope is not AtomicWrite write)
            {
                request.PersistentActor.Tell(new LoopMessageSuccess(envelope.Payload, instance), envelope.Sender);
                continue;
            }

            foreach (var persistent in (IEnumerable<IPersistentRepresentation>)write.Payload)
            {
                IJournalResponse response = failure is not null ? new WriteMessageFailure(persistent, failure, instance)
                    : rejected?.GetValueOrDefault(write) is { } rejection ? new WriteMessageRejected(persistent, rejection, instance)
                    : new WriteMessageSuccess(persistent, instance);
                request.PersistentActor.Tell(response, persistent.Sender);
            }
        }
    }
}
