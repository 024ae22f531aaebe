using ActorEtcd.Apply;
using ActorEtcd.Host.Server.Api.Services;
using ActorEtcd.Host.Server.Observability.Metrics;
using ActorEtcd.Log;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Actors.Client;
using ActorEtcd.Specs.Host.Server.Api.Grpc;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Api.Services;

/// <summary>A client stops reading a snapshot that is larger than its connection's buffers.</summary>
public sealed class SlowSnapshotSpec : LongTimeoutTestKit
{
    private readonly AppliedStore _applied = new();
    private readonly ManualTimer _timer = new();
    private int _segmentCapacity = int.MaxValue;

    [Theory]
    [InlineData(true, false, "")]
    [InlineData(false, true, "")]
    [InlineData(true, true, "etcdserver: mvcc: database space exceeded")]
    public Task Snapshot_fails_only_if_it_keeps_deleted_segments_on_a_full_disk(bool isFull, bool deletes, string error)
        => PauseAsync(isFull, deletes, async stream =>
        {
            _timer.Fire();
            Assert.Equal(error, (await stream.EndAsync()).Message);
        });

    [Fact]
    public Task Snapshot_on_a_full_disk_continues_if_its_deleted_segments_fit_in_memory()
    {
        _segmentCapacity = 1 << 20;
        return PauseAsync(isFull: true, deletes: true, async stream =>
        {
            _timer.Fire();
            Assert.Empty((await stream.EndAsync()).Message);
        });
    }

    [Fact]
    public Task Snapshot_that_fills_the_disk_ends_although_its_client_reads_nothing()
        => PauseAsync(isFull: true, deletes: true, _ =>
        {
            _timer.Fire();
            _timer.Fire();
            return _timer.Disposed.Task.WaitAsync(GrpcTestClient.WaitTimeout);
        });

    private async Task PauseAsync(bool isFull, bool deletes, Func<GrpcTestStream, Task> then)
    {
        var value = new byte[1 << 20];
        var view = _applied.Apply([.. Enumerable.Range(0, 32).Select(key => new PutRequest($"{key}", value))]).View;
        var node = new EdgeNode(TestActor, settings => settings with
        {
            Segments = _applied.Storage,
            Store = settings.Store with { SegmentCapacity = _segmentCapacity },
        }).Node;
        await using var server = await GrpcTestServer.StartAsync(
            new SnapshotService(node, new StorageMetrics(new MetricRegistry()), "3.7.0") { Time = _timer }.Register);
        using var client = new GrpcTestClient(server.EndPoint);
        using var stream = await client.OpenAsync("/etcdserverpb.Maintenance/Snapshot");
        await stream.SendRawAsync(GrpcTestClient.Frame([]));
        stream.CloseSend();
        (await ExpectMsgAsync<AwaitRead>()).Read.TryComplete(true);
        var capture = await ExpectMsgAsync<CaptureState>();
        capture.Reply.TryComplete(new(view, AppliedStore.EmptyState, RaftConfiguration.Empty));
        Assert.NotNull(await stream.ReceiveAsync());

        node.Settings.Apply.Space.IsReserveShort = isFull;
        if (deletes)
        {
            _applied.Storage.Discard(_applied.Store.Segments[0]);
        }

        await then(stream);
    }

    private sealed class ManualTimer : TimeProvider, ITimer
    {
        public Action Fire { get; private set; } = static () => Assert.Fail("no timer was started");

        public TaskCompletionSource Disposed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Fire = () => callback(state);
            return this;
        }

        public bool Change(TimeSpan dueTime, TimeSpan period) => true;

        public void Dispose() => Disposed.TrySetResult();

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}
