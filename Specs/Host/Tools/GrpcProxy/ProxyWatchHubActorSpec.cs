using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Forwarding;
using ActorEtcd.Host.Tools.GrpcProxy;
using ActorEtcd.Specs.Host.Server.Api.Grpc;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Google.Protobuf;
using Xunit;
using static ActorEtcd.Host.Protos.Etcdserverpb.WatchCreateRequest.Types;

namespace ActorEtcd.Specs.Host.Tools.GrpcProxy;

public sealed class ProxyWatchHubActorSpec : LongTimeoutTestKit
{
    [Fact]
    public async Task Failure_of_the_hub_fails_the_streams_of_its_watchers()
    {
        await using var member = await GrpcTestServer.StartAsync(static methods => methods.BidiStream(
            EtcdMethods.WatchService,
            "Watch",
            WatchRequest.Parser,
            static (_, call) => new(Task.Delay(Timeout.Infinite, call.CancellationToken))));
        await using var upstream = new Upstream(new() { Endpoints = [ClientEndpoint.Parse($"{member.EndPoint}")] });
        var (space, seen, metrics) = (new KeyNamespace(""), new RevisionsSeen(), new ProxyMetrics(new()));
        var hub = Sys.ActorOf(Props.Create(() => new ProxyWatchHubActor(upstream, space, seen, metrics)));
        var (watcher, bystander) = (WatcherOf(new()), WatcherOf(new()));
        hub.Tell(new JoinWatch(watcher));
        hub.Tell(new JoinWatch(bystander));

        // The hub throws at a watcher that has joined already.
        hub.Tell(new JoinWatch(watcher));

        await Assert.AllAsync([watcher, bystander], one => Assert.ThrowsAsync<GrpcStatusException>(
            () => one.Outbox.WaitAsync(CancellationToken.None).AsTask().WaitAsync(RemainingOrDefault)));
    }

    [Fact]
    public void Watches_are_shared_only_if_they_get_the_same_events()
    {
        var (noPut, noDelete) = (FilterType.Noput, FilterType.Nodelete);
        ProxyWatcher[] distinct =
        [
            WatcherOf(new()),
            WatcherOf(new(), requiresLeader: true),
            WatcherOf(new() { PrevKv = true }),
            WatcherOf(new() { Filters = { noPut } }),
            WatcherOf(new() { Filters = { noDelete } }),
        ];

        Assert.Distinct(distinct.Select(static watcher => watcher.Sharing));
        Assert.Equal(distinct[0].Sharing, WatcherOf(new() { Fragment = true, StartRevision = 5, WatchId = 3 }).Sharing);
        Assert.Equal(distinct[3].Sharing, WatcherOf(new() { Filters = { noPut, noPut } }).Sharing);
    }

    [Fact]
    public void Outbox_counts_a_response_until_it_is_written_and_shared_events_once()
    {
        List<ProxyWatcher> resumed = [];
        var outbox = new WatchOutbox(resumed.Add);
        var (watcher, large) = (WatcherOf(new()), new RelayedResponse(new(), new byte[5 << 20]));

        Assert.True(outbox.TryPost(watcher, large) && outbox.TryPost(watcher, large));
        Assert.True(outbox.TryRead(out _));
        Assert.False(outbox.TryPost(watcher, new(new(), new byte[1])));
        Assert.Empty(resumed);
        Assert.True(outbox.TryRead(out _));
        Assert.Equal([watcher], resumed);
    }

    [Theory]
    [InlineData(5, false, true)]
    [InlineData(6, false, false)]
    [InlineData(5, true, false)]
    public void Progress_follows_no_later_event_and_no_new_watch(long sent, bool isWatchCreated, bool isReported)
    {
        var watcher = WatcherOf(new());
        var round = new ProgressRound([watcher], atLeast: 0, watcher.Outbox);
        watcher.Outbox.TryPost(watcher, new(new() { Header = new() { Revision = sent } }, new byte[1]));
        watcher.Outbox.Post(new() { Created = isWatchCreated });
        Assert.True(watcher.Outbox.TryRead(out _) && watcher.Outbox.TryRead(out _));

        round.Tell(watcher, new() { Revision = 5 });

        Assert.Equal(isReported, watcher.Outbox.TryRead(out _));
    }

    private static ProxyWatcher WatcherOf(WatchCreateRequest request, bool requiresLeader = false)
    {
        var keys = new KeyInterval(ByteString.CopyFromUtf8("k"), ByteString.Empty);
        var context = CallContext.Own(timeout: null, CancellationToken.None, requiresLeader);
        return new(0, keys, request, context, new(static _ => { })) { Next = 1 };
    }
}
