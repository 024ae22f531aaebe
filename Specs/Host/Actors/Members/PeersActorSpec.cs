using ActorEtcd.Members;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Akka.Cluster;
using Akka.TestKit;
using Xunit;
using AkkaCluster = Akka.Cluster.Cluster;
using EtcdMember = ActorEtcd.Members.Member;

namespace ActorEtcd.Specs.Host.Actors.Members;

/// <summary>Peers actors of several systems in this process, with everything of a member but its data.</summary>
[Trait("Category", "Extended")]
public sealed class PeersActorSpec : LongTimeoutTestKit
{
    private const string Quick = """
        akka {
          actor.provider = cluster
          remote.etcd.applied-adapters = [trttl]
          cluster {
            downing-provider-class = "Akka.Cluster.NoDowning, Akka.Cluster"
            log-info = off
            seed-node-timeout = 1s
            retry-unsuccessful-join-after = 500ms
            periodic-tasks-initial-delay = 100ms
            gossip-interval = 100ms
            leader-actions-interval = 100ms
            unreachable-nodes-reaper-interval = 100ms
            allow-weakly-up-members = 1s
            failure-detector { heartbeat-interval = 100ms, acceptable-heartbeat-pause = 2s, expected-response-after = 500ms }
          }
        }
        """;

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    private readonly EtcdMember[] _all = [PeerSystem.NewMember(1), PeerSystem.NewMember(2), PeerSystem.NewMember(3)];
    private readonly List<Peer> _peers = [];

    private MemberId One => _all[0].Id;

    private MemberId Two => _all[1].Id;

    private MemberId Three => _all[2].Id;

    [Fact]
    public void Single_member_joins_nothing()
    {
        var peer = NewPeer(_all[0], members: 1);
        peer.Actor.Tell(new LeadershipChanged(One, 1));

        ExpectNoMsg(TimeSpan.FromMilliseconds(500));
        Assert.Empty(peer.Cluster.State.Members);
    }

    [Fact]
    public void Members_find_each_other_by_their_leader()
    {
        var peers = NewPeers();
        Lead(Two, peers);

        AwaitReachable(peers[0], (Two, true), (Three, true));
        AwaitReachable(peers[1], (One, true), (Three, true));
        AwaitReachable(peers[2], (One, true), (Two, true));
    }

    [Fact]
    public void Version_of_a_joined_node_reaches_the_members_actor()
    {
        Peer[] peers = [NewPeer(_all[0], members: 2), NewPeer(_all[1], members: 2, """akka.cluster.app-version = "3.6.1" """)];
        Lead(One, peers);
        peers[0].MembersActor.FishForMessage<PeerVersion>(peer => peer == new PeerVersion(Two, "3.6.1"), WaitTimeout);
    }

    [Fact]
    public void Only_a_leader_forms_a_cluster()
    {
        var peers = NewPeers();
        peers[0].Actor.Tell(new LeadershipChanged(Two, 1));
        peers[2].Actor.Tell(new LeadershipChanged(Two, 1));

        ExpectNoMsg(TimeSpan.FromSeconds(2));
        Assert.All(peers, peer => Assert.Empty(peer.Cluster.State.Members));

        Lead(Three, peers);
        AwaitReachable(peers[0], (Two, true), (Three, true));
    }

    [Fact]
    public async Task Leader_that_is_cut_off_is_reported_to_raft_and_comes_back()
    {
        var peers = NewPeers();
        Lead(Two, peers);
        AwaitReachable(peers[0], (Two, true), (Three, true));

        await CutAsync(peers[1]);

        Assert.Equal(new LeaderSuspected(Two), peers[0].Raft.ExpectMsg<LeaderSuspected>(WaitTimeout));
        Assert.Equal(new LeaderSuspected(Two), peers[2].Raft.ExpectMsg<LeaderSuspected>(WaitTimeout));
        AwaitReachable(peers[0], (Two, false), (Three, true));

        await HealAsync(peers[1]);

        AwaitReachable(peers[0], (Two, true), (Three, true));
        AwaitReachable(peers[1], (One, true), (Three, true));
    }

    [Fact]
    public async Task Member_that_is_added_later_joins_and_one_that_was_removed_is_forgotten()
    {
        Peer[] peers = [NewPeer(_all[0], members: 2), NewPeer(_all[1], members: 2), NewPeer(_all[2], members: 3)];
        Lead(One, peers);
        var members = MemberTable.Of(PeerSystem.ClusterId, _all);
        Change(peers, members);
        AwaitReachable(peers[0], (Two, true), (Three, true));

        Change(peers, members with { Members = members.Members.Remove(Two), Removed = [Two] });
        await CutAsync(peers[1]);

        AwaitThat(
            () => peers[0].Cluster.State.Members.All(m => m.Address != peers[1].Cluster.SelfAddress),
            () => $"the removed member is forgotten: {string.Join(", ", peers[0].Cluster.State.Members)}");
        AwaitReachable(peers[0], (Three, true));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(2)]
    public async Task Unreachable_member_is_never_downed_even_by_one_that_lags_behind_its_addition(int knownMembers)
    {
        Peer[] peers = [NewPeer(_all[0], knownMembers), NewPeer(_all[2], members: 3), NewPeer(_all[1], members: 3)];
        Lead(One, peers);
        AwaitReachable(peers[0], (Two, true), (Three, true));

        await CutAsync(peers[1]);
        AwaitReachable(peers[0], (Two, true), (Three, false));

        ExpectNoMsg(TimeSpan.FromSeconds(2));
        Assert.Equal(
            MemberStatus.Up, peers[0].Cluster.State.Members.Single(m => m.Address == peers[1].Cluster.SelfAddress).Status);
    }

    private static void Lead(MemberId leader, Peer[] peers)
    {
        foreach (var peer in peers)
        {
            peer.Actor.Tell(new LeadershipChanged(leader, 2));
        }
    }

    private static void Change(Peer[] peers, MemberTable members)
    {
        foreach (var peer in peers)
        {
            peer.System.Setup.Peers.Follow(members);
            peer.Actor.Tell(new MembersChanged(members));
        }
    }

    private void AwaitThat(Func<bool> condition, Func<string> what)
        => AwaitAssert(() => Assert.True(condition(), what()), WaitTimeout, TimeSpan.FromMilliseconds(50));

    protected override void AfterAll()
    {
        Task.WaitAll([.. _peers.Select(static peer => peer.System.System.Terminate())], WaitTimeout);
        base.AfterAll();
    }

    private Task CutAsync(Peer peer) => Task.WhenAll(_peers.Where(other => other != peer).SelectMany(other => new[] { peer.System.CutAsync(other.System), other.System.CutAsync(peer.System) }));

    private Task HealAsync(Peer peer) => Task.WhenAll(_peers.Where(other => other != peer).SelectMany(other => new[] { peer.System.HealAsync(other.System), other.System.HealAsync(peer.System) }));

    private Peer[] NewPeers() => [.. _all.Select(member => NewPeer(member, members: 3))];

    private Peer NewPeer(EtcdMember member, int members, string config = "")
    {
        var book = new PeerBook(MemberTable.Of(PeerSystem.ClusterId, _all.Take(members)));
        var system = PeerSystem.Start(PeerSystem.SetupOf(member, book), config + "\n" + Quick);
        var raft = CreateTestProbe();
        var membersActor = CreateTestProbe();
        var actor = system.System.ActorOf(PeersActor.Props(book, raft.Ref, membersActor.Ref, TimeSpan.FromMilliseconds(500)));
        var peer = new Peer(system, actor, raft, membersActor);
        _peers.Add(peer);
        return peer;
    }

    private void AwaitReachable(Peer peer, params (MemberId Member, bool IsReachable)[] expected) => AwaitThat(
        () => peer.Others.SequenceEqual(expected),
        () => $"{peer.Id} expects {string.Join(", ", expected)}, has {string.Join(", ", peer.Others)}");

    private sealed record Peer(PeerSystem System, IActorRef Actor, TestProbe Raft, TestProbe MembersActor)
    {
        public MemberId Id => System.Id;

        public AkkaCluster Cluster { get; } = AkkaCluster.Get(System.System);

        public IEnumerable<(MemberId Member, bool IsReachable)> Others => Cluster.State.Members
            .Where(node => node.Address != Cluster.SelfAddress && node.Status != MemberStatus.Joining)
            .Select(node => (MemberAddresses.MemberAt(node.Address)!.Value, !Cluster.State.Unreachable.Contains(node)))
            .Order();
    }
}
