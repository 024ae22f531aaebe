using Akka.Actor;
using Akka.Persistence;

namespace ActorEtcd.Persistence.Journal;

/// <summary>The events of one journal request in flight. The writer's thread responds.</summary>
internal sealed class PendingWrite(WalIndex index, WriteMessages request, IActorRef journal) : PendingAppend
{
    private Dictionary<AtomicWrite, Exception>? _rejected;

    /// <summary>The whole write was rejected, so nothing is appended.</summary>
    public void Reject(AtomicWrite write, Exception cause) => (_rejected ??= new(ReferenceEqualityComparer.Instance))[write] = cause;

    protected internal override void Completed(long firstSegment, long lastSegment)
    {
        foreach (var envelope in request.Messages)
        {
            if (envelope is AtomicWrite write && RejectionOf(write) is null)
            {
                index.AddEvents(write.PersistenceId, write.HighestSequenceNr, firstSegment, lastSegment);
            }
        }

        WriteResponses.Send(request, journal, _rejected, failure: null);
    }

    protected internal override void Failed(Exception cause) => WriteResponses.Send(request, journal, _rejected, cause);

    private Exception? RejectionOf(AtomicWrite write) => _rejected?.GetValueOrDefault(write);
}
