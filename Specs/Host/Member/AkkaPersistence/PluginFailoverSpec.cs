using ActorEtcd.Client;
using ActorEtcd.TestKit;
using Akka.Hosting;
using Akka.Persistence.Query;
using Xunit;
using static ActorEtcd.Specs.Host.Member.AkkaPersistence.PluginClient;

namespace ActorEtcd.Specs.Host.Member.AkkaPersistence;

/// <summary>Writers and a live query on the followers of three embedded nodes.</summary>
public sealed class PluginFailoverSpec
{
    private const int Writers = 10;
    private const int Events = 20;

    [Fact]
    public async Task Writes_in_flight_when_the_leader_is_killed_are_stored_and_delivered_once()
    {
        await using var cluster = await EtcdCluster.StartAsync(
            members: 3, seed: 5, configure: static akka => akka.WithEtcdPersistence().AddHocon(PluginFixture.LongTimeouts, HoconAddMode.Prepend));
        var leader = await cluster.LeaderAsync();
        PluginClient[] clients = [.. cluster.Members.Where(member => member != leader).Select(static member => new PluginClient(member.System))];
        var next = clients[0].Open(clients[0].Queries.EventsByTag("t", Offset.NoOffset()));

        // Without the leader's messages, the followers cannot learn whether their writes were committed.
        await WriteAsync(from: 1);
        cluster.Mute(leader);
        var inFlight = WriteAsync(from: 1 + (Events / 2));
        await leader.KillAsync();
        await inFlight;

        var stored = await clients[1].AllAsync(clients[1].Queries.CurrentEventsByTag("t", Offset.NoOffset()));
        (string, long)[] ids = [.. stored.Select(static found => (found.PersistenceId, found.SequenceNr))];
        Assert.Distinct(ids);
        Assert.Equal(Writers * Events, ids.Length);
        foreach (var expected in stored)
        {
            Assert.Equal(expected.ToString(), (await next())?.ToString());
        }

        Task WriteAsync(int from) => Task.WhenAll(Enumerable.Range(0, Writers).Select(async writer =>
        {
            foreach (var number in Enumerable.Range(from, Events / 2))
            {
                await clients[writer % 2].WriteAsync(Atomic($"{writer}", number, Tag("e", "t")));
            }
        }));
    }
}
