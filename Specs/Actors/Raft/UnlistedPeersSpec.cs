using ActorEtcd.Log;
using ActorEtcd.Raft;
using ActorEtcd.Raft.Recovery;
using ActorEtcd.Raft.Serving;
using Xunit;
using static ActorEtcd.Specs.Actors.Raft.CoreMember;

namespace ActorEtcd.Specs.Actors.Raft;

/// <summary>A member that was added after the copy or snapshot that this one runs on, on the pure core.</summary>
public sealed class UnlistedPeersSpec
{
    private static readonly MemberId Added = new(4);
    private static readonly Incarnation Own = new(DirectoryId: 1, Recoveries: 0, Starts: 5, Nonce: 50);
    private static readonly Incarnation Peer = new(DirectoryId: 2, Recoveries: 0, Starts: 7, Nonce: 70);
    private static readonly Incarnation LostRun = Own with { Starts = 9 };
    private static readonly LogRecovered WithData = new(2, MemberId.None, null, [Entry(1, 2), Entry(2, 2)], 2);

    [Theory]
    [InlineData(1)]
    [InlineData(9)]
    public void Member_that_has_caught_up_ignores_an_unlisted_peer_also_after_a_restart(ulong directory)
    {
        var probe = Probe(Added, LostRun with { DirectoryId = directory });
        var member = Following(leaderLastIndex: 3).Receive(probe);
        AssertIgnored(member);
        AssertIgnored(Start(table: member.State.Incarnations!.Table).Receive(probe));
        Assert.Null(Stamps.Stamp(member.State, new PeerMessage.Probe(Me, Added, 2, 2, IsResponse: true)).Stamp!.Receiver);
    }

    [Fact]
    public void Leader_ignores_an_unlisted_peer_once_it_has_committed()
    {
        CoreMember Reported() => Start().Receive(Probe(Second, Own)).Receive(Probe(Third, Own));
        Assert.NotNull(Reported().Lead().Receive(Probe(Added, LostRun)).State.Recovery);
        AssertIgnored(Reported().LeadOpenly().Receive(Probe(Added, LostRun)));
    }

    [Fact]
    public void Member_that_may_lack_an_addition_believes_an_unlisted_peer()
    {
        Assert.NotNull(Start().Receive(Probe(Second, Own)).Receive(Probe(Third, Own)).Receive(Probe(Added, LostRun)).State.Recovery);
        Assert.NotNull(Following(leaderLastIndex: 4).Receive(Probe(Added, LostRun)).State.Recovery);
    }

    [Fact]
    public void Dismissed_peer_is_heard_once_it_is_listed_or_this_member_recovers()
    {
        var listed = Following(leaderLastIndex: 3).Receive(Probe(Added, LostRun));
        listed.Do(static (s, fx) => RaftCore.ConfigurationApplied(s, RaftConfiguration.OfVoters(Me, Second, Third, Added), fx));
        Assert.NotNull(listed.Receive(Probe(Added, LostRun)).State.Recovery);

        var recovering = Following(leaderLastIndex: 3).Receive(Probe(Added, LostRun)).Receive(Probe(Third, LostRun));
        Assert.Single(recovering.Receive(Probe(Added, LostRun)).Sent<PeerMessage.Probe>());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Sole_voter_that_an_unlisted_peer_contradicts_goes_on_only_if_it_was_forced(bool isForced)
    {
        var member = Start(voters: 1, isForced: isForced).Flush().Flush().Receive(Probe(Added, LostRun));
        Assert.Equal(isForced ? IncarnationStatus.Current : IncarnationStatus.Forked, member.State.Incarnations!.Table.Status);
        Assert.Equal(isForced, member.State.Role == RaftRole.Leader);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(3, true)]
    public void Checkpoint_of_an_unlisted_leader_is_installed_unless_this_is_the_sole_voter(int voters, bool installs)
    {
        var offer = new PeerMessage.InstallSnapshot(Added, Me, 10, Manifest(80, 10)) { Stamp = new(Peer, Own) };
        Assert.Equal(installs, Start(voters).Flush().Flush().Receive(offer).State.Install is not null);
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, false)]
    public void Sole_voter_stops_for_an_unlisted_leader_even_if_it_has_dismissed_it(bool isForced, bool isDismissed)
    {
        var member = Start(voters: 1, isForced: isForced).Flush().Flush();
        member = isDismissed ? member.Receive(Probe(Added, LostRun)) : member;
        member.Receive(new PeerMessage.AppendEntries(Added, Me, 1, 0, 0, 0, []) { Stamp = new(Peer, isDismissed ? LostRun : null) });
        Assert.Equal((IncarnationStatus.Forked, RaftRole.Follower), (member.State.Incarnations!.Table.Status, member.State.Role));
    }

    [Fact]
    public void Sole_voter_does_not_elect_an_unlisted_peer_while_it_starts()
    {
        var member = Start(voters: 1).Receive(new PeerMessage.RequestVote(Added, Me, 10, 80, 9, Transfer: true) { Stamp = new(Peer, null) });
        Assert.Equal((3, Me), (member.State.Term, member.State.Vote));
    }

    [Fact]
    public void Voter_ignores_an_unlisted_leader_that_contradicts_its_log_and_reports_that_it_leads()
    {
        var append = Append(12, 2, 7, 2) with { From = Added, Stamp = new(Peer, Own) };
        var member = Start().Receive(append);
        AssertIgnored(member);
        Assert.True(member.State.Leader.IsNone);
        Assert.Contains(new RaftEffect.UnlistedPeerIgnored(Added) { Leads = true }, member.Receive(append).Effects);
    }

    [Fact]
    public void Learner_stops_for_an_unlisted_leader_that_contradicts_its_log()
    {
        var member = Start().Do(static (s, fx) => RaftCore.ConfigurationApplied(s, new([Second, Third], [Me]), fx));
        member.Receive(Append(12, 2, 7, 2) with { From = Added, Stamp = new(Peer, Own) });
        Assert.Contains(new RaftEffect.StopForConflict(Added, IsForked: false) { Leads = true }, member.Effects);
    }

    private static void AssertIgnored(CoreMember member)
    {
        Assert.Contains(new RaftEffect.UnlistedPeerIgnored(Added), member.Effects);
        Assert.False(ServingFacts.IsDataLost(member.State));
    }

    private static CoreMember Following(long leaderLastIndex) =>
        Start().Receive(Probe(Second, Own) with { LastIndex = leaderLastIndex }).Receive(Append(3, 2, 2, 3, Entry(3, 3)));

    private static CoreMember Start(int voters = 3, bool isForced = false, IncarnationTable? table = null) => new(
        voters,
        WithData,
        settings => settings with { IsForced = isForced, Incarnations = new MemoryIncarnationStore(table ?? IncarnationTable.New(1) with { Own = Own }) });

    private static PeerMessage.Probe Probe(MemberId from, Incarnation seen) =>
        new(from, Me, LastIndex: 2, LastTerm: 2, IsResponse: false) { Stamp = new(Peer, seen) };
}
