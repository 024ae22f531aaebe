using ActorEtcd.Client;
using ActorEtcd.Host.Member.Hosting.Formation;
using ActorEtcd.Specs.Host.Member.AkkaPersistence;
using Akka.Actor;
using Akka.Persistence.Query;
using Xunit;

namespace ActorEtcd.Specs.Host.Formats;

/// <summary>The embedded node and the journal that <c>application.cs.in</c> has left with each release.</summary>
public sealed class RecordedApplicationSpec
{
    private const string Order = "order/ü 1";
    private const string Tag = "tag ü";

    public static TheoryData<string> Since(string first) => Recording.Since(first);

    [Theory]
    [MemberData(nameof(Since), "0.3.0")]
    public async Task Journal_is_whole_and_continues_after_its_last_offsets(string release)
    {
        using var recording = new Recording(release, "application");
        Offset? last = null;
        await RunAsync(recording, async system =>
        {
            var client = new PluginClient(system);
            var tagged = await client.AllAsync(client.Queries.CurrentEventsByTag(Tag, Offset.NoOffset()));
            var all = await client.AllAsync(client.Queries.CurrentAllEvents(Offset.NoOffset()));
            Assert.Equal(File.ReadAllLines(recording.At("application.answers")), tagged.Concat(all).Select(Line));
            Assert.Equal(["b", "d", "e"], tagged.Select(static one => one.Event));
            var ids = await client.AllAsync(client.Queries.CurrentPersistenceIds());
            Assert.Equal(["large", Order, "values"], ids.Order());
            await AssertStateAsync(recording, system, "b c e");

            last = tagged[^1].Offset;
            await client.WriteAsync(PluginClient.Atomic(Order, 5, PluginClient.Tag("later", Tag)));
        });

        await RunAsync(recording, async system =>
        {
            var client = new PluginClient(system);
            await AssertStateAsync(recording, system, "b c e later");
            var added = await client.AllAsync(client.Queries.CurrentEventsByTag(Tag, last!));
            Assert.Equal("later", Assert.Single(added).Event);
        });

        static string Line(EventEnvelope one) => FormattableString.Invariant(
            $"{((Sequence)one.Offset).Value} {one.PersistenceId} {one.SequenceNr} {one.Timestamp} {one.Event}");
    }

    [Theory]
    [MemberData(nameof(Since), "0.7.0")]
    public async Task Entry_of_a_crashed_instance_still_names_its_Akka_cluster(string release)
    {
        using var recording = new Recording(release, "application");
        await RunAsync(recording, async system =>
        {
            var range = EtcdRange.Prefix("/akka/leases/shop-akka-sbr/instances/");
            var read = new ActorEtcd.Messages.RangeRequest { Key = range.Start, RangeEnd = range.End };
            var stored = Assert.Single((await Etcd.Get(system).Transaction().Then(read).CommitAsync()).Entries);

            var entry = InstanceEntry.Parse(stored.Key.ToString(), stored.ToString());

            Assert.Equal(InstanceStage.Up, entry.Stage);
            Assert.Equal($"akka.tcp://shop@{recording.Address(6)}:4053", entry.Address);
            Assert.Subset(entry.ToText().Split('\n').ToHashSet(), stored.ToString().Split('\n').ToHashSet());
        });
    }

    private static async Task AssertStateAsync(Recording recording, ActorSystem system, string events)
    {
        var client = new PluginClient(system);
        Assert.Equal("value", (await Etcd.Get(system).GetAsync("plain"))?.ToString());
        Assert.Equal(events, await client.EventsAsync(Order));
        var small = await client.LoadAsync(Order);
        Assert.Equal((2L, "small"), (small!.Metadata.SequenceNr, (string)small.Snapshot));
        Assert.Equal(new string('x', 2_000_000), (await client.LoadAsync("large"))!.Snapshot);

        object[] values = [new LeaseId(7), new EtcdEntry("key", "value", 2, 3, 4, new LeaseId(7))];
        Assert.Equal(
            recording.IsSince("0.4.0") ? values : values[..1],
            (await client.ReplayAsync("values")).Events.Select(static one => one.Payload));
        Assert.Equal(0, (await client.ReplayAsync("purged")).Highest);
        Assert.Null(await client.LoadAsync("purged"));
    }

    private static async Task RunAsync(Recording recording, Func<ActorSystem, Task> use)
    {
        string directory = recording.At("application").Replace('\\', '/');
        var system = PluginFixture.CreateWithoutAdapters($"akka.etcd.data-directory = \"{directory}\"");
        try
        {
            await use(system);
        }
        finally
        {
            await system.Terminate();
        }
    }
}
