using System.Text.RegularExpressions;
using ActorEtcd.Client;
using ActorEtcd.Host.Member.AkkaPersistence;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Hosting;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Xunit;
using static ActorEtcd.Specs.Host.Member.AkkaPersistence.PluginClient;

namespace ActorEtcd.Specs.Host.Member.AkkaPersistence;

/// <summary>The plug-in in an application with a node of its own. The code of <c>docs/embedding/persistence.md</c> is repeated here.</summary>
public sealed partial class PluginApplicationSpec : IDisposable
{
    private readonly TempDir _data = new();

    [Fact]
    public async Task Application_of_the_page_persists_and_queries_tagged_events()
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        var data = _data.Path;
        builder.Services.AddAkka("shop", akka =>
        {
            akka.WithEtcd(etcd => etcd.DataDirectory = data)
                .WithEtcdPersistence(persistence => persistence.AddEventAdapter<OrderPlaced, OrderTagger>());

            akka.AddHocon(PluginFixture.LongTimeouts, HoconAddMode.Prepend);
        });
        using var host = builder.Build();
        await host.StartAsync();
        var system = host.Services.GetRequiredService<ActorSystem>();
        await Ledger.AskAsync(Ledger.Start(system, "ann"), new Ledger.Add("other", new OrderPlaced("tea")));

        var journal = system.ReadJournalFor<EtcdReadJournal>(EtcdReadJournal.Identifier);
        var orders = journal.EventsByTag("orders", Offset.NoOffset());

        Assert.Equal(new OrderPlaced("tea"), (await orders.RunWith(Sink.First<EventEnvelope>(), system.Materializer()).WaitAsync(PluginFixture.WaitTimeout)).Event);
        await host.StopAsync();
    }

    [Fact]
    public async Task Named_journals_keep_their_events_adapters_and_health_checks_apart()
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddHealthChecks();
        builder.Services.AddAkka("shop", akka =>
        {
            akka.WithEtcdPersistence(
                new EtcdJournalOptions(isDefaultPlugin: false, "orders"),
                new EtcdSnapshotOptions(isDefaultPlugin: false, "orders"),
                journal => journal.AddWriteEventAdapter<OrderTagger>("tagger", [typeof(OrderPlaced)]).WithHealthCheck(),
                snapshots => snapshots.WithHealthCheck());

            akka.WithEtcd(etcd => etcd.DataDirectory = _data.Path)
                .WithEtcdPersistence(new EtcdJournalOptions(isDefaultPlugin: false, "orders"), null, journal => journal.AddReadEventAdapter<PluginSettingsSpec.ItemReader>("item", [typeof(OrderPlaced)]))
                .WithJournalAndSnapshot(new EtcdJournalOptions { Prefix = "/shop \"1\"/" }, new EtcdSnapshotOptions())
                .AddHocon(PluginFixture.LongTimeouts, HoconAddMode.Prepend);
        });
        using var host = builder.Build();
        await host.StartAsync();
        var system = host.Services.GetRequiredService<ActorSystem>();
        var (usual, orders) = (new PluginClient(system), new PluginClient(system, "orders"));
        await Ledger.AskAsync(Ledger.Start(system, "ann"), new Ledger.Add(new OrderPlaced("jam")));
        await orders.WriteAsync(Atomic("ann", 1, new OrderPlaced("tea")));
        await orders.SaveAsync("ann", 1, "tea");

        Assert.Equal("tea", Assert.Single(await orders.AllAsync(orders.Queries.CurrentEventsByTag("orders", Offset.NoOffset()))).Event);
        Assert.Equal(new OrderPlaced("jam"), Assert.Single(await usual.AllAsync(usual.Queries.CurrentAllEvents(Offset.NoOffset()))).Event);
        Assert.Null(await usual.LoadAsync("ann"));
        Assert.Single(await Etcd.Get(system).GetPrefixAsync("/akka/persistence/orders/v1/events/"));
        Assert.Single(await Etcd.Get(system).GetPrefixAsync("/shop \"1\"/v1/events/"));
        await Poll.UntilAsync("two healthy checks", PluginFixture.WaitTimeout, async () =>
            await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(static check => check.Tags.Contains("persistence"))
                is { Status: HealthStatus.Healthy, Entries.Count: 2 });
        await host.StopAsync();
    }

    [Theory]
    [InlineData("", "call WithEtcd")]
    [InlineData("journal.etcd.prefix = \"\"", "prefix")]
    [InlineData("journal.etcd.txn-ops-max = 2", "txn-ops-max")]
    [InlineData("journal.etcd.timeout = 0s", "timeout")]
    [InlineData("journal.etcd.serializer = jsno", "journal.etcd.serializer")]
    [InlineData("snapshot-store.etcd.quota-reserve-percent = 100", "quota-reserve-percent")]
    [InlineData("snapshot-store.etcd.request-bytes-max = 1GiB", "request-bytes-max")]
    [InlineData("journal.etcd.replay-filter.mode = repair", "journal.etcd.replay-filter.mode")]
    [InlineData("journal.etcd.circuit-breaker.call-timeout = soon", "journal.etcd.circuit-breaker.call-timeout")]
    [InlineData("snapshot-store.etcd.circuit-breaker.call-timeout = 0s", "snapshot-store.etcd.circuit-breaker.call-timeout")]
    [InlineData("journal-plugin-fallback.plugin-dispatcher = missing", "journal-plugin-fallback.plugin-dispatcher")]
    public async Task Misconfiguration_fails_the_start_and_names_the_setting(string setting, string expected)
    {
        var hocon = setting.Length > 0 ? $"{EmbeddedFixture.In(_data)}akka.persistence.{setting}" : "akka.loglevel = OFF";
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddAkka("shop", akka => akka.AddHocon(hocon, HoconAddMode.Prepend).WithEtcdPersistence());
        using var host = builder.Build();
        Assert.Contains(expected, (await Assert.ThrowsAsync<ConfigurationException>(() => host.StartAsync())).Message, StringComparison.Ordinal);
        await host.Services.GetRequiredService<ActorSystem>().Terminate();
    }

    [Fact]
    public async Task Actors_with_Hyperion_recover_from_snapshots_and_events_while_the_node_replays_its_own_log()
    {
        // The node's log must not wait for the only recovery permit, whose holder waits for the node.
        const string Hocon = """
            akka.persistence.max-concurrent-recoveries = 1
            akka.actor.serializers.hyperion = "Akka.Serialization.HyperionSerializer, Akka.Serialization.Hyperion"
            akka.actor.serialization-bindings { "System.Object" = hyperion }
            """;
        await RunAsync(Hocon, async system =>
        {
            var ledger = Ledger.Start(system, "ann");
            await Ledger.AskAsync(ledger, new Ledger.Add(new OrderPlaced("tea"), 7L));
            ledger.Tell(Ledger.Save);
            await Poll.UntilAsync("the deletion", PluginFixture.WaitTimeout, async () => await new PluginClient(system).KeysAsync("events", "ann") is []);
            await Etcd.Get(system).RestartAsync();
            await Ledger.AskAsync(ledger, new Ledger.Add(new OrderPlaced("jam")));
        });
        await RunAsync(Hocon, async system =>
        {
            var states = await Task.WhenAll(new[] { "ann", "ben", "cid" }.Select(id => Ledger.AskAsync(Ledger.Start(system, id), Ledger.Get)));
            Assert.Equal(["OrderPlaced { Item = tea } 7 OrderPlaced { Item = jam }", "", ""], states);

            var record = EventRecord.Decode(Assert.Single(await Etcd.Get(system).GetPrefixAsync("/akka/persistence/v1/events/")));
            Assert.Equal(new Akka.Serialization.HyperionSerializer((ExtendedActorSystem)system).Identifier, record.Events[0].Payload.SerializerId);
        });
    }

    [Fact]
    public Task Full_store_fails_writes_and_still_lets_an_actor_recover_and_delete() => RunAsync("akka.etcd.quota-bytes = 1MiB", async system =>
    {
        var client = new PluginClient(system);
        await client.WriteAsync(Atomic("p", 1, new byte[600_000]));
        var failure = Assert.IsType<WriteMessageFailure>((await client.TryWriteAsync(Atomic("p", 2, new byte[600_000])))[0]);
        Assert.Equal(EtcdError.NoSpace, Assert.IsType<EtcdException>(failure.Cause).Error);

        Assert.Equal(1, (await client.ReplayAsync("p")).Highest);
        await client.DeleteAsync("p", 1);
        Assert.Empty(await client.KeysAsync("events", "p"));
    });

    [LongFact]
    public Task Store_of_the_documented_size_is_written_and_queried_after_a_restart() => RunAsync(string.Empty, async system =>
    {
        var client = new PluginClient(system);
        await Parallel.ForAsync(0, 100_000, new ParallelOptions { MaxDegreeOfParallelism = 200 }, async (id, _) =>
            await client.WriteAsync([.. Enumerable.Range(1, 10).Select(number => Atomic($"{id}", number, Tag(new byte[200], $"{id % 10}")))]));
        await Etcd.Get(system).RestartAsync();

        Assert.Equal(100_000, (await client.AllAsync(client.Queries.CurrentPersistenceIds())).Length);
        Assert.Equal(100_000, (await client.AllAsync(client.Queries.CurrentEventsByTag("7", Offset.NoOffset()))).Length);
        Assert.Equal(1_000_000, (await client.AllAsync(client.Queries.CurrentAllEvents(Offset.NoOffset()).Select(static found => found.SequenceNr))).Length);
        Assert.Equal(10, (await client.ReplayAsync("54321")).Events.Length);
    });

    /// <summary>Stored data must stay readable. Never change these values; a new format gets a new version.</summary>
    [Fact]
    public Task Stored_format_is_that_of_version_1() => RunAsync("akka.persistence.snapshot-store.etcd.request-bytes-max = 4KiB", async system =>
    {
        var (client, etcd) = (new PluginClient(system), Etcd.Get(system));
        await client.ReplayAsync("a/b");
        await client.WriteAsync(new AtomicWrite(new Persistent(Tag(new Strict("hi"), "t:1"), 1, "a/b", "m", writerGuid: "w")));
        await client.SaveAsync("a/b", 1, new Strict("hi"), new DateTime(259, DateTimeKind.Utc));
        await client.SaveAsync("a/b", 2, new Strict(new string('x', 4097)), new DateTime(260, DateTimeKind.Utc));

        var entries = await etcd.GetPrefixAsync("/akka/persistence/v1/");
        var tagged = Assert.Single(await client.AllAsync(client.Queries.CurrentEventsByTag("t:1", Offset.NoOffset())));
        var upload = UploadId().Match(entries[0].Key.ToString()).Value;
        Assert.Equal(
            [
                $"chunks/a%002fb/{upload}/0000000000000000 {Hex(new string('x', 4096))}",
                $"chunks/a%002fb/{upload}/0000000000001000 78",
                $"events/a%002fb/0000000000000001/0000000000000028 01 0000000000000000 0177 01 {Hex(BitConverter.GetBytes(tagged.Timestamp))} 016d 01 07{Hex("t%003a1")} 67120000 0153 026869",
                "fences/5c1",
                $"heads/a%002fb 0000000000000001 {Hex(entries[4].Value)[16..48]}",
                "ids/a%002fb",
                $"snapshots/a%002fb/7ffffffffffffffd 01 0401000000000000 01 28{Hex($"a%002fb/{upload}")} 01100000 67120000 0153 00",
                "snapshots/a%002fb/7ffffffffffffffe 01 0301000000000000 01 00 02000000 67120000 0153 026869",
                "tag-clock",
                $"tags/t%003a1/0000000000000000/a%002fb/0000000000000001/0000000000000028 {Hex("0000000000000000")}",
            ],
            entries.Select(static entry => $"{entry.Key.ToString()["/akka/persistence/v1/".Length..]}{Hex(entry.Value)}"),
            EqualityComparer<string>.Create(static (left, right) => left?.Replace(" ", "", StringComparison.Ordinal) == right?.Replace(" ", "", StringComparison.Ordinal)));
        Assert.Equal(Offset.Sequence(entries[^1].CreateRevision << 20), tagged.Offset);
        Assert.Equal(((1027L << 20) + 5, 1538L << 20), (TagOffsets.Of(bucket: 2, revision: 1025, position: 5), TagOffsets.Of(bucket: 2, revision: 9999, position: 0)));

        await etcd.PutAsync(entries[2].Key, new byte[] { 2 });
        Assert.Contains("upgrade", (await Assert.ThrowsAsync<InvalidDataException>(() => client.ReplayAsync("a/b"))).Message, StringComparison.Ordinal);
        await etcd.PutAsync(entries[2].Key, entries[2].Value.Memory[..^1]);
        Assert.Contains("corrupt", (await Assert.ThrowsAsync<InvalidDataException>(() => client.ReplayAsync("a/b"))).Message, StringComparison.Ordinal);
    });

    public void Dispose() => _data.Dispose();

    private static string Hex(Bytes bytes) => Convert.ToHexStringLower(bytes.Span);

    [GeneratedRegex("[0-9a-f]{32}")]
    private static partial Regex UploadId();

    private async Task RunAsync(string hocon, Func<ActorSystem, Task> application)
    {
        var system = PluginFixture.Create(EmbeddedFixture.In(_data) + hocon);
        try
        {
            await application(system);
        }
        finally
        {
            await system.Terminate();
        }
    }

    public sealed record OrderPlaced(string Item);

    public sealed class OrderTagger : IWriteEventAdapter
    {
        public string Manifest(object evt) => string.Empty;

        public object ToJournal(object evt) => new Tagged(evt, ["orders"]);
    }
}
