using ActorEtcd.Client;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Query;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Plugin;

/// <summary>The class that Akka.Persistence.Query creates from the configuration.</summary>
internal sealed class EtcdReadJournalProvider(ExtendedActorSystem system, Config config) : IReadJournalProvider
{
    public IReadJournal GetReadJournal() => new EtcdReadJournal(system, config);
}
