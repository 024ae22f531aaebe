using System.Net.Sockets;
using System.Reflection;
using System.Runtime.ExceptionServices;
using ActorEtcd.Auth;
using ActorEtcd.Host.Member.Embedding;
using ActorEtcd.Host.Member.Runtime;
using ActorEtcd.Problems;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Persistence.Embedding;

/// <summary>
/// Opens the member of an application, once, and starts its <see cref="NodeSystem"/>. The data directory stays locked until the
/// application's actor system terminates.
/// </summary>
internal sealed class EmbeddedMember : IExtension
{
    private readonly Task _released;

    public EmbeddedMember(ActorSystem system)
    {
        AkkaAssumptions.Require();
        var setup = EmbeddedNodeSetup.Of(system);
        var section = setup.Edit(EmbeddedSettings.SectionOf(system.Settings.Config));
        var settings = EmbeddedSettings.Read(section);
        if (settings.Arbiter is not null || setup.Records is not null)
        {
            DowningReport.RequireSafeForPair(system);
        }

        Plugin = EmbeddedSettings.PluginClassOf(section) is { } name ? LoadPlugin(name, [system, section, settings]) : null;
        settings = settings with
        {
            PeerTls = Plugin?.PeerTls,
            OwnChainFault = () => Plugin?.OwnChainFault(),
            AuthTokens = Plugin?.AuthTokens ?? NoAuthTokens.Instance,
            HasTransport = EmbeddedSettings.HasTransport(system.Settings.Config),
            Files = setup.Files,
            Wire = setup.Wire,
            Records = setup.Records,
            RandomSeed = setup.RandomSeed,
        };

        // Akka creates extensions synchronously.
        Runtime = Task.Run(() => MemberRuntime.OpenAsync(settings, LogOf(system), CancellationToken.None)).GetAwaiter().GetResult();
        try
        {
            var transport = settings.HasTransport ? MemberTransport.SetupOf(Runtime) : null;
            Plugin?.ReportIneffectiveSettings(transport is null ? [] : transport.Listen);
            System = NodeSystem.Start(system, Runtime, transport);
        }
        catch (Exception failure)
        {
            Runtime.DisposeAsync().AsTask().GetAwaiter().GetResult();

            // Akka.Remote buries a listener's failure, such as a busy port, in several exceptions of its own.
            for (var cause = failure.InnerException; cause is not null; cause = cause.InnerException)
            {
                if (cause is SocketException)
                {
                    ExceptionDispatchInfo.Throw(cause);
                }
            }

            throw;
        }

        _released = ReleaseAfterTerminationAsync();

        // For an application that terminates before its NodeStopActor is registered.
        _ = system.WhenTerminated.ContinueWith(_ => StopAsync(isGraceful: false).Observed(), TaskScheduler.Default);
    }

    public MemberRuntime Runtime { get; }

    /// <summary>The node's own actor system.</summary>
    public ExtendedActorSystem System { get; }

    /// <summary>Null for a node without listeners, TLS and tokens.</summary>
    public IServerPlugin? Plugin { get; }

    public static EmbeddedMember Get(ActorSystem system) => system.WithExtension<EmbeddedMember, EmbeddedMemberProvider>();

    /// <summary>Stops the node and its actor system, and unlocks the data directory. May be called repeatedly.</summary>
    public async Task StopAsync(bool isGraceful)
    {
        try
        {
            await (isGraceful ? Runtime.StopAsync() : Task.CompletedTask).ConfigureAwait(false);
        }
        finally
        {
            _ = System.Terminate();
            await _released.ConfigureAwait(false);
        }
    }

    private async Task ReleaseAfterTerminationAsync()
    {
        await System.WhenTerminated.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Runtime.DisposeAsync().ConfigureAwait(false);
    }

    private static MemberLog LogOf(ActorSystem system)
    {
        var log = Logging.GetLogger(system, "etcd");
        return (level, message, fields) => log.Log(level, cause: null, PrintableText.Line(
            message + string.Concat(fields.Select(static field => $", {field.Name}: {field.Value}"))));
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
