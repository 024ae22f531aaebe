using ActorEtcd.Client;
using ActorEtcd.Host.Member.AkkaPersistence;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Pattern;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Microsoft.Extensions.DependencyInjection;
using Xunit;
using static ActorEtcd.Specs.Host.Member.AkkaPersistence.PluginApplicationSpec;
using static ActorEtcd.Specs.Host.Member.AkkaPersistence.PluginClient;

namespace ActorEtcd.Specs.Host.Member.AkkaPersistence;

/// <summary>The settings that Akka.Persistence defines for every plug-in.</summary>
public sealed class PluginSettingsSpec
{
    private const int HyperionId = -5;

    [Fact]
    public async Task Serializer_setting_applies_to_events_and_snapshots_without_a_binding()
    {
        await using var cluster = await StartAsync(akka => akka.WithEtcdPersistence().AddHocon(
            """
            akka.actor.serializers.compact = "Akka.Serialization.HyperionSerializer, Akka.Serialization.Hyperion"
            akka.persistence { journal.etcd.serializer = compact, snapshot-store.etcd.serializer = compact }
            """,
            HoconAddMode.Prepend).WithEtcdPersistence(new EtcdJournalOptions(), new EtcdSnapshotOptions()));
        var (client, etcd) = (new PluginClient(cluster.Members[0].System), cluster.Members[0].Etcd);
        await client.WriteAsync(Atomic("p", 1, new OrderPlaced("tea")));
        await client.SaveAsync("p", 1, new Strict("tea"));

        Assert.Equal(HyperionId, EventRecord.Decode(Assert.Single(await etcd.GetPrefixAsync("/akka/persistence/v1/events/"))).Events[0].Payload.SerializerId);
        Assert.Equal(HyperionId, SnapshotRecord.Decode(Assert.Single(await etcd.GetPrefixAsync("/akka/persistence/v1/snapshots/"))).Payload.SerializerId);
    }

    [Fact]
    [Trait("Category", "Extended")]
    public async Task Values_that_JSON_alters_are_stored_whole_by_a_member_and_read_by_a_client()
    {
        const string Date = "2024-01-01T10:00:00+02:00";
        await using var cluster = await EtcdCluster.StartAsync(new EtcdClusterOptions
        {
            Members = 3,
            Clients = 1,
            ConfigureAkka = static (akka, _) => akka.WithEtcdPersistence().AddHocon(PluginFixture.LongTimeouts, HoconAddMode.Prepend),
        });
        await new PluginClient(cluster.Members[0].System).WriteAsync(Atomic("p", 1, Date, ConfigurationFactory.ParseString("a = 1")));

        var (events, _) = await new PluginClient(cluster.Clients[0].System).ReplayAsync("p");
        Assert.Equal((Date, 1), (events[0].Payload as string, ((Config)events[1].Payload).GetInt("a")));
    }

    [Fact]
    public async Task Adapters_of_separate_calls_all_apply_once()
    {
        await using var cluster = await StartAsync(akka => akka
            .WithEtcdPersistence(options => options.AddEventAdapter<OrderPlaced, OrderTagger>())
            .WithEtcdPersistence(options => options.AddEventAdapter<OrderPlaced, ItemReader>())
            .WithEtcdPersistence(options => options.AddEventAdapter<OrderPlaced, ItemReader>()));
        var client = new PluginClient(cluster.Members[0].System);
        await client.WriteAsync(Atomic("p", 1, new OrderPlaced("tea")));

        Assert.Equal("tea", Assert.Single(await client.AllAsync(client.Queries.CurrentEventsByTag("orders", Offset.NoOffset()))).Event);
    }

    [Fact]
    public void Adapters_that_Akka_cannot_combine_are_refused()
    {
        var akka = new AkkaConfigurationBuilder(new ServiceCollection(), "shop").WithEtcdPersistence(options => options.AddEventAdapter<Priced, PricedAdapter>());
        var refusal = Assert.Throws<ConfigurationException>(() => akka.WithEtcdPersistence(options => options.AddEventAdapter<Priced, ItemReader>()));
        Assert.Contains(nameof(PricedAdapter), refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Circuit_breaker_stays_closed_when_second_writers_are_refused()
    {
        await using var cluster = await StartAsync(akka => akka.WithEtcdPersistence()
            .AddHocon("akka.persistence.journal.etcd.circuit-breaker { max-failures = 1, reset-timeout = 1h }", HoconAddMode.Prepend));
        var client = new PluginClient(cluster.Members[0].System);
        await client.WriteAsync(Atomic("p", 1, "a"));
        Assert.IsType<WriteMessageFailure>((await client.TryWriteAsync(Atomic("p", 1, "x")))[0]);
        await client.WriteAsync(Atomic("p", 2, "b"));
    }

    [Fact]
    public async Task Journal_without_a_reachable_store_is_unhealthy_and_opens_its_circuit_breaker()
    {
        var system = PluginFixture.Create($$"""
            akka.etcd.endpoints = "http://127.0.0.1:{{FreePorts.Next()}}"
            akka.persistence.journal.etcd.circuit-breaker { max-failures = 1, call-timeout = 50ms, reset-timeout = 1h }
            """);
        try
        {
            var client = new PluginClient(system);
            await client.UntilJournalIsAsync(PersistenceHealthStatus.Unhealthy);
            Assert.IsType<WriteMessageFailure>((await client.TryWriteAsync(Atomic("p", 1, "a")))[0]);
            Assert.IsType<OpenCircuitException>(Assert.IsType<WriteMessageFailure>((await client.TryWriteAsync(Atomic("q", 1, "a")))[0]).Cause);
        }
        finally
        {
            await system.Terminate();
        }
    }

    [Fact]
    public async Task Purge_without_plugins_uses_the_default_ones()
    {
        // With Akka's defaults present, the start also checks those.
        await using var cluster = await StartAsync(akka => akka.AddHocon(Akka.Persistence.Persistence.DefaultConfig(), HoconAddMode.Append).WithEtcdPersistence()
            .WithEtcdPersistence(new EtcdJournalOptions(isDefaultPlugin: true, "orders"), new EtcdSnapshotOptions(isDefaultPlugin: true, "orders")));
        var client = new PluginClient(cluster.Members[0].System, "orders");
        await Task.WhenAll(client.WriteAsync(Atomic("p", 1, "a")), client.SaveAsync("p", 1, "a"));

        await EtcdPersistence.PurgeAsync(cluster.Members[0].System, "p");

        Assert.Empty(await client.EventsAsync("p"));
        Assert.Null(await client.LoadAsync("p"));
    }

    [Theory]
    [InlineData("journal")]
    [InlineData("snapshot-store")]
    public async Task Purge_without_plugins_is_refused_if_a_default_one_is_foreign(string kind)
    {
        await using var cluster = await StartAsync(akka => akka.WithEtcdPersistence().AddHocon($"akka.persistence.{kind}.plugin = akka.persistence.{kind}.inmem", HoconAddMode.Prepend));
        var refusal = await Assert.ThrowsAsync<ArgumentException>(() => EtcdPersistence.PurgeAsync(cluster.Members[0].System, "p"));
        Assert.Contains($"{kind}.plugin", refusal.Message, StringComparison.Ordinal);
    }

    internal static Task<EtcdCluster> StartAsync(Action<AkkaConfigurationBuilder> configure)
        => EtcdCluster.StartAsync(1, 1, akka => configure(akka.AddHocon(PluginFixture.LongTimeouts, HoconAddMode.Prepend)));

    public sealed class ItemReader : IReadEventAdapter
    {
        public IEventSequence FromJournal(object evt, string manifest) => EventSequence.Single(((OrderPlaced)evt).Item);
    }
}
