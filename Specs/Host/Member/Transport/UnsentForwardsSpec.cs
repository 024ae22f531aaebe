using ActorEtcd.Members;
using ActorEtcd.Raft;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Transport;

public sealed class UnsentForwardsSpec
{
    [Theory]
    [InlineData(10, false)]
    [InlineData(100_000, false)]
    [InlineData(10, true)]
    public async Task Forward_to_a_peer_that_is_being_dialed_comes_back_and_is_never_sent(int bytes, bool isChange)
    {
        var (follower, leader) = (PeerSystem.NewMember(1), PeerSystem.NewMember(2));
        using var port = new TcpProxy(new Uri(leader.PeerUrls[0]).Port);
        port.Freeze();
        await using var one = new PeerEnd(PeerSystem.SetupOf(follower, new PeerBook(MemberTable.Of(PeerSystem.ClusterId, [leader with { PeerUrls = [port.Url] }]))));
        await using var two = new PeerEnd(PeerSystem.SetupOf(leader, new PeerBook(MemberTable.Of(PeerSystem.ClusterId, [follower]))));
        using var inbox = Inbox.Create(one.System);
        one.System.EventStream.Subscribe(inbox.Receiver, typeof(ForwardNotSent));
        var payload = new byte[bytes];

        one.ActorOf(two).Tell(isChange
            ? new PeerMessage.ForwardConfigurationChange(one.Id, two.Id, 3, 4, 5, payload)
            : new PeerMessage.ForwardProposals(one.Id, two.Id, 3, 4, 5, [payload]));

        var refusal = ((ForwardNotSent)await inbox.ReceiveAsync(TimeSpan.FromSeconds(60))).Refusal;
        Assert.Equal((4, 5, bytes), (refusal.Origin, refusal.Sequence, Assert.Single(refusal.Payloads).Length));
        port.Heal();
        await Poll.UntilAsync("a message to arrive", TimeSpan.FromSeconds(60), () =>
        {
            one.ActorOf(two).Tell(new PeerMessage.CommitNotice(one.Id, two.Id, 1, 1));
            return Task.FromResult(two.Heard.TryPeek(out _));
        });
        Assert.IsType<PeerMessage.CommitNotice>(await two.Heard.ReadAsync());
    }
}
