using ActorEtcd.Client;
using ActorEtcd.Host.Member.AkkaPersistence;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Akka.Pattern;
using Akka.Persistence;
using Akka.TestKit;
using Xunit;
using static ActorEtcd.Specs.Host.Member.AkkaPersistence.PluginClient;
using PersistenceProvider = Akka.Persistence.Persistence;

namespace ActorEtcd.Specs.Host.Member.AkkaPersistence;

/// <summary>Circuit breakers that open at the first failure, and reset only when a spec advances the time.</summary>
public sealed class PluginBreakerSpec : IDisposable
{
    private const string Breakers = """
        akka.scheduler.implementation = "Akka.TestKit.TestScheduler, Akka.TestKit"
        akka.persistence.journal.etcd.circuit-breaker { max-failures = 1, reset-timeout = 1s }
        akka.persistence.snapshot-store.etcd.circuit-breaker { max-failures = 1, reset-timeout = 1s }
        """;

    private readonly TempDir _data = new();

    public void Dispose() => _data.Dispose();

    [Fact]
    public Task Refusals_for_lack_of_space_block_no_recovery_or_deletion() => RunAsync($"{EmbeddedFixture.In(_data)}akka.etcd.quota-bytes = 1MiB", static async (_, client) =>
    {
        await client.WriteAsync(Atomic("p", 1, "a", new byte[700_000]));
        await client.SaveAsync("p", 1, "a");

        Assert.Equal(EtcdError.NoSpace, Assert.IsType<EtcdException>(await FailedSaveAsync(client)).Error);
        Assert.Equal("a", (await client.LoadAsync("p"))?.Snapshot);
        await client.AskSnapshotsAsync<DeleteSnapshotsSuccess>(new DeleteSnapshots("p", SnapshotSelectionCriteria.Latest));

        await client.Journal.Ask<DeleteMessagesFailure>(static reply => new DeleteMessagesTo("p", 1, reply), PluginFixture.WaitTimeout, CancellationToken.None);
        Assert.Equal(2, (await client.ReplayAsync("p")).Highest);
        await client.DeleteAsync("p", 2);
    });

    [Fact]
    public Task Save_that_times_out_opens_the_breaker() => RunAsync(
        $"akka.etcd.endpoints = \"http://127.0.0.1:{FreePorts.Next()}\"\nakka.persistence.snapshot-store.etcd.timeout = 50ms",
        static async (_, client) =>
        {
            Assert.IsType<TimeoutException>(await FailedSaveAsync(client));
            Assert.IsType<OpenCircuitException>(await FailedSaveAsync(client));
        });

    [Fact]
    public Task Half_open_breaker_admits_writes_beside_its_probe() => RunAsync(string.Empty, static async (system, _) =>
    {
        var breaker = new WriteBreaker(system.Scheduler, system.Settings.Config.GetConfig($"{EtcdPersistence.JournalPluginId}.circuit-breaker"));
        await Assert.ThrowsAsync<TimeoutException>(() => breaker.RunAsync(static _ => Task.FromException(new TimeoutException())));
        await Assert.ThrowsAsync<OpenCircuitException>(() => breaker.RunAsync(static _ => Task.CompletedTask));
        ((TestScheduler)system.Scheduler).Advance(TimeSpan.FromSeconds(1));

        var (stored, started) = (new TaskCompletionSource(), 0);
        var writes = Task.WhenAll(Enumerable.Range(0, 30).Select(_ => breaker.RunAsync(_ =>
        {
            started++;
            return stored.Task;
        })));
        Assert.Equal(30, started);
        stored.SetResult();
        await writes;
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Idle_plugin_whose_breaker_is_half_open_is_healthy(bool isJournal) => RunAsync(EmbeddedFixture.In(_data), async (system, client) =>
    {
        await Etcd.Get(system).Transaction().ThenPut("/akka/persistence/v1/heads/p", "corrupt").ThenPut("/akka/persistence/v1/snapshots/p/0000000000000001", "corrupt").CommitAsync();
        await Assert.ThrowsAnyAsync<Exception>(() => isJournal ? client.ReplayAsync("p") : client.LoadAsync("p"));
        Assert.False(await IsHealthyAsync());

        ((TestScheduler)system.Scheduler).Advance(TimeSpan.FromSeconds(1));
        await Poll.UntilAsync("a healthy plug-in", TimeSpan.FromSeconds(30), IsHealthyAsync);

        async Task<bool> IsHealthyAsync()
        {
            var plugins = PersistenceProvider.Instance.Apply(system);
            var check = isJournal ? plugins.CheckJournalHealthAsync(EtcdPersistence.JournalPluginId) : plugins.CheckSnapshotStoreHealthAsync(EtcdPersistence.SnapshotPluginId);
            return (await check).Status == PersistenceHealthStatus.Healthy;
        }
    });

    private static async Task<Exception> FailedSaveAsync(PluginClient client)
        => (await client.AskSnapshotsAsync<SaveSnapshotFailure>(new SaveSnapshot(new SnapshotMetadata("p", 2, DateTime.UtcNow), new byte[700_000]))).Cause;

    private static async Task RunAsync(string store, Func<ActorSystem, PluginClient, Task> test)
    {
        var system = PluginFixture.Create($"{store}\n{Breakers}");
        try
        {
            await test(system, new PluginClient(system));
        }
        finally
        {
            await system.Terminate();
        }
    }
}
