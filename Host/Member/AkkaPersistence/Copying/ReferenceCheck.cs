using Akka.Actor;

namespace ActorEtcd.Host.Member.AkkaPersistence.Copying;

/// <summary>Refuses actor references that the copying system may change. The comparison misses those, because it reads both sides alike.</summary>
internal sealed class ReferenceCheck(ActorSystem system)
{
    private readonly IActorRefProvider _provider = ((ExtendedActorSystem)system).Provider;

    public void Require(string id, string kind, long sequenceNr, object payload)
    {
        if (ObjectDigest.ReferencesIn(payload).Select(ProblemOf).FirstOrDefault(static found => found is not null) is { } problem)
        {
            throw new InvalidOperationException(
                $"{kind} {sequenceNr} of {KeyLayout.Escape(id)} has an actor reference that {problem}; copy in an actor system with the application's "
                + "name, and with remoting exactly if the application has it, on a port that the application has never used");
        }
    }

    // With remoting, a reference is local if it was stored without an address, with this system's, or with one that has no transport here.
    private string? ProblemOf(IActorRef actor) => actor.Path.Equals(_provider.DeadLetters.Path) ? "this actor system reads as dead letters"
        : _provider.DefaultAddress.HasGlobalScope && actor is not (Nobody or IActorRefScope { IsLocal: false }) ? $"would be written with the address {_provider.DefaultAddress}, which it may not have had"
        : null;
}
