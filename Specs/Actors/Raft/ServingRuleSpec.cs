using ActorEtcd.Log;
using ActorEtcd.Raft;
using ActorEtcd.Raft.Recovery;
using ActorEtcd.Raft.Serving;
using Xunit;
using static ActorEtcd.Specs.Actors.Raft.CoreMember;

namespace ActorEtcd.Specs.Actors.Raft;

/// <summary>When a member takes client requests, on the pure core.</summary>
public sealed class ServingRuleSpec
{
    /// <summary>Three entries, of which the stored commit index covers two.</summary>
    private static readonly LogRecovered WithData = new(2, MemberId.None, null, [Entry(1, 2), Entry(2, 2), Entry(3, 2)], 2);

    private readonly ServingTracker _tracker = new() { IsNameApplied = static () => true };

    [Fact]
    public void Restarted_member_serves_without_a_leader_once_its_committed_entries_are_applied()
    {
        var member = new CoreMember(voters: 3, WithData);

        Assert.Equal(ServingState.Replaying, StateAt(member, 1));
        Assert.Equal(ServingState.Serving, StateAt(member, 2));
    }

    [Fact]
    public void Member_that_serves_keeps_serving_when_the_rest_of_its_log_commits()
    {
        var member = new CoreMember(voters: 3, WithData);
        StateAt(member, 2);

        member.Receive(Append(2, 3, 2, commit: 3));

        Assert.Equal((3, ServingState.Serving), (member.State.Log.CommitIndex, StateAt(member, 2)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Sole_voter_serves_only_once_its_whole_log_is_applied(bool hasLearner)
    {
        var configuration = new RaftConfiguration([Me], hasLearner ? [Second] : []);
        var member = new CoreMember(recovered: WithData, adjust: settings => settings with { InitialConfiguration = configuration });
        Assert.Equal(ServingState.Replaying, StateAt(member, 2));

        member.Flush().Flush();

        Assert.Equal(ServingState.Serving, StateAt(member, 3));
    }

    [Fact]
    public void Empty_member_does_not_take_the_name_of_an_earlier_run_for_its_own_publication()
    {
        var member = new CoreMember().Receive(Append(2, 0, 0, commit: 1, Entry(1, 2)));
        Assert.Equal(ServingState.CatchingUp, StateAt(member, 1));

        _tracker.Published();

        Assert.Equal(ServingState.Serving, _tracker.State);
    }

    [Fact]
    public void Member_that_crashed_during_its_first_catch_up_waits_for_a_leader()
    {
        _tracker.IsNameApplied = static () => false;

        Assert.Equal(ServingState.CatchingUp, StateAt(new CoreMember(voters: 3, WithData), 2));
    }

    [Fact]
    public void Member_that_crashed_during_log_recovery_does_not_serve_what_it_has_so_far()
    {
        var member = new CoreMember(voters: 3, WithData, static settings => settings with { LostLogGroup = settings.InitialConfiguration });
        _tracker.Published();

        Assert.Equal(ServingState.Recovering, StateAt(member, 2));
    }

    [Fact]
    public void Older_copy_stops_serving_until_it_has_recovered_and_stored_its_commit_index()
    {
        var member = new CoreMember(voters: 3, WithData);
        Assert.Equal(ServingState.Serving, StateAt(member, 2));

        member.Receive(Append(2, 4, 2, commit: 2) with { MatchIndex = 4 });
        Assert.Equal(ServingState.Recovering, StateAt(member, 2));

        var context = member.State.Recovery!.Context;
        member.Receive(new PeerMessage.RecoveryStatusReply(Second, Me, context, 2, 4, RecoveryStatus.Leading) { Details = new(2, []) })
            .Receive(new PeerMessage.RecoveryStatusReply(Third, Me, context, 2, 4, RecoveryStatus.Following) { Details = new(2, []) })
            .Receive(Append(2, 3, 2, commit: 2, Entry(4, 2)))
            .Flush()
            .Receive(Append(2, 4, 2, commit: 4));
        Assert.Equal(ServingState.Recovering, StateAt(member, 4));
        Assert.Contains(new RaftEffect.WriteCommit(4), member.Effects);
        Assert.Equal(ServingState.Serving, StateAt(member.Flush(), 4));
    }

    private ServingState StateAt(CoreMember member, long applied)
    {
        _tracker.Observe(member.Do((s, fx) => RaftCore.Applied(s, applied, fx)).State);
        return _tracker.State;
    }
}
