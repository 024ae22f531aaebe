using ActorEtcd.Log;
using ActorEtcd.Raft;
using ActorEtcd.Raft.Arbiter;
using ActorEtcd.Raft.Health;
using ActorEtcd.Raft.Recovery;
using Xunit;
using static ActorEtcd.Log.ConfigurationChangeKind;
using static ActorEtcd.Specs.Actors.Raft.CoreMember;
using static ActorEtcd.Specs.Actors.Raft.PairMember;

namespace ActorEtcd.Specs.Actors.Raft;

/// <summary>One example of each of the <see cref="PairRules"/>. The simulators and the model combine them.</summary>
public sealed class PairRulesSpec
{
    private static readonly byte[] SecondEpoch = Encoded(SetEpoch, Second, new(RecordName, 2));
    private static readonly PeerMessage RecoveryRequest = new PeerMessage.RequestRecoveryStatus(Second, Me, 1);

    [Fact]
    public void Epoch_entry_keeps_the_bytes_of_feature_level_5() =>
        Assert.Equal("120408041002B00607B80602", Convert.ToHexString(SecondEpoch));

    [Fact]
    public void Leader_without_its_peer_commits_and_reads_only_once_its_claim_succeeds()
    {
        var member = LeaderThatRead(OpenAt(1)).LosePeer();
        member.Core.Propose("x").Flush().Do(static (s, fx) => RaftCore.ReadIndex(s, 5, fx));
        Assert.Equal(1, member.State.Log.CommitIndex);
        Assert.Empty(member.Core.Effects.OfType<RaftEffect.CompleteRead>());

        member.Succeed();

        Assert.Equal(2, member.State.Log.CommitIndex);
        Assert.Single(member.Core.Effects.OfType<RaftEffect.CompleteRead>());
        member.Do(static (s, fx) => RaftCore.ReadIndex(s, 6, fx));
        Assert.Contains(new RaftEffect.CompleteRead(6, 2), member.Core.Effects);
    }

    [Fact]
    public void Read_that_waits_for_the_lost_peer_completes_with_the_claim_although_nothing_commits()
    {
        var member = LeaderThatRead(OpenAt(1)).LosePeer().Do(static (s, fx) => RaftCore.ReadIndex(s, 5, fx));

        Assert.Contains(new RaftEffect.CompleteRead(5, 1), member.Succeed().Core.Effects);
    }

    [Fact]
    public void Follower_without_its_leader_claims_before_it_raises_its_term()
    {
        var member = FollowerThatRead(OpenAt(1)).LosePeer();
        Assert.Equal((true, 1), (member.IsClaiming, member.State.Term));

        member.Succeed().Settle();

        Assert.Equal((RaftRole.Leader, 2), (member.State.Role, member.State.Term));
    }

    [Theory]
    [InlineData(1, 0, true)]
    [InlineData(2, 0, true)]
    [InlineData(1, 1, true)]
    [InlineData(2, 1, true)]
    [InlineData(0, 0, false)]
    [InlineData(3, 0, false)]
    [InlineData(3, 1, false)]
    [InlineData(1, 2, false)]
    public void Member_in_epoch_2_claims_only_an_open_or_own_record_that_is_not_later(
        long epoch, ulong holder, bool claims)
    {
        var member = FollowerThatRead(new(epoch, new(holder))).ReceiveChange(SecondEpoch).Settle().LosePeer();

        Assert.Equal(claims ? new ArbiterRecord(2, Me) : null, (member.Call as ArbiterCall.Swap)?.Next);
    }

    [Theory]
    [InlineData(true, 0, true)]
    [InlineData(true, 2, false)]
    [InlineData(false, 0, false)]
    public void Follower_of_a_silent_leader_keeps_its_clients_only_if_it_finds_the_record_open(
        bool responds, ulong holder, bool keeps)
    {
        var member = FollowerThatRead(OpenAt(1)).Tick(600);
        Assert.IsType<ArbiterCall.Read>(member.Call);
        if (responds)
        {
            member.Respond(new(1, new(holder)));
        }

        member.Tick(600).Do(static (s, _) => RaftCore.CheckHealth(s));

        Assert.Equal(keeps ? Outage.None : Outage.Isolated, member.State.Health.Outage.Suspected);
    }

    [Fact]
    public void Missing_record_grants_nothing() => Assert.False(FollowerThatRead(null).LosePeer().IsClaiming);

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public void Member_in_epoch_3_takes_a_record_from_before_epoch_2_as_missing(long restored, bool claims)
    {
        var member = FollowerThatRead(null).ReceiveChange(Encoded(SetEpoch, Second, new(RecordName, 3)));

        member.Settle().LosePeer().Tick(1_000).Respond(OpenAt(restored)).Prove();

        Assert.Equal((claims, !claims), (member.IsClaiming, member.Reason == PairReason.RecordMissing));
    }

    [Theory]
    [InlineData(1, 2, 0)]
    [InlineData(2, 0, 0)]
    [InlineData(1, 0, 1)]
    public void Member_that_saw_the_arbiter_go_back_claims_only_in_a_later_epoch(long seen, ulong holder, int restores)
    {
        var member = FollowerThatRead(new(seen, new(holder))).Tick(600).Tick(400);

        member.Respond(OpenAt(1), restores: restores).Settle().LosePeer();
        member.Tick(1_000).Respond(OpenAt(1), restores: restores).Prove();
        Assert.Equal((false, PairReason.RecordMissing), (member.IsClaiming, member.Reason));

        member.ReceiveChange(SecondEpoch).Settle().Tick(1_000).Respond(OpenAt(2), restores: restores);
        Assert.True(member.LosePeer().IsClaiming);
    }

    [Fact]
    public void Claim_whose_response_shows_a_restore_grants_nothing() =>
        Assert.False(FollowerThatRead(OpenAt(1)).LosePeer().Respond(new(1, Me), restores: 1).State.Pair.IsHolder);

    [Fact]
    public void Claim_follows_an_fsync_and_a_read_that_began_after_the_suspicion()
    {
        var member = FollowerThatRead(OpenAt(1)).Tick(600).SuspectPeer();
        Assert.Single(member.Core.Effects.OfType<RaftEffect.WriteTermAndVote>());

        Assert.Null(member.Respond(OpenAt(1)).Call);
        Assert.IsType<ArbiterCall.Read>(member.Flush().Call);
        Assert.True(member.Respond(OpenAt(1)).IsClaiming);
    }

    [Fact]
    public void Routine_read_does_not_begin_during_the_fsync_for_a_claim()
    {
        var member = FollowerThatRead(OpenAt(1));
        member.Core.After(2_000);

        Assert.Null(member.SuspectPeer().Call);
    }

    [Fact]
    public void Read_for_a_claim_replaces_an_earlier_read_only_once_that_is_late()
    {
        var member = FollowerThatRead(OpenAt(1)).Tick(600);
        var earlier = Assert.IsType<ArbiterCall.Read>(member.Call);

        Assert.Same(earlier, member.SuspectPeer().Flush().Call);
        Assert.True(member.Tick(200).Respond(OpenAt(1)).IsClaiming);
    }

    [Fact]
    public void Peer_that_responds_before_the_evidence_is_complete_prevents_the_claim() => Assert.False(
        FollowerThatRead(OpenAt(1)).SuspectPeer().Flush().Tick()
            .Receive(Append(1, 1, 1, 1)).Respond(OpenAt(1)).IsClaiming);

    [Fact]
    public void Member_with_a_full_disk_claims_late_and_on_new_evidence()
    {
        var member = FollowerThatRead(OpenAt(1));
        member.State.Health.IsDiskFull = true;

        Assert.False(member.LosePeer().IsClaiming);
        Assert.False(member.Tick(2_500).IsClaiming);
        Assert.True(member.Prove().IsClaiming);
    }

    [Fact]
    public void Claim_waits_until_the_epoch_is_durable()
    {
        var member = FollowerThatRead(OpenAt(1)).ReceiveChange(SecondEpoch).LosePeer();

        Assert.False(member.IsClaiming);
        Assert.True(member.Settle().Tick().Prove().IsClaiming);
    }

    [Fact]
    public void Claim_waits_until_a_committed_epoch_is_applied()
    {
        var member = FollowerThatRead(OpenAt(1)).ReceiveChange(SecondEpoch).Settle();

        Assert.False(member.Receive(Append(1, 2, 1, 2)).LosePeer().IsClaiming);
        Assert.True(member.Settle().Tick().Prove().IsClaiming);
    }

    [Fact]
    public void Claim_that_loses_the_race_leaves_the_member_waiting_for_the_holder()
    {
        var member = FollowerThatRead(OpenAt(1)).LosePeer().Respond(new(1, Second)).Settle().Tick();

        Assert.Equal((PairReason.AwaitsHolder, 1), (member.Reason, member.State.Term));
    }

    [Fact]
    public void Claim_whose_response_was_lost_succeeds_when_it_is_repeated()
    {
        var member = LeaderThatRead(OpenAt(1)).LosePeer().Respond(null, "timed out");

        Assert.False(member.State.Pair.IsHolder);
        Assert.True(member.Tick(300).Respond(new(1, Me)).State.Pair.IsHolder);
    }

    [Theory]
    [InlineData(RecordName, 2)]
    [InlineData(RecordName + 1, 1)]
    public void Claim_that_succeeds_after_its_epoch_has_ended_grants_nothing(ulong name, long number)
    {
        var member = FollowerThatRead(OpenAt(1)).LosePeer();

        member.ReceiveChange(Encoded(SetEpoch, Second, new(name, number))).Settle().Succeed();

        Assert.False(member.State.Pair.IsHolder);
    }

    [Fact]
    public void Truncation_of_an_epoch_brings_back_the_earlier_one()
    {
        var member = FollowerThatRead(OpenAt(1)).ReceiveChange(SecondEpoch).Receive(Append(2, 1, 1, 0, Entry(2, 2)));

        Assert.Equal(new ArbiterEpoch(RecordName, 1), member.State.Pair.Epoch);
    }

    [Fact]
    public void Change_that_the_member_list_refuses_brings_back_the_epoch()
    {
        var member = FollowerThatRead(OpenAt(1)).ReceiveChange(Encoded(AddVoter, Third));
        Assert.True(member.State.Pair.Epoch.IsNone);

        member.Receive(Append(1, 2, 1, 2)).Core.Applied(2);

        Assert.Equal(new ArbiterEpoch(RecordName, 1), member.State.Pair.Epoch);
    }

    [Fact]
    public void Holder_that_readmits_its_peer_opens_the_record_only_after_both_have_the_epoch()
    {
        var member = Holder().Tick().TickWithPeer(30);
        Assert.True(member.State.Pair.IsHolder);

        member.TickWithPeer(1).Settle().Respond(new(1, Me)).Tick();
        Assert.Equal((false, 1, null), (member.State.Pair.IsHolder, member.State.Log.CommitIndex, member.Call));

        Assert.Equal(OpenAt(2), Assert.IsType<ArbiterCall.Swap>(member.TickWithPeer(1).Call).Next);
        Assert.Equal(PairReason.RecordOpen, member.Succeed().Reason);
    }

    [Fact]
    public void Holder_whose_peer_keeps_up_is_not_without_it_until_it_falls_silent_again()
    {
        var member = Holder().Tick();
        Assert.True(PairStatus.Of(member.State).IsWithoutPeer);

        var status = PairStatus.Of(member.TickWithPeer(2).State);
        Assert.Equal((true, false), (status.IsHolder, status.IsWithoutPeer));

        Assert.True(PairStatus.Of(member.Tick(600).State).IsWithoutPeer);
    }

    [Fact]
    public void Record_that_the_peer_holds_in_this_epoch_is_not_opened() =>
        Assert.Null(LeaderThatRead(new(1, Second)).Tick().Call);

    [Fact]
    public void Lost_record_is_replaced_under_a_new_name()
    {
        var member = LeaderThatRead(null).TickWithPeer(1);
        var name = Assert.IsType<ArbiterCall.Create>(member.Call).Name;
        Assert.NotEqual(RecordName, name);

        Assert.Equal(new ArbiterEpoch(name, 1), member.Respond(ArbiterRecord.Closed).State.Pair.Epoch);
    }

    [Theory]
    [InlineData((int)ArbiterReport.Ready, 1)]
    [InlineData((int)ArbiterReport.Blocked, 2)]
    public void New_record_gets_another_epoch_soon_only_if_the_peer_doubts_it(int report, long epoch)
    {
        var member = LeaderThatRead(null).TickWithPeer(1).Respond(ArbiterRecord.Closed);

        member.TickWithPeer(1).Respond(ArbiterRecord.Closed).Succeed().TickWithPeer(40, (ArbiterReport)report);

        Assert.Equal(epoch, member.State.Pair.Epoch.Number);
    }

    [Fact]
    public void Recovering_peer_gets_a_report_only_from_the_holder()
    {
        var member = LeaderThatRead(OpenAt(1)).Receive(RecoveryRequest);
        Assert.Empty(member.Core.Sent<PeerMessage.RecoveryStatusReply>());

        member.Tick().Prove().Succeed().Receive(RecoveryRequest);

        Assert.Single(member.Core.Sent<PeerMessage.RecoveryStatusReply>());
    }

    [Fact]
    public void Recovering_peer_gets_no_report_until_the_drop_of_the_arbiter_is_applied()
    {
        var member = FollowerThatRead(OpenAt(1)).ReceiveChange(Encoded(SetEpoch, Second)).Settle();
        Assert.Empty(member.Receive(RecoveryRequest).Core.Sent<PeerMessage.RecoveryStatusReply>());

        member.Receive(Append(1, 2, 1, 2)).Settle().Receive(RecoveryRequest);

        Assert.Single(member.Core.Sent<PeerMessage.RecoveryStatusReply>());
    }

    [Fact]
    public void Holder_that_learns_of_its_own_lost_data_gives_up_its_claim()
    {
        var member = Holder().Do(static (s, fx) => LogRecovery.Begin(s, "it is an older copy", fx)).Tick();

        Assert.Equal((false, false), (member.State.Pair.IsHolder, member.Prove().IsClaiming));
    }

    [Fact]
    public void Holder_that_finds_its_peer_in_the_record_gives_up_its_claim() =>
        Assert.False(Holder().Tick(10_000).Respond(new(1, Second)).State.Pair.IsHolder);

    [Theory]
    [InlineData((int)AddVoter, 3)]
    [InlineData((int)RemoveMember, 1)]
    public void Holder_refuses_a_change_that_needs_its_peer(int kind, ulong id)
    {
        var member = Holder().Propose(Encoded((ConfigurationChangeKind)kind, new(id)));

        var refusal = Assert.Single(member.Core.Effects.OfType<RaftEffect.RefuseProposals>());
        Assert.Equal((ProposalRefusal.Alone, true), (refusal.Reason, member.State.Pair.IsHolder));
    }

    [Fact]
    public void Holder_that_removes_its_peer_deletes_the_record_once_the_commit_is_durable()
    {
        var member = Holder().Propose(Encoded(RemoveMember, Second)).Settle().Tick();
        Assert.True(member.State.Configuration.IsSoleVoter(Me));
        Assert.Null(member.Call);

        Assert.Equal(RecordName, Assert.IsType<ArbiterCall.Delete>(member.Settle().Tick().Call).Name);
    }

    [Fact]
    public void Member_whose_removal_is_pending_does_not_claim() => Assert.False(
        FollowerThatRead(OpenAt(1)).ReceiveChange(Encoded(RemoveMember, Me)).Settle().LosePeer().IsClaiming);

    [Fact]
    public void Stopping_member_does_not_claim()
    {
        var member = LeaderThatRead(OpenAt(1));
        member.State.Health.IsStopping = true;

        Assert.False(member.LosePeer().IsClaiming);
    }

    [Fact]
    public void Member_that_finds_another_cluster_at_its_peer_claims_only_if_it_has_met_that_peer()
    {
        var returned = new PairMember().Tick(0).Respond(OpenAt(1)).Do(FindAnotherCluster).LosePeer().Tick(20_000);

        Assert.Equal((false, PairReason.PeerReplaced), (returned.Prove().IsClaiming, returned.Reason));
        Assert.True(FollowerThatRead(OpenAt(1)).Do(FindAnotherCluster).Prove().IsClaiming);

        static void FindAnotherCluster(RaftState s, List<RaftEffect> fx) =>
            RaftCore.PeerDown(s, Second, fx, isStranger: true);
    }

    [Fact]
    public void Member_that_starts_alone_waits_ten_election_timeouts_for_its_peer()
    {
        var member = new PairMember().Tick(0).Respond(OpenAt(1)).LosePeer();

        Assert.False(member.Tick(9_900).Prove().IsClaiming);
        Assert.True(member.Tick().Prove().IsClaiming);
    }
}
