using ActorEtcd.Client;
using ActorEtcd.Host.Api.Injection;
using ActorEtcd.Host.Member.Api;
using ActorEtcd.Host.Member.Embedding;
using Akka.Actor;
using Akka.Configuration;
using Microsoft.Extensions.Logging;

namespace ActorEtcd.Host.Member.Hosting.Injection;

/// <summary>A plain store in an actor system that the application does not see.</summary>
internal sealed class EtcdService : IPlainStore
{
    private readonly ActorSystem _system;

    /// <param name="overrides">The test kit's settings, which take precedence over the application's.</param>
    /// <param name="key">The key of the service and the name of its options; null for the default store.</param>
    public EtcdService(
        IServiceProvider services,
        Akka.Configuration.Config? overrides = null,
        EmbeddedNodeSetup? node = null,
        string? key = null)
    {
        var options = StoreRegistration.OptionsOf(services, key);
        var log = StoreRegistration.LoggerOf(services, key);
        var config = LoggingTo(log).WithFallback(options.ToHocon());
        var setup = BootstrapSetup.Create().WithConfig(overrides?.WithFallback(config) ?? config)
            .And(new StoreLogActor.Target(log))
            .And(node ?? new EmbeddedNodeSetup());
        _system = ActorSystem.Create(StoreRegistration.NameOf(key), setup);
        try
        {
            Etcd = Etcd.Get(_system);
            EtcdStartup.Check(_system);
        }
        catch (ConfigurationException invalid)
        {
            Dispose();
            throw new ConfigurationException(
                $"{StoreRegistration.SubjectOf(options, key)} cannot start: {OptionNames.In(invalid.Message)}",
                invalid.InnerException);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public Etcd Etcd { get; }

    public ActorSystem System => _system;

    public ValueTask DisposeAsync() => new(TerminateAsync());

    public void Dispose() => TerminateAsync().GetAwaiter().GetResult();

    private static Akka.Configuration.Config LoggingTo(ILogger log) => ConfigurationFactory.ParseString($$"""
        akka {
          loggers = ["{{typeof(StoreLogActor).AssemblyQualifiedName}}"]
          loglevel = {{(log.IsEnabled(LogLevel.Debug) ? "DEBUG" : "INFO")}}
          stdout-loglevel = OFF
          log-dead-letters = off
          coordinated-shutdown.run-by-clr-shutdown-hook = off
        }
        """);

    // Off the caller's synchronization context, which Dispose blocks.
    private Task TerminateAsync() => Task.Run(_system.Terminate);
}
