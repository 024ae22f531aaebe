using ActorEtcd.Client;
using ActorEtcd.Raft.Arbiter;
using ActorEtcd.Raft.Health;
using ActorEtcd.Raft.Serving;
using ActorEtcd.Specs.Actors.Raft;
using Akka.Actor;
using Xunit;

namespace ActorEtcd.Specs.Actors.Client;

/// <summary>What a node tells clients and health checks while it has no leader.</summary>
public sealed class NodeOutageSpec
{
    private const string Problem = "no leader";

    private static readonly MemberId Peer = new(2);

    private readonly EdgeNode _edge = new(ActorRefs.Nobody);

    private EtcdNode Node => _edge.Node;

    [Fact]
    public void Problem_of_a_member_that_waits_for_its_peer_says_so_until_it_has_a_leader()
    {
        var pair = Node.Pair.Current = new PairStatus(PairReason.AwaitsHolder, Peer, Failure: null);
        Assert.Equal($"{Problem}: {Node.Pair.Describe(pair)}", Node.Explain(Problem));
        Assert.Null(Node.Explain(null));

        _edge.Follow(Peer);

        Assert.Equal(Problem, Node.Explain(Problem));
    }

    [Fact]
    public void Problem_of_a_member_that_needs_no_peer_or_has_no_arbiter_names_no_wait()
        => Assert.All([PairReason.NoArbiter, PairReason.RecordOpen, PairReason.HeldHere], reason =>
        {
            Node.Pair.Current = new PairStatus(reason, Peer, Failure: null);
            Assert.Equal(Problem, Node.Explain(Problem));
        });

    [Fact]
    public void Client_of_a_member_with_an_outage_is_sent_elsewhere_only_while_others_may_serve()
    {
        var member = new CoreMember();
        Node.Serving.CatchingUp().Published();
        Assert.False(Node.SendsElsewhere(RequestClass.Read));

        Node.Serving.SetOutage(Outage.Isolated);
        Assert.True(Node.SendsElsewhere(RequestClass.Read));

        member.State.Health.Links.Dialed(CoreMember.Second, isPortClosed: true);
        member.State.Health.Links.Dialed(CoreMember.Third, isPortClosed: true);
        Node.Serving.Observe(member.State);
        Assert.False(Node.SendsElsewhere(RequestClass.Read));
    }
}
