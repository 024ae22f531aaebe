using ActorEtcd.Raft;
using Xunit;
using static ActorEtcd.Specs.Actors.Raft.CoreMember;

namespace ActorEtcd.Specs.Actors.Raft;

/// <summary>The grace period of a member whose election timer fires late.</summary>
public sealed class LateTickSpec
{
    private static readonly RaftEffect Grace = new RaftEffect.ArmElectionTimer(TimeSpan.FromMilliseconds(300));

    private readonly CoreMember _member = new();

    [Theory]
    [InlineData(100, false)]
    [InlineData(101, true)]
    public void Tick_gets_a_grace_only_if_it_is_more_than_a_heartbeat_late(int lateMilliseconds, bool getsGrace)
    {
        HearLeader();
        var due = _member.State.ElectionTimerAt;

        TickLateBy(lateMilliseconds);

        Assert.Equal(getsGrace, _member.Effects.SequenceEqual([Grace]));
        Assert.Equal(getsGrace, _member.State.ElectionTimerAt == due);
    }

    [Fact]
    public void Late_tick_without_a_leader_starts_a_pre_vote_at_once()
    {
        TickLateBy(3000);

        Assert.Equal(RaftRole.PreCandidate, _member.State.Role);
    }

    [Fact]
    public void Tick_after_a_silent_grace_starts_a_pre_vote_although_it_is_late_again()
    {
        HearLeader();
        TickLateBy(3000);
        Assert.Equal(Grace, Assert.Single(_member.Effects));

        TickLateBy(6000);

        Assert.Equal(RaftRole.PreCandidate, _member.State.Role);
    }

    [Fact]
    public void Heartbeat_during_the_grace_keeps_the_leader_and_the_next_late_tick_gets_a_grace_too()
    {
        HearLeader();
        TickLateBy(3000);
        HearLeader();
        TickLateBy(3300);
        Assert.Equal(Second, _member.State.Leader);

        TickLateBy(3000);

        Assert.Equal(Grace, Assert.Single(_member.Effects));
    }

    [Fact]
    public void Tick_that_was_queued_before_a_member_became_leader_has_no_effect()
        => Assert.Empty(_member.Lead().After(3000).Do(RaftCore.ElectionTick).Effects);

    private void HearLeader() => _member.Receive(new PeerMessage.Heartbeat(Second, Me, 1, 0, 0, 0)).Flush();

    private void TickLateBy(int milliseconds)
    {
        _member.State.Now = _member.State.ElectionTimerAt!.Value + TimeSpan.FromMilliseconds(milliseconds);
        _member.Do(RaftCore.ElectionTick);
    }
}
