using ActorEtcd.Host.Api.Backends;
using ActorEtcd.Host.Member.Arbiter;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Persistence.Files;
using Akka.Actor;
using Akka.Actor.Setup;

namespace ActorEtcd.Host.Member.Embedding;

/// <summary>Test dependencies of an embedded node that HOCON cannot express.</summary>
internal sealed class EmbeddedNodeSetup : Setup
{
    /// <summary>Where the log is kept.</summary>
    public IWalFileSystem Files { get; init; } = DiskFileSystem.Instance;

    /// <inheritdoc cref="PeerTransportSetup.Wire"/>
    public Func<MemberId, Stream, Stream>? Wire { get; init; }

    /// <summary>The arbiter, in place of one that the settings name.</summary>
    public IRecordStore? Records { get; init; }

    /// <summary>These also apply to a client.</summary>
    public IStoreFaults? Faults { get; init; }

    /// <summary>Seeds the election timeouts; null for a random seed.</summary>
    public int? RandomSeed { get; init; }

    /// <summary>For the transport adapters in the node's own actor system.</summary>
    public ActorSystemSetup SystemSetup { get; init; } = ActorSystemSetup.Empty;

    /// <summary>Edits the section <c>akka.etcd</c>. HOCON can override keys, but not remove them.</summary>
    public Func<Akka.Configuration.Config, Akka.Configuration.Config> Edit { get; set; } = static section => section;

    public static EmbeddedNodeSetup Of(ActorSystem system) => system.Settings.Setup.Get<EmbeddedNodeSetup>().GetOrElse(new EmbeddedNodeSetup());
}
