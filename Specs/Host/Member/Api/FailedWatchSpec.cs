using ActorEtcd.Client;
using ActorEtcd.Dispatch;
using ActorEtcd.Host.Member.Api;
using ActorEtcd.Host.Server.Api.V2;
using ActorEtcd.Persistence.Embedding;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Support;
using ActorEtcd.V2;
using ActorEtcd.Watch;
using Akka.Actor;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Api;

/// <summary>An embedded watch whose actor fails while its node goes on.</summary>
public sealed class FailedWatchSpec : LongTimeoutTestKit
{
    [Fact]
    public async Task Watch_resumes_behind_its_last_event_however_often_it_fails_between_events()
    {
        using var data = new TempDir();
        await using var application = Application.Start(data);
        await application.Etcd.PutAsync("before", "the watch");
        await using var changes = application.Etcd.WatchAsync("k").GetAsyncEnumerator();

        for (var failures = 0; failures < 6; failures++)
        {
            var revision = await application.Etcd.PutAsync("k", "v");
            Assert.Equal(revision, (await changes.NextAsync()).Revision);
            var stream = await StreamsOf(application).ResolveOne(Application.WaitTimeout);
            var ended = stream.WatchAsync();
            stream.Tell(Kill.Instance);
            await ended.WaitAsync(Application.WaitTimeout);
        }
    }

    [Fact]
    public async Task Watches_that_keep_failing_end_with_an_error_or_list_again()
    {
        using var data = new TempDir();
        await using var application = Application.Start(data);
        var etcd = application.Etcd;
        await etcd.PutAsync("k", "v");
        var reading = etcd.WatchAsync("k").NextAsync();
        var ended = new TaskCompletionSource<object>(TaskCreationOptions.RunContinuationsAsynchronously);
        etcd.Watch("k", application.System.ActorOf(Props.Create(() => new Subscriber(ended))));
        var listings = etcd.ListAndWatchAsync(EtcdRange.Key("k")).Take(2).ToListAsync().AsTask();

        await Poll.UntilAsync("the end of the watches", Application.WaitTimeout, () =>
        {
            StreamsOf(application).Tell(Kill.Instance);
            return Task.FromResult(reading.IsCompleted && ended.Task.IsCompleted && listings.IsCompleted);
        });

        Assert.Equal(EtcdError.WatchCanceled, (await Assert.ThrowsAsync<EtcdException>(() => reading)).Error);
        Assert.Equal(new EtcdWatchEnded(EtcdError.WatchCanceled, 0), await ended.Task);
        Assert.All(await listings, static update => Assert.True(update.IsListing));
    }

    [Fact]
    public async Task Hub_without_memory_fails_the_new_stream_and_the_other_watches_resume()
    {
        using var data = new TempDir();
        await using var application = Application.Start(data);
        await application.Etcd.PutAsync("before", "the watch");
        await using var changes = application.Etcd.WatchAsync("k").GetAsyncEnumerator();
        Assert.Equal(await application.Etcd.PutAsync("k", "1"), (await changes.NextAsync()).Revision);
        using var sink = new WatchQueue();
        var reply = new ReplyWithoutMemory();

        EmbeddedMember.Get(application.System).System.ActorSelection("/user/etcd/watch")
            .Tell(new OpenWatchStream(sink, reply));

        await Assert.ThrowsAsync<EtcdException>(() => reply.Completion.AsTask().WaitAsync(Application.WaitTimeout));
        Assert.Equal(await application.Etcd.PutAsync("k", "2"), (await changes.NextAsync()).Revision);
    }

    [Fact]
    public async Task V2_hub_without_memory_serves_the_next_watch()
    {
        using var data = new TempDir();
        await using var application = Application.Start(data);
        var (node, next) = (await application.Etcd.Node, new V2Watcher());

        node.V2Watch(new V2Watch("/1/a", false, false, Since: 0, new WatcherWithoutMemory()));
        node.V2Watch(new V2Watch("/1/a", false, false, Since: 0, next));

        Assert.Null((await next.StartedAsync.WaitAsync(Application.WaitTimeout)).Error);
        await application.Etcd.PutAsync("k", "v");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Subscriber_is_told_when_its_forwarder_fails_in_its_actor_or_in_its_watch(bool isInActor)
    {
        var failure = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        new Subscriptions((ExtendedActorSystem)Sys).Add(TestActor, "k", new EtcdWatchOptions(), EventsAsync());
        await ExpectMsgAsync<EtcdEvent>();

        if (isInActor)
        {
            LastSender.Tell(Kill.Instance);
        }
        else
        {
            failure.SetException(new InsufficientMemoryException());
        }

        Assert.Equal(new EtcdWatchEnded(EtcdError.WatchCanceled, 7), await ExpectMsgAsync<EtcdWatchEnded>());

        async IAsyncEnumerable<EtcdEvent> EventsAsync()
        {
            yield return new EtcdEvent(IsDelete: false, new EtcdEntry("k", "v", 7, 7, 1, LeaseId.None));
            await failure.Task;
        }
    }

    private static ActorSelection StreamsOf(Application application)
        => EmbeddedMember.Get(application.System).System.ActorSelection("/user/etcd/watch/*");

    private sealed class ReplyWithoutMemory : Pending<IActorRef>
    {
        public override bool TryComplete(IActorRef result) => throw new InsufficientMemoryException();
    }

    private sealed class WatcherWithoutMemory : IV2Watcher
    {
        public void Started(ulong storeIndex) => throw new InsufficientMemoryException();

        public bool TryPush(V2Event storeEvent) => true;

        public void Refused(V2Error error)
        {
        }

        public void Ended()
        {
        }
    }

    private sealed class Subscriber(TaskCompletionSource<object> first) : UntypedActor
    {
        protected override void OnReceive(object message) => first.TrySetResult(message);
    }
}
