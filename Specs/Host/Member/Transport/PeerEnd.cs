using System.Collections.Concurrent;
using System.Threading.Channels;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Members;
using ActorEtcd.Raft;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Akka.Event;

namespace ActorEtcd.Specs.Host.Member.Transport;

/// <summary>A member's actor system that records received peer messages and logged warnings.</summary>
internal sealed class PeerEnd : IAsyncDisposable
{
    private const string Child = "raft";

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan ResendAfter = TimeSpan.FromMilliseconds(100);

    private readonly Channel<PeerMessage> _heard = Channel.CreateUnbounded<PeerMessage>();
    private readonly ConcurrentQueue<string> _warnings = new();
    private long _sent;

    public PeerEnd(PeerTransportSetup setup, string config = "")
    {
        Peer = PeerSystem.Start(setup, config);
        var ears = Peer.System.ActorOf(Props.Create(() => new WarningsActor(_warnings)));
        Peer.System.EventStream.Subscribe(ears, typeof(Warning));
        Root = Peer.System.ActorOf(Props.Create(() => new RootActor(_heard.Writer)), "etcd");
    }

    public PeerSystem Peer { get; }

    public MemberId Id => Peer.Id;

    public ActorSystem System => Peer.System;

    public IActorRef Root { get; }

    /// <summary>Received messages, in order.</summary>
    public ChannelReader<PeerMessage> Heard => _heard.Reader;

    public IEnumerable<string> Warnings => _warnings;

    public IActorRef ActorOf(PeerEnd other, string path = MemberAddresses.RootPath + "/" + Child)
        => ((ExtendedActorSystem)System).Provider.ResolveActorRef($"{MemberAddresses.In(System).Of(other.Id)}{path}");

    /// <summary>Resends until a message arrives: the transport drops messages while there is no connection.</summary>
    public async Task ReachAsync(PeerEnd other)
    {
        // Only the last message counts, so that none is still in flight afterwards. The wait for it grows for slow machines.
        var wait = ResendAfter;
        await Poll.UntilAsync($"{other.Id} to hear {Id}", WaitTimeout, async () =>
        {
            ActorOf(other).Tell(new PeerMessage.CommitNotice(Id, other.Id, 1, ++_sent));
            using var soon = new CancellationTokenSource(wait *= 1.2);
            while (await other.Heard.ReadAsync(soon.Token) is var heard)
            {
                if (heard.Equals(new PeerMessage.CommitNotice(Id, other.Id, 1, _sent)))
                {
                    return true;
                }
            }

            return false;
        });
    }

    /// <summary>Has a message from the other end start work that blocks the connection's reading thread, until the result is disposed.</summary>
    public async Task<IDisposable> HoldReadingThreadAsync(PeerEnd other)
    {
        var hold = new Hold();
        Root.Tell(hold);
        await Poll.UntilAsync("a reading thread to be held", WaitTimeout, () =>
        {
            other.ActorOf(this, $"{MemberAddresses.RootPath}/{nameof(Hold)}").Tell(new PeerMessage.CommitNotice(other.Id, Id, 1, 1));
            return Task.FromResult(hold.IsHolding);
        });
        return hold;
    }

    public Task WarnsAsync(string text) => Poll.UntilAsync(
        $"a warning of '{text}'", WaitTimeout, () => Task.FromResult(_warnings.Any(line => line.Contains(text, StringComparison.Ordinal))));

    public async ValueTask DisposeAsync() => await Peer.System.Terminate();

    private sealed class RootActor : UntypedActor
    {
        public RootActor(ChannelWriter<PeerMessage> heard) => Context.ActorOf(Props.Create(() => new HearingActor(heard)), Child);

        protected override void OnReceive(object message)
        {
            var hold = message as Hold ?? throw new InvalidOperationException($"the root actor was reached by {message}");
            Context.ActorOf(Props.Create(() => new HoldingActor(hold)).WithDispatcher("akka.remote.default-remote-dispatcher"), nameof(Hold));
        }
    }

    private sealed class Hold : IDisposable
    {
        private readonly TaskCompletionSource _released = new();
        private volatile bool _isHolding;

        public bool IsHolding => _isHolding;

        public void Block()
        {
            _isHolding = true;
            _released.Task.Wait();
        }

        public void Dispose() => _released.TrySetResult();
    }

    private sealed class HoldingActor(Hold hold) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (Thread.CurrentThread.Name == "peer-reader")
            {
                hold.Block();
            }
        }
    }

    private sealed class HearingActor(ChannelWriter<PeerMessage> heard) : UntypedActor
    {
        protected override void OnReceive(object message) => heard.TryWrite((PeerMessage)message);
    }

    private sealed class WarningsActor(ConcurrentQueue<string> warnings) : UntypedActor
    {
        protected override void OnReceive(object message) => warnings.Enqueue($"{((Warning)message).Message}");
    }
}
