using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Server.Api.Forwarding;
using ActorEtcd.Host.Tools.GrpcProxy;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Host.Tools.GrpcProxy;

public sealed class ProxyWatchHubActorSpec : LongTimeoutTestKit
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Watch_whose_range_actor_or_hub_fails_before_it_has_joined_fails(bool isInHub)
    {
        Func<Props> range = () => isInHub ? throw new InsufficientMemoryException() : Props.Create<Failing>();
        var hub = Sys.ActorOf(ProxyWatchHubActor.Props(range));
        var outbox = new WatchOutbox(static _ => { });
        var keys = new KeyInterval(ByteString.CopyFromUtf8("k"), ByteString.Empty);
        var context = CallContext.Own(timeout: null, CancellationToken.None);

        hub.Tell(new JoinWatch(new ProxyWatcher(0, keys, new(), context, outbox) { Next = 1 }));

        await Assert.ThrowsAsync<GrpcStatusException>(
            () => outbox.WaitAsync(CancellationToken.None).AsTask().WaitAsync(RemainingOrDefault));
    }

    [Fact]
    public void Watch_that_requires_a_leader_shares_nothing_with_a_plain_one()
    {
        var hub = Sys.ActorOf(ProxyWatchHubActor.Props(() => Props.Create(() => new Reporting(TestActor))));
        var keys = new KeyInterval(ByteString.CopyFromUtf8("k"), ByteString.Empty);

        Assert.Equal(RangeActorOf(requiresLeader: false), RangeActorOf(requiresLeader: false));
        Assert.NotEqual(RangeActorOf(requiresLeader: false), RangeActorOf(requiresLeader: true));

        IActorRef RangeActorOf(bool requiresLeader)
        {
            var context = CallContext.Own(timeout: null, CancellationToken.None, requiresLeader);
            hub.Tell(new JoinWatch(new ProxyWatcher(0, keys, new(), context, new(static _ => { })) { Next = 1 }));
            return ExpectMsg<IActorRef>();
        }
    }

    private sealed class Reporting(IActorRef to) : UntypedActor
    {
        protected override void OnReceive(object message) => to.Tell(Self);
    }

    private sealed class Failing : UntypedActor
    {
        protected override void OnReceive(object message) => throw new InsufficientMemoryException();
    }
}
