using System.Reflection;
using ActorEtcd.Auth;
using ActorEtcd.Host.Member.Embedding;
using ActorEtcd.Host.Member.Runtime;
using ActorEtcd.Host.Member.Transport;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Persistence.Embedding;

/// <summary>
/// Opens the member of an application's actor system, once: for remoting if the member has peers, otherwise for the node. The data
/// directory stays locked until the system terminates.
/// </summary>
internal sealed class EmbeddedMember : IExtension
{
    public EmbeddedMember(ActorSystem system)
    {
        var section = EmbeddedSettings.SectionOf(system.Settings.Config);
        var settings = EmbeddedSettings.Read(section);
        EmbeddedSettings.CheckTransport(system.Settings.Config, settings);
        Plugin = EmbeddedSettings.PluginClassOf(section) is { } name ? LoadPlugin(name, [system, section, settings]) : null;
        var setup = EmbeddedNodeSetup.Of(system);
        settings = settings with
        {
            PeerTls = Plugin?.PeerTls,
            AuthTokens = Plugin?.AuthTokens ?? NoAuthTokens.Instance,
            Files = setup.Files,
            Wire = setup.Wire,
            RandomSeed = setup.RandomSeed,
        };

        // Akka creates extensions and runs termination callbacks synchronously.
        Runtime = Task.Run(() => MemberRuntime.OpenAsync(settings, LogOf(system), CancellationToken.None)).GetAwaiter().GetResult();
        try
        {
            Transport = EmbeddedSettings.HasTransport(system.Settings.Config) ? MemberTransport.SetupOf(Runtime) : null;
            Plugin?.ReportIneffectiveSettings(Transport is null ? [] : Transport.Listen);
        }
        catch
        {
            Release();
            throw;
        }

        system.RegisterOnTermination(Release);
    }

    public MemberRuntime Runtime { get; }

    /// <summary>Null for a node without the peer transport.</summary>
    public PeerTransportSetup? Transport { get; }

    /// <summary>Null for a node without listeners, TLS and tokens.</summary>
    public IServerPlugin? Plugin { get; }

    /// <summary>The configuration of the journal, the snapshot store and the transport, unless the application overrides it.</summary>
    public Config Defaults => MemberHocon.Of(Runtime.Settings, Runtime.Start).WithFallback(PersistenceConfig.Default());

    public static EmbeddedMember Get(ActorSystem system) => system.WithExtension<EmbeddedMember, EmbeddedMemberProvider>();

    /// <summary>Closes the listeners and unlocks the data directory after the actor system has terminated.</summary>
    public void Release() => Runtime.DisposeAsync().AsTask().GetAwaiter().GetResult();

    private static MemberLog LogOf(ActorSystem system)
    {
        var log = Logging.GetLogger(system, "etcd");
        return (level, message, fields) => log.Log(level, cause: null, message + string.Concat(fields.Select(static field => $", {field.Name}: {field.Value}")));
    }

    private static IServerPlugin LoadPlugin(string name, object[] arguments)
    {
        var type = Type.GetType(name) ?? throw new ConfigurationException(
            $"akka.etcd: client-urls, security and server need the class {name}; add the package ActorEtcd.Server");
        const BindingFlags Flags = BindingFlags.Public | BindingFlags.Instance | BindingFlags.DoNotWrapExceptions;
        return (IServerPlugin)Activator.CreateInstance(type, Flags, binder: null, arguments, culture: null)!;
    }
}

/// <summary>Creates the <see cref="EmbeddedMember"/> of a system.</summary>
internal sealed class EmbeddedMemberProvider : ExtensionIdProvider<EmbeddedMember>
{
    public override EmbeddedMember CreateExtension(ExtendedActorSystem system) => new(system);
}
