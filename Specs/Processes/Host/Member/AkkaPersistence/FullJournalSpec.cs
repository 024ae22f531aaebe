using ActorEtcd.Client;
using ActorEtcd.Host.Api.Backends;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Member.AkkaPersistence;
using ActorEtcd.Specs.Host.Member.AkkaPersistence;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Akka.Hosting;
using Akka.Persistence;
using Xunit;
using static ActorEtcd.Specs.Host.Member.AkkaPersistence.PluginClient;
using Rpc = ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Specs.Processes.Host.Member.AkkaPersistence;

/// <summary>An application whose events have filled the store can still start and delete them.</summary>
public sealed class FullJournalSpec
{
    private const int Quota = 4 << 20;

    [Fact]
    public async Task Full_journal_of_an_embedded_node_leaves_space_to_start_and_delete()
    {
        using var data = new TempDir();
        await FillAndDeleteAsync($"{EmbeddedFixture.In(data)}akka.etcd.quota-bytes = {Quota}", compact: static _ => Task.CompletedTask);
    }

    [Theory]
    [Trait("Category", "Long")]
    [InlineData(ServerKind.ActorEtcd, Quota, 0)]
    [InlineData(ServerKind.Etcd, 8 * Quota, 8 * Quota)]
    public async Task Full_journal_in_a_remote_cluster_leaves_space_to_start_and_delete(ServerKind kind, int quota, int configured)
    {
        // etcd updates its size when it commits a batch, which a small quota cannot wait for.
        await using var server = await SingleServer.StartAsync(
            kind, $"--quota-backend-bytes={quota}", "--backend-batch-limit=1", "--auto-compaction-retention=0");
        await FillAndDeleteAsync(
            $"""
            akka.etcd.endpoints = "{server.Process.Settings.ClientUrl}"
            akka.persistence.journal.etcd.cluster-quota-bytes = {configured}
            akka.persistence.snapshot-store.etcd.cluster-quota-bytes = {configured}
            """,
            async etcd =>
            {
                await server.Channel.UntilDoneAsync(EtcdMethods.Compact, new Rpc.CompactionRequest { Revision = await etcd.PutAsync("other", ""), Physical = true });
                await etcd.PutAsync("other", "");
            });
    }

    [Fact]
    public async Task Deletion_whose_tombstones_do_not_fit_keeps_leases_working_and_ends_after_compactions()
    {
        await using var server = await SingleServer.StartAsync(
            ServerKind.ActorEtcd, $"--quota-backend-bytes={Quota}", "--auto-compaction-retention=0");
        var system = PluginFixture.Create($"akka.etcd.endpoints = \"{server.Process.Settings.ClientUrl}\"");
        try
        {
            var (client, etcd, written) = (new PluginClient(system), Etcd.Get(system), 0L);
            var tagged = new Akka.Persistence.Journal.Tagged("event", Enumerable.Range(0, 20).Select(static tag => $"tag-{tag}"));
            while ((await client.TryWriteAsync(Atomic("p", written + 1, tagged)))[0] is WriteMessageSuccess)
            {
                written++;
            }

            var refusals = 0;
            while (await Record.ExceptionAsync(() => client.DeleteAsync("p", written)) is not null)
            {
                Assert.InRange(++refusals, 1, 20);
                await (await etcd.LockAsync("shard-1")).DisposeAsync();
                await client.WriteAsync(Atomic("/system/sharding/ordersCoordinator/singleton/coordinator", refusals, "allocated"));
                await server.Channel.UntilDoneAsync(EtcdMethods.Compact, new Rpc.CompactionRequest { Revision = await etcd.PutAsync("other", ""), Physical = true });
            }

            Assert.NotEqual(0, refusals);
            Assert.Empty((await client.ReplayAsync("p")).Events);
        }
        finally
        {
            await system.Terminate();
        }
    }

    [Fact]
    public async Task Deletions_at_any_size_of_the_live_data_make_progress_and_leave_most_of_the_reserve()
    {
        for (var live = Quota * 90L / 100; live <= Quota; live += Quota / 400)
        {
            var space = new SettableSpace();
            var guard = new SpaceGuard(space, FaultyStore.NewSettings() with { ReservePercent = 10 }, TimeProvider.System);
            for (var compactions = 0; compactions < 2; compactions++)
            {
                space.Used = live;
                while (space.Used <= Quota && await Record.ExceptionAsync(async () => (await guard.AdmitDeletionAsync([new byte[1000]], CancellationToken.None)).Dispose()) is null)
                {
                    space.Used += 1000;
                }

                Assert.InRange(space.Used, live + 1, live <= Quota * 0.98 ? live + ((Quota - live) / 3) : long.MaxValue);
            }
        }
    }

    [Fact]
    public async Task Deletion_whose_rewrite_does_not_fit_fails_before_the_quota()
    {
        await using var cluster = await PluginSettingsSpec.StartAsync(static akka => akka.WithEtcdPersistence().AddHocon("akka.etcd.quota-bytes = 1MiB", HoconAddMode.Prepend));
        var store = new FaultyStore(cluster.Members[0].System, PluginSettings.Read(cluster.Members[0].System, EtcdPersistence.JournalPluginId));
        await store.WriteAsync(Atomic("p", 1, "a", new byte[700_000]));
        var failure = await Assert.ThrowsAsync<EtcdException>(() => store.DeleteAsync("p", to: 1, highest: 2));
        Assert.Contains("quota-reserve-percent", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(EtcdError.PermissionDenied, true)]
    [InlineData(EtcdError.Timeout, false)]
    public async Task Write_without_a_known_size_is_admitted_only_if_the_cluster_refuses_to_report_it(EtcdError error, bool isAdmitted)
    {
        var guard = new SpaceGuard(new FailingSpace(error), FaultyStore.NewSettings() with { ReservePercent = 10, QuotaBytes = Quota }, TimeProvider.System);
        Assert.Equal(isAdmitted, await Record.ExceptionAsync(() => guard.AdmitAsync(1, helpsToFreeSpace: false, CancellationToken.None)) is null);
    }

    private static async Task FillAndDeleteAsync(string hocon, Func<Etcd, Task> compact)
    {
        var system = PluginFixture.Create(hocon);
        try
        {
            var (client, etcd, next) = (new PluginClient(system), Etcd.Get(system), 0L);
            object response;
            do
            {
                response = (await client.TryWriteAsync(Atomic("p", ++next, new byte[40_000])))[0];
            }
            while (response is WriteMessageSuccess);

            Assert.Contains("quota-reserve-percent", Assert.IsType<WriteMessageFailure>(response).Cause.Message, StringComparison.Ordinal);
            Assert.True(next * 40_000 > Quota * 0.8);
            await client.UntilJournalIsAsync(PersistenceHealthStatus.Unhealthy);

            await using var held = await etcd.LockAsync("shard-1");
            await client.WriteAsync(Atomic("/system/sharding/ordersCoordinator/singleton/coordinator", 1, new byte[40_000]));
            await client.SaveAsync("p", next - 1, new byte[40_000]);
            await client.AskSnapshotsAsync<SaveSnapshotFailure>(new SaveSnapshot(new SnapshotMetadata("q", 1, DateTime.UtcNow), new byte[Quota / 2]));
            await client.DeleteAsync("p", next - 1);
            await compact(etcd);

            await client.UntilJournalIsAsync(PersistenceHealthStatus.Healthy);
            await client.WriteAsync(Atomic("p", next, new byte[40_000]));
        }
        finally
        {
            await system.Terminate();
        }
    }

    private sealed class SettableSpace : IStoreSpace
    {
        public long Used { get; set; }

        public Task<(long Used, long Quota)> SizeAsync(CancellationToken cancellationToken) => Task.FromResult((Used, (long)Quota));

        public Task<bool> TryCompactAsync(CancellationToken cancellationToken) => Task.FromResult(false);
    }

    private sealed class FailingSpace(EtcdError error) : IStoreSpace
    {
        public Task<(long Used, long Quota)> SizeAsync(CancellationToken cancellationToken) => throw new EtcdException(error);

        public Task<bool> TryCompactAsync(CancellationToken cancellationToken) => Task.FromResult(false);
    }
}
