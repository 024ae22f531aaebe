using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Members;
using ActorEtcd.Raft;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Transport;

/// <summary>A follower's connection to its leader, over real sockets. Only the spec advances their clocks.</summary>
public sealed class PeerSessionSpec
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    private readonly FakeTimeProvider _clock = new();

    [Fact]
    public Task Forward_after_a_pause_comes_back_until_a_new_connection_is_open()
        => RunAsync(async (follower, leader, port, reports) =>
        {
            var forward = new PeerMessage.ForwardProposals(follower.Id, leader.Id, 3, 4, 5, [new byte[1]]);
            port.Break(resetsClient: false, resetsServer: false);
            port.Freeze();

            _clock.Advance(TimeSpan.FromSeconds(3));
            follower.ActorOf(leader).Tell(forward);
            Assert.IsType<ForwardNotSent>(await reports.ReceiveAsync(WaitTimeout));
            await Poll.UntilAsync("another dial", WaitTimeout, () => Task.FromResult(port.Accepted > 1));
            follower.ActorOf(leader).Tell(forward);
            Assert.IsType<ForwardNotSent>(await reports.ReceiveAsync(WaitTimeout));

            port.Heal();
            await follower.ReachAsync(leader);
            follower.ActorOf(leader).Tell(forward);
            Assert.IsType<PeerMessage.ForwardProposals>(await leader.Heard.ReadAsync().AsTask().WaitAsync(WaitTimeout));
        });

    [Fact]
    public Task Dead_peer_whose_first_dial_hangs_is_reported_down_within_50_ms()
        => RunAsync(async (_, leader, port, reports) =>
        {
            port.Mode = TcpProxyMode.Hang;
            port.Break(resetsClient: true, resetsServer: true);
            await Poll.UntilAsync("the first dial", WaitTimeout, () => Task.FromResult(port.Accepted > 1));
            port.Mode = TcpProxyMode.Refuse;

            _clock.Advance(TimeSpan.FromMilliseconds(50));

            Assert.Equal(new PeerDown(leader.Id), await reports.ReceiveAsync(WaitTimeout));
        });

    private static PeerEnd Start(ActorEtcd.Members.Member self, ActorEtcd.Members.Member peer, TimeProvider clock)
    {
        var book = new PeerBook(MemberTable.Of(PeerSystem.ClusterId, [peer]));
        var setup = new PeerTransportSetup
        {
            Self = self.Id,
            ClusterId = PeerSystem.ClusterId,
            Peers = book,
            Listen = PeerSystem.SetupOf(self, book).Listen,
            Clock = clock,
        };
        return new PeerEnd(setup, "akka.remote.etcd.handshake-timeout = 10m");
    }

    private async Task RunAsync(Func<PeerEnd, PeerEnd, TcpProxy, Inbox, Task> spec)
    {
        var (one, two) = (PeerSystem.NewMember(1), PeerSystem.NewMember(2));
        using var port = new TcpProxy(new Uri(two.PeerUrls[0]).Port);
        await using var leader = Start(two, one, new FakeTimeProvider());
        await using var follower = Start(one, two with { PeerUrls = [port.Url] }, _clock);
        await follower.ReachAsync(leader);
        using var reports = Inbox.Create(follower.System);
        follower.System.EventStream.Subscribe(reports.Receiver, typeof(ForwardNotSent));
        follower.System.EventStream.Subscribe(reports.Receiver, typeof(PeerDown));
        await spec(follower, leader, port, reports);
    }
}
