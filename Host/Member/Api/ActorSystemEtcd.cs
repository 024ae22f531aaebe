using ActorEtcd.Client;
using ActorEtcd.Concurrency;
using ActorEtcd.Host.Api.Backends;
using ActorEtcd.Host.Member.Embedding;
using ActorEtcd.Host.Member.Hosting.Downing;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace ActorEtcd.Host.Member.Api;

/// <summary>The store of an actor system, with which it stops: an embedded node or a remote cluster.</summary>
internal sealed class ActorSystemEtcd : Etcd, IExtension, IActorHandle
{
    private readonly ActorSystem _system;

    /// <summary>Set once. It stays null in an actor system without a store.</summary>
    private IEtcdBackend? _backend;

    public ActorSystemEtcd(ExtendedActorSystem system)
        : base(system.Name, EmbeddedNodeSetup.Of(system).Faults)
    {
        _system = system;
        Subscriptions = new Subscriptions(system);
        system.RegisterOnTermination(Terminate);
    }

    public Subscriptions Subscriptions { get; }

    /// <summary>Null without <c>WithEtcdClustering</c>.</summary>
    public DownedInstances? Downed { get; set; }

    internal override IEtcdBackend Backend
        => Volatile.Read(ref _backend) ?? throw new ConfigurationException(RemoteHocon.NeitherIsSet);

    public static ActorSystemEtcd Of(ActorSystem system) => system.WithExtension<ActorSystemEtcd, EtcdExtension>();

    public EmbeddedBackend Embed()
        => LazyInitializer.EnsureInitialized(ref _backend, () => new EmbeddedBackend(_system, Terminated))
            as EmbeddedBackend ?? throw new ConfigurationException(RemoteHocon.BothAreSet);

    public void Connect(RemoteSettings settings)
    {
        var log = Logging.GetLogger(_system, "etcd");
        _backend = new RemoteBackend(settings, Write, Terminated);

        void Write(LogLevel level, string text) => log.Log(
            level == LogLevel.Warning ? Akka.Event.LogLevel.WarningLevel : Akka.Event.LogLevel.InfoLevel,
            cause: null,
            "{0}",
            text);
    }

    private protected override EtcdHeldKey HandleOf(Session session, Claim claim) => new HeldKey(session, claim);

    private protected override EtcdKeptLease HandleOf(Session session) => new KeptLease(session);

    private sealed class HeldKey(Session session, Claim claim) : EtcdHeldKey(session, claim), IActorHandle;

    private sealed class KeptLease(Session session) : EtcdKeptLease(session), IActorHandle;
}
