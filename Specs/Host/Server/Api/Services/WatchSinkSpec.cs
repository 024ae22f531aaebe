using System.Collections.Concurrent;
using ActorEtcd.Host.Server.Api.Services;
using ActorEtcd.Host.Server.Net.Budgets;
using ActorEtcd.Host.Server.Observability.Metrics;
using ActorEtcd.Specs.Support;
using ActorEtcd.Watch;
using Akka.Actor;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Api.Services;

/// <summary>The queue between a watch stream's actor and its connection, and its backpressure signals.</summary>
public sealed class WatchSinkSpec : LongTimeoutTestKit
{
    private const int Mebibyte = 1024 * 1024;
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);
    private static readonly WatchUpdate Small = UpdateOf(100);
    private static readonly WatchUpdate Large = UpdateOf(5 * Mebibyte);

    private readonly WatchSink _sink = new();

    public WatchSinkSpec() => _sink.Stream = TestActor;

    [Fact]
    public void Updates_are_read_in_their_order_and_the_end_comes_last()
    {
        WatchUpdate[] written = [.. Enumerable.Range(0, 10).Select(id => Small with { WatchId = id })];
        Assert.All(written, update => Assert.True(_sink.Write(update)));
        _sink.Complete();

        var read = new List<WatchUpdate>();
        while (_sink.TryRead(out WatchUpdate? update))
        {
            read.Add(update);
        }

        Assert.Equal(written, read);
        Assert.False(_sink.WaitAsync().AsTask().WaitAsync(WaitTimeout).GetAwaiter().GetResult());
        ExpectNoMsg(TimeSpan.FromMilliseconds(30));
    }

    [Fact]
    public void Events_in_the_queue_are_counted_until_they_are_read_or_thrown_away()
    {
        var pending = new Gauge();
        var sink = new WatchSink(pending);
        foreach (int _ in Enumerable.Range(0, 3))
        {
            sink.Write(Small);
        }

        Assert.Equal(3, pending.Value);
        Assert.True(sink.TryRead(out _));
        Assert.Equal(2, pending.Value);
        sink.Complete();
        sink.Write(Small);
        Assert.Equal(2, pending.Value);
        sink.Discard();
        Assert.Equal(0, pending.Value);
    }

    [Fact]
    public void Full_sink_accepts_more_but_signals_backpressure_and_notifies_once_when_drained()
    {
        Assert.True(_sink.Write(UpdateOf(3 * Mebibyte)));
        Assert.False(_sink.Write(UpdateOf(2 * Mebibyte)));
        Assert.False(_sink.Write(Small));

        Assert.True(_sink.TryRead(out _));
        Assert.True(_sink.TryRead(out _));
        ExpectNoMsg(TimeSpan.FromMilliseconds(30));
        Assert.True(_sink.TryRead(out _));
        ExpectMsg<SinkDrained>();
        Assert.False(_sink.TryRead(out _));
        ExpectNoMsg(TimeSpan.FromMilliseconds(30));
        Assert.True(_sink.Write(Small));
    }

    [Fact]
    public void Sinks_that_nobody_reads_leave_room_for_the_largest_request_on_their_connection()
    {
        var limits = new ClientLimits(Connections: 9, Streams: 90, Watchers: 90, BufferedBytes: 24 * Mebibyte);
        var budgets = new ClientBudgets(limits, new MetricRegistry(), NullLogger.Instance, TimeProvider.System);
        ClientAccount proxy = budgets.TryOpen(null)!;
        WatchUpdate update = UpdateOf(200_000);
        foreach (WatchSink sink in Enumerable.Range(0, 30).Select(_ => new WatchSink(account: proxy)))
        {
            Assert.Contains(false, Enumerable.Range(0, 50).Select(_ => sink.Write(update)));
        }

        Assert.True(new BufferCharge(proxy).TryAdmitRequest(Mebibyte));
        proxy.Close();
    }

    [Fact]
    public void Events_are_charged_until_they_are_sent_even_beyond_the_share()
    {
        var limits = new ClientLimits(Connections: 9, Streams: 90, Watchers: 90, BufferedBytes: 24 * Mebibyte);
        var budgets = new ClientBudgets(limits, new MetricRegistry(), NullLogger.Instance, TimeProvider.System);
        ClientAccount client = budgets.TryOpen(null)!;
        var sink = new WatchSink(account: client);
        var events = EventList.Of([.. Enumerable.Repeat(Small.Events.Single(), 70_000)]);

        Assert.True(sink.HasRoom(Mebibyte));
        Assert.False(sink.Write(new(0, 1) { Events = events }));
        Assert.True(sink.TryRead(out _));
        Assert.InRange(client[ClientResource.BufferedBytes], events.HeapBytes - 8192, events.HeapBytes + 8192);
        Assert.False(sink.HasRoom(Mebibyte));
        Assert.False(sink.TryRead(out _));
        Assert.Equal(0, client[ClientResource.BufferedBytes]);
        client.Close();
    }

    // The reader may drain the sink after the writer counts but before it marks the sink full. In every interleaving, a paused writer
    // must be resumed.
    [Fact]
    public async Task Writer_that_paused_is_always_resumed_however_fast_the_reader_is()
    {
        int updates = SpecEnvironment.Length(brief: 3_000, full: 20_000);
        using var drained = new BlockingCollection<object>();
        _sink.Stream = Sys.ActorOf(Props.Create(() => new Forwarder(drained)));
        Task<int> reading = ReadAllAsync();
        await Task.Factory.StartNew(
            () =>
            {
                for (int written = 0; written < updates; written++)
                {
                    if (!_sink.Write(Large) && !drained.TryTake(out _, WaitTimeout))
                    {
                        throw new TimeoutException($"waited {WaitTimeout} for capacity after {written} of {updates} updates");
                    }
                }

                _sink.Complete();
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);

        Assert.Equal(updates, await reading.WaitAsync(WaitTimeout));
        Assert.Empty(drained);
    }

    private async Task<int> ReadAllAsync()
    {
        await Task.Yield();
        int read = 0;
        while (await _sink.WaitAsync())
        {
            while (_sink.TryRead(out _))
            {
                read++;
            }
        }

        return read;
    }

    private static WatchUpdate UpdateOf(int bytes) => new(0, 1)
    {
        Events = EventList.Of(new WatchEvent(1, false, Bytes.FromUtf8("k"), new byte[bytes], default)),
    };

    private sealed class Forwarder(BlockingCollection<object> target) : UntypedActor
    {
        protected override void OnReceive(object message) => target.Add(message);
    }
}
