using ActorEtcd.Apply;
using ActorEtcd.Host.Server.Api.Services;
using ActorEtcd.Host.Server.Observability.Metrics;
using ActorEtcd.Log;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Actors.Client;
using ActorEtcd.Specs.Actors.Store;
using ActorEtcd.Specs.Host.Server.Api.Grpc;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Api.Services;

/// <summary>The calls that read the whole store, and so are often the first to meet a corrupt record.</summary>
public sealed class CorruptedStoreCallsSpec : LongTimeoutTestKit
{
    [Theory]
    [InlineData("Snapshot")]
    [InlineData("Hash")]
    [InlineData("HashKV")]
    public async Task Call_that_reads_a_corrupt_record_fails_and_starts_the_repair(string method)
    {
        var node = new EdgeNode(TestActor).Node;
        node.Views.Current = CorruptedView();
        await using var server = await GrpcTestServer.StartAsync(table =>
        {
            var registry = new MetricRegistry();
            var storage = new StorageMetrics(registry);
            new MaintenanceService(node, new(node), new(registry), storage, "3.7.0").Register(table);
            new SnapshotService(node, storage, "3.7.0").Register(table);
        });
        using var client = new GrpcTestClient(server.EndPoint);

        var call = client.CallAsync($"/etcdserverpb.Maintenance/{method}", GrpcTestClient.Frame([]));
        if (method == "Snapshot")
        {
            (await ExpectMsgAsync<AwaitRead>()).Read.TryComplete(true);
            (await ExpectMsgAsync<CaptureState>()).Deconstruct(out var reply);
            reply.TryComplete(new(node.View, AppliedStore.EmptyState, RaftConfiguration.Empty));
        }

        Assert.Equal("etcdserver: corrupt cluster", (await call).Message);
        Assert.Equal(1, (await ExpectMsgAsync<VerifySegment>(RemainingOrDefault)).Id);
    }

    private static StoreView CorruptedView()
    {
        var storage = new RottingStorage();
        var store = new MvccStore(storage, new AllLeases(), new StoreSettings { SegmentCapacity = 1000 });
        for (var key = 0; key < 40; key++)
        {
            store.Put(AppliedStore.Put($"key/{key:d3}", "value"));
        }

        store.Publish(1, 1);
        storage.RotLastRecords();
        return store.View;
    }
}
