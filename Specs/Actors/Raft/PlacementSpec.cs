using ActorEtcd.Raft;
using ActorEtcd.Raft.Health;
using Xunit;
using static ActorEtcd.Specs.Actors.Raft.CoreMember;

namespace ActorEtcd.Specs.Actors.Raft;

/// <summary>Successors that look better than the leader, but whose election would fail or stop the clients.</summary>
public sealed class PlacementSpec
{
    private static readonly FollowerReport Healthy = new(CanLead: true, 0, TimeSpan.FromMilliseconds(1), Priority: 0);

    [Theory]
    [InlineData(99, true)]
    [InlineData(100, false)]
    public void Leader_whose_checkpoint_hangs_moves_only_to_a_fast_disk(int flushMilliseconds, bool moves)
    {
        var leader = Healthy with { StageTime = TimeSpan.FromMinutes(1) };
        var follower = Healthy with { FlushTime = TimeSpan.FromMilliseconds(flushMilliseconds) };

        Assert.Equal(moves, Placement.Compare(leader, follower, TimeSpan.FromMilliseconds(100)) is not null);
    }

    [Theory]
    [InlineData(400, true)]
    [InlineData(600, false)]
    public void Preferred_member_takes_over_only_if_its_round_trip_allows_a_quick_election(int milliseconds, bool moves)
    {
        var leader = new CoreMember(voters: 2).LeadOpenly();
        var preferred = Healthy with { Priority = 1 };

        Assert.Equal(moves, MovesWithin(30, leader, () => Report(leader, Second, preferred, milliseconds)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Stalled_leader_counts_on_a_voter_out_of_its_reach_but_not_on_one_that_shares_its_stall(bool isHeard)
    {
        var leader = new CoreMember().LeadOpenly().Accept(Third, 1).Propose("a").Accept(Second, 2);

        var moves = MovesWithin(50, leader, () =>
        {
            Report(leader, Second, Healthy);
            if (isHeard)
            {
                Report(leader, Third, Healthy);
            }
        });

        Assert.Equal(!isHeard, moves);
    }

    [Theory]
    [InlineData(99, true)]
    [InlineData(100, false)]
    public void Leader_with_a_cut_link_moves_at_once_only_to_a_fast_disk(int flushMilliseconds, bool moves)
    {
        var leader = new CoreMember().LeadOpenly().Accept(Third, 1);
        var relay = Healthy with { ReachesLeaderless = true, FlushTime = TimeSpan.FromMilliseconds(flushMilliseconds) };

        Assert.Equal(moves, MovesWithin(9, leader, () => Report(leader, Second, relay)));
    }

    [Theory]
    [InlineData(299, true)]
    [InlineData(300, false)]
    public void Follower_reports_a_link_to_a_leaderless_peer_only_after_a_prompt_response(int delay, bool reports)
    {
        var heartbeat = new PeerMessage.Heartbeat(Second, Me, 1, 0, 0, 0);
        var follower = new CoreMember().Receive(heartbeat).Flush();
        follower.Receive(new PeerMessage.RequestPreVote(Third, Me, 2, 0, 0));

        follower.After(delay).Receive(new PeerMessage.Probe(Third, Me, 0, 0, IsResponse: true)).Receive(heartbeat);

        Assert.Equal(reports, follower.SentOne<PeerMessage.HeartbeatReply>().Report!.ReachesLeaderless);
    }

    private static void Report(CoreMember leader, MemberId from, FollowerReport report, int roundTrip = 0)
    {
        var sentAt = leader.State.Now - TimeSpan.FromMilliseconds(roundTrip);
        leader.Receive(new PeerMessage.HeartbeatReply(from, Me, leader.State.Term, 0, 0, sentAt.Ticks, report));
    }

    private static bool MovesWithin(int heartbeats, CoreMember leader, Action respond)
    {
        for (var beat = 0; beat < heartbeats && leader.State.Transfer is null; beat++)
        {
            respond();
            leader.After(100).Do(RaftCore.HeartbeatTimeout);
        }

        Assert.Equal(RaftRole.Leader, leader.State.Role);
        return leader.State.Transfer is not null;
    }
}
