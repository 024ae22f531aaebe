using ActorEtcd.Raft.Arbiter;
using Xunit;
using static ActorEtcd.Specs.Actors.Raft.CoreMember;
using static ActorEtcd.Specs.Actors.Raft.PairMember;

namespace ActorEtcd.Specs.Actors.Raft;

/// <summary>What a member says about its pair. Drains, downing and <c>safe-to-stop</c> act on it.</summary>
public sealed class PairStatusSpec
{
    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void Cluster_without_an_arbiter_has_no_pair_status(int voters) =>
        Assert.Equal(PairStatus.Off, PairStatus.Of(new CoreMember(voters).LeadOpenly().Applied(1).State));

    [Fact]
    public void Pair_is_protected_only_while_its_record_is_open() => Assert.Equal(
        [PairReason.RecordOpen],
        Enum.GetValues<PairReason>().Where(static reason => new PairStatus(reason, Second, null).IsProtected));

    [Theory]
    [InlineData((int)PairReason.RecordOpen, true, true)]
    [InlineData((int)PairReason.HeldHere, true, false)]
    [InlineData((int)PairReason.PeerBlocked, true, false)]
    [InlineData((int)PairReason.ArbiterFails, false, false)]
    public void Peer_can_continue_alone_only_in_a_protected_pair(int reason, bool leaderCan, bool peerCan)
    {
        var status = new PairStatus((PairReason)reason, Second, Failure: null);

        Assert.Equal((leaderCan, peerCan), (status.CanContinueAlone(Me), status.CanContinueAlone(Second)));
    }

    [Theory]
    [InlineData(1, 0, (int)PairReason.RecordOpen)]
    [InlineData(1, 2, (int)PairReason.HeldByPeer)]
    [InlineData(2, 0, (int)PairReason.Outdated)]
    [InlineData(0, 0, (int)PairReason.RecordNotOpen)]
    public void Follower_that_has_read_the_record_reports_what_it_allows(long epoch, ulong holder, int reason) =>
        Assert.Equal((PairReason)reason, FollowerThatRead(new(epoch, new(holder))).Reason);

    [Fact]
    public void Member_whose_last_call_failed_reports_that_instead_of_the_open_record() =>
        Assert.Equal(PairReason.ArbiterFails, FollowerThatRead(OpenAt(1)).Tick(600).Respond(null, "timed out").Reason);

    [Fact]
    public void Read_that_is_requested_in_the_pause_after_a_failure_is_outstanding_until_it_ends()
    {
        var member = FollowerThatRead(OpenAt(1)).Tick(600).Respond(null, "timed out");
        var calls = member.State.Pair.Calls;

        calls.IsReadRequested = true;
        Assert.Equal((null, true), (member.Tick().Call, calls.IsBusy));

        member.Core.After(900).Receive(Append(1, 1, 1, 0));
        Assert.IsType<ArbiterCall.Read>(member.Tick().Call);
        Assert.True(calls.IsBusy);

        member.Respond(OpenAt(1));
        Assert.False(calls.IsBusy);
    }
}
