using ActorEtcd.Client;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Akka.Configuration;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.AkkaPersistence;

/// <summary>An actor system with the plug-in, shared by the specs of a class. Each spec uses ids and tags of its own.</summary>
public abstract class PluginFixture : IAsyncLifetime
{
    /// <summary>The name of a second journal and snapshot store with the same keys, which stand for those of another instance.</summary>
    public const string Twin = "twin";

    public static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(2);

    public ActorSystem System { get; private set; } = null!;

    /// <summary>Timeouts that a stalled machine does not reach.</summary>
    public static Config LongTimeouts { get; } = ConfigurationFactory.ParseString("""
        akka.loglevel = OFF
        akka.stdout-loglevel = OFF
        akka.persistence.journal.etcd { timeout = 2m, recovery-event-timeout = 2m, circuit-breaker.call-timeout = 2m }
        akka.persistence.snapshot-store.etcd { timeout = 2m, circuit-breaker.call-timeout = 2m }
        """);

    public static ActorSystem Create(Config hocon)
        => CreateWithoutAdapters(hocon.WithFallback(new EtcdPersistenceOptions().AddEventAdapter<Priced, PricedAdapter>().ToHocon()));

    public static ActorSystem CreateWithoutAdapters(Config hocon) => ActorSystem.Create("shop", WithTwins(hocon
        .WithFallback(ConfigurationFactory.ParseString($$"""
            akka.actor.serializers.strict = "{{typeof(StrictSerializer).AssemblyQualifiedName}}"
            akka.actor.serialization-bindings { "{{typeof(Strict).AssemblyQualifiedName}}" = strict }
            """))
        .WithFallback(LongTimeouts)
        .WithFallback(EtcdPersistence.DefaultConfiguration())));

    public async Task InitializeAsync()
    {
        System = Create(await StartStoreAsync());
        Etcd.Get(System);
    }

    public async Task DisposeAsync()
    {
        await System.Terminate();
        await StopStoreAsync();
    }

    /// <returns>The HOCON that selects the store.</returns>
    protected abstract Task<string> StartStoreAsync();

    protected virtual Task StopStoreAsync() => Task.CompletedTask;

    private static Config WithTwins(Config config)
    {
        return config.WithFallback(TwinOf("journal")).WithFallback(TwinOf("snapshot-store"));

        Config TwinOf(string kind) => config.GetConfig($"akka.persistence.{kind}.etcd").Root.AtKey(Twin).Root.AtKey(kind).Root.AtKey("persistence").Root.AtKey("akka");
    }
}

public sealed class EmbeddedFixture : PluginFixture, IDisposable
{
    private readonly TempDir _data = new();

    // xUnit calls this after DisposeAsync.
    public void Dispose() => _data.Dispose();

    internal static string In(TempDir data) => $"akka.etcd.data-directory = \"{data.Path.Replace('\\', '/')}/etcd\"\n";

    protected override Task<string> StartStoreAsync() => Task.FromResult(In(_data));
}
