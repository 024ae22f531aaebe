using ActorEtcd.Log;
using ActorEtcd.Raft;
using ActorEtcd.Raft.Recovery;
using Xunit;
using static ActorEtcd.Specs.Actors.Raft.CoreMember;

namespace ActorEtcd.Specs.Actors.Raft;

/// <summary>When a member that has lost its log follows and votes again, on the pure core. Its peers report logs that end at 4 in term 2.</summary>
public sealed partial class LogRecoverySpec
{
    private static readonly MemberId Fourth = new(4);
    private static readonly MemberId Fifth = new(5);
    private static readonly RecoveryDetails Details = new(LastTerm: 2, NextVoters: []);

    [Theory]
    [InlineData(3, 2, false)]
    [InlineData(9, 1, false)]
    [InlineData(4, 2, true)]
    public void One_of_two_voters_votes_only_for_a_log_as_good_as_the_reported_one(long lastIndex, long lastTerm, bool isGranted)
        => Assert.Equal(isGranted, Votes(Report(Recovering(2), Second), term: 3, lastIndex, lastTerm));

    [Fact]
    public void Member_does_not_vote_in_a_term_in_which_it_may_have_voted() => Assert.False(Votes(Report(Recovering(2), Second), term: 2));

    [Fact]
    public void One_of_five_acknowledges_nothing_until_every_voter_has_reported()
    {
        var member = Report(Report(Report(Recovering(5), Second), Third), Fourth);
        Assert.False(Follows(member));
        Assert.True(Follows(Report(member, Fifth)));
    }

    [Fact]
    public void Learner_that_never_responds_does_not_hold_up_the_recovery()
    {
        var group = ConfigurationTransition.Apply(
            RaftConfiguration.OfVoters(Me, Second, Third),
            new LogEntry(1, 1, EntryKind.ConfigurationChange, ConfigurationChangeCodec.Encode(new(ConfigurationChangeKind.AddLearner, Fourth, Bytes.Empty))));
        var member = new CoreMember(adjust: settings => settings with { InitialConfiguration = group, LostLogGroup = group });
        Report(Report(member, Third), Second, static reply => reply with { Status = RecoveryStatus.Leading, LastIndex = 1 });
        member.Receive(Append(2, 0, 0, commit: 1, Entry(1, 2))).Flush().Do(static (s, fx) => RaftCore.Applied(s, 1, fx)).Flush();
        Assert.Null(member.State.Recovery);
    }

    [Fact]
    public void Voter_of_a_change_that_a_peer_has_not_applied_must_report_too()
    {
        var member = Report(Recovering(2), Second, static reply => reply with { Details = Details with { NextVoters = [Me, Second, Third] } });
        Assert.Equal(Third, member.SentOne<PeerMessage.RequestRecoveryStatus>().To);
        Assert.False(Follows(member));
        Assert.True(Follows(Report(member, Third)));
    }

    [Fact]
    public void Peer_that_has_applied_its_own_removal_is_no_source()
        => Assert.False(Votes(Report(Recovering(2), Second, static reply => reply with { Configuration = RaftConfiguration.OfVoters(Me), AppliedIndex = 4 })));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Unlisted_voter_stands_in_for_the_listed_one_only_if_it_is_not_known_as_removed(bool isRemoved)
    {
        var member = new CoreMember(2, adjust: settings => settings with
        {
            LostLogGroup = settings.InitialConfiguration,
            FormerMembers = isRemoved ? [Third] : [],
        });
        var own = RaftConfiguration.OfVoters(Me, Third);

        Report(member, Third, reply => reply with { Configuration = own, AppliedIndex = 4 });

        Assert.Equal(isRemoved, member.State.Recovery!.Floor is null);
    }

    [Fact]
    public void Two_of_three_that_lost_their_logs_wait_for_the_operator()
    {
        var member = Report(Report(Recovering(3), Third, Lost), Second);
        Assert.False(Follows(member));
        Assert.False(Votes(member));
    }

    [Fact]
    public void Reports_from_before_another_loss_are_requested_again()
    {
        var member = Report(Report(Report(Report(Recovering(5), Second), Third), Fourth), Fifth, Lost);
        Assert.Equal(4, member.Sent<PeerMessage.RequestRecoveryStatus>().Count());
        Assert.False(Follows(member));
        Assert.True(Follows(Report(Report(Report(member, Second), Third), Fourth)));
    }

    [Theory]
    [InlineData(3, false)]
    [InlineData(5, true)]
    public void Member_stops_following_when_a_later_report_shows_that_a_quorum_has_lost_data(int voters, bool follows)
    {
        var member = Recovering(voters);
        foreach (var peer in member.State.Configuration.Voters.Remove(Me))
        {
            Report(member, peer);
        }

        Report(member, Third, Lost);
        Assert.Equal(follows, Follows(member));
        Assert.Equal(follows, Votes(member));
        Assert.True(Follows(Report(Report(member, Third), Second, static reply => reply with { MemberTerm = 3 }), term: 3));
    }

    [Theory]
    [InlineData(20, true)]
    [InlineData(21, false)]
    public void Emptied_member_votes_only_if_the_voters_have_one_history(uint nonce, bool votes)
    {
        var member = Report(Recovering(3), Second, static reply => reply with { Stamp = Led(20) });
        Assert.Equal(votes, Votes(Report(member, Third, reply => reply with { Stamp = Led(nonce) })));
    }

    [Fact]
    public void Member_that_awaits_a_report_keeps_the_lease_of_a_new_leader_and_goes_on_recovering()
    {
        var member = Recovering(3).After(5000).Receive(new PeerMessage.Heartbeat(Second, Me, 2, 0, 0, 0));
        Assert.Equal(2, member.Receive(new PeerMessage.RequestVote(Third, Me, 3, 4, 2, Transfer: false)).State.Term);
        Report(member, Second, static reply => reply with { Status = RecoveryStatus.Leading, LastIndex = 0 });
        Assert.NotNull(member.Flush().State.Recovery);
    }

    [Fact]
    public void Emptied_member_waits_again_when_a_voter_that_one_history_removed_reports_another()
    {
        var member = Report(Recovering(3), Second, static reply => reply with { Stamp = Led(20), AppliedIndex = 4, Configuration = RaftConfiguration.OfVoters(Me, Second) });
        Assert.NotNull(member.State.Recovery!.Floor);
        Report(member, Third, static reply => reply with { Stamp = Led(21), AppliedIndex = 3, Configuration = RaftConfiguration.OfVoters(Me, Second, Third) });
        Assert.False(Votes(member));
    }

    private static IncarnationStamp Led(uint by) => new(null, null) { Log = new(4, new([new TermStart(1, 2, by)])) };

    private static CoreMember Recovering(LogRecovered log, IncarnationTable table) => new(
        3, log, settings => settings with { LostLogGroup = settings.InitialConfiguration, Incarnations = new MemoryIncarnationStore(table) });

    private static CoreMember Recovering(int voters) => new(voters, adjust: static settings => settings with { LostLogGroup = settings.InitialConfiguration });

    private static PeerMessage.RecoveryStatusReply Lost(PeerMessage.RecoveryStatusReply reply)
        => reply with { Status = RecoveryStatus.LogLost, LastIndex = 0, Details = Details with { LastTerm = 0 } };

    private static CoreMember Report(CoreMember member, MemberId from, Func<PeerMessage.RecoveryStatusReply, PeerMessage.RecoveryStatusReply>? adjust = null)
    {
        var reply = new PeerMessage.RecoveryStatusReply(from, Me, member.State.Recovery!.Context, 2, 4, RecoveryStatus.Following) { Details = Details };
        return member.Receive(adjust?.Invoke(reply) ?? reply);
    }

    private static bool Follows(CoreMember member, long term = 2) => member.Receive(Append(term, 0, 0, commit: 0, Entry(1, 2))).State.Log.LastIndex == 1;

    private static bool Votes(CoreMember member, long term = 3, long lastIndex = 4, long lastTerm = 2)
        => member.After(2500).Receive(new PeerMessage.RequestVote(Second, Me, term, lastIndex, lastTerm, Transfer: false)).State.Vote == Second;
}
