using System.Collections.Concurrent;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Raft;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Transport;

/// <summary>Feature levels over real peer connections, with injected feature tables.</summary>
public sealed class HandshakeLevelsSpec
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly MemberTable _members = MemberTable.Of(PeerSystem.ClusterId, [PeerSystem.NewMember(1), PeerSystem.NewMember(2)]);
    private readonly ConcurrentDictionary<ulong, int> _persisted = new();

    [Fact]
    public async Task Cluster_level_follows_a_peer_that_is_started_stopped_and_rolled_back()
    {
        await using var one = Start(1, supported: 4);
        Assert.Equal(1, ClusterLevel(one));
        await using (var two = Start(2, supported: 3))
        {
            await one.ReachAsync(two);
            Assert.Equal((3, 3), (ClusterLevel(one), ClusterLevel(two)));
        }

        await Poll.UntilAsync("the cluster level to fall", Timeout, () => Task.FromResult(ClusterLevel(one) == 1));
        await using var rolledBack = Start(2, supported: 2);
        await rolledBack.ReachAsync(one);
        Assert.Equal(2, ClusterLevel(one));
        Assert.Empty(_persisted);
    }

    [Fact]
    public async Task Connected_peer_records_a_raised_level_before_it_receives_another_message()
    {
        await using var one = Start(1, supported: 3);
        await using var two = Start(2, supported: 3);
        await one.ReachAsync(two);

        one.Peer.Setup.Peers.Levels.Raise(2);
        await one.ReachAsync(two);

        Assert.Equal(2, _persisted[2]);
    }

    [Fact]
    public async Task Joining_member_records_the_level_of_the_peer_that_it_dials()
    {
        await using var one = Start(1, supported: 2, inUse: 2);
        await using var two = Start(2, supported: 3);
        await two.ReachAsync(one);
        Assert.Equal(2, _persisted[2]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Binary_below_the_level_in_use_is_refused_and_both_sides_log_why(bool olderDials)
    {
        const string Reason = "the cluster uses feature level 2, but member 2 supports only level 1";
        await using var newer = Start(1, supported: 2, inUse: 2);
        await using var older = Start(2, supported: 1);
        var (from, to) = olderDials ? (older, newer) : (newer, older);

        from.ActorOf(to).Tell(new PeerMessage.CommitNotice(from.Id, to.Id, 1, 1));

        await older.WarnsAsync(Reason);
        await newer.WarnsAsync(Reason);
        Assert.False(to.Heard.TryRead(out _));
        Assert.Empty(_persisted);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Member_that_cannot_record_the_level_does_not_connect(bool failingDials)
    {
        await using var healthy = Start(1, supported: 2, inUse: 2);
        await using var failing = Start(2, supported: 2, diskFails: true);
        var (from, to) = failingDials ? (failing, healthy) : (healthy, failing);

        from.ActorOf(to).Tell(new PeerMessage.CommitNotice(from.Id, to.Id, 1, 1));

        await failing.WarnsAsync("member 2 cannot record feature level 2: disk failure");
        Assert.False(to.Heard.TryRead(out _));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Release_below_the_floor_is_refused_before_its_level_is_adopted(bool olderDials)
    {
        await using var newer = Start(1, supported: 7, floor: 6);
        await using var older = Start(2, supported: 5, inUse: 5);
        var (from, to) = olderDials ? (older, newer) : (newer, older);

        from.ActorOf(to).Tell(new PeerMessage.CommitNotice(from.Id, to.Id, 1, 1));

        var release = HandshakeLevels.OwnRelease;
        await newer.WarnsAsync($"member 2 runs release 0.5.0 or 0.6.0, which cannot form a cluster with release {release}");
        await (olderDials ? older : newer).WarnsAsync($"to 0.8.0 first, or stop all members and start them with {release}");
        Assert.False(to.Heard.TryRead(out _));
        Assert.Empty(_persisted);
    }

    [Fact]
    public async Task Members_whose_data_is_below_the_floor_connect_and_count_an_absent_peer_as_the_floor()
    {
        await using var one = Start(1, supported: 7, floor: 6);
        Assert.Equal(6, ClusterLevel(one));
        await using var two = Start(2, supported: 7, floor: 6);

        await one.ReachAsync(two);

        Assert.Equal(7, ClusterLevel(one));
        Assert.Empty(_persisted);
    }

    [Fact]
    public void Acceptance_names_the_release_after_the_words_that_the_previous_release_reads()
    {
        var response = HandshakeResponse.TakenBy(process: 9, new(7, 6));

        Assert.Equal($"7 6 9 {HandshakeLevels.OwnRelease}", response.Reason);
        Assert.Equal((new HandshakeLevels(7, 6), 9), (HandshakeLevels.Parse(response.Reason), response.Process));
    }

    private int ClusterLevel(PeerEnd end) => end.Peer.Setup.Peers.Levels.ClusterLevel(_members, end.Id);

    private PeerEnd Start(ulong id, int supported, int inUse = 1, bool diskFails = false, int floor = 1)
    {
        var levels = new FeatureLevels(
            FeatureTable.Current with { Supported = supported, Floor = floor },
            inUse,
            level => _persisted[id] = diskFails ? throw new IOException("disk failure") : level);
        return new PeerEnd(PeerSystem.SetupOf(_members.Members[new MemberId(id)], new PeerBook(_members) { Levels = levels }));
    }
}
