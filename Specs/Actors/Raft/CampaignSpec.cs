using ActorEtcd.Log;
using ActorEtcd.Raft;
using ActorEtcd.Raft.Recovery;
using Xunit;
using static ActorEtcd.Specs.Actors.Raft.CoreMember;

namespace ActorEtcd.Specs.Actors.Raft;

/// <summary>Who may campaign, whom it asks, what it is told, and how long it waits.</summary>
public sealed class CampaignSpec
{
    private static readonly PeerMessage.TimeoutNow Transfer = new(Second, Me, 1);

    [Theory]
    [InlineData(false, RaftRole.PreCandidate)]
    [InlineData(true, RaftRole.Follower)]
    public void Member_campaigns_while_it_fetches_a_checkpoint_but_not_while_it_installs(bool installs, RaftRole role)
    {
        var member = Follower();
        member.State.Install = new CheckpointInstall(Manifest(9, 1), Second, installs);
        Assert.Equal((role, MemberId.None), (member.TimeOut().State.Role, member.State.Leader));
    }

    [Theory]
    [InlineData(2, 1000, RaftRole.Follower)]
    [InlineData(2, 999, RaftRole.Candidate)]
    [InlineData(1, 1000, RaftRole.Candidate)]
    public void Member_campaigns_unless_a_hung_disk_holds_up_committed_entries(long commit, int waited, RaftRole role)
    {
        var member = Follower().Receive(Append(1, 1, 1, commit, Entry(2, 1))).After(waited).Receive(Transfer);
        Assert.Equal((role, false), (member.State.Role, member.State.CampaignIsDeferred));
    }

    [Fact]
    public void Transfer_to_a_member_that_needs_a_checkpoint_is_not_kept_for_later()
    {
        var member = Follower().Receive(Append(1, 1, 1, commit: 2, AddsVoter(2, 1))).Flush();
        member.Receive(new PeerMessage.InstallSnapshot(Second, Me, 1, Manifest(9, 1))).Receive(Transfer);
        Assert.Equal(RaftRole.Follower, member.Applied(2).State.Role);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(3, false)]
    public void Starting_member_that_knows_of_a_longer_log_campaigns_only_as_the_sole_voter(int voters, bool campaigns)
    {
        var state = new CoreMember(voters).After(2500).State;
        state.StartupGuard = new StartupGuard(TimeSpan.Zero, state.Settings.ElectionTimeout);
        state.StartupGuard.Report(new PeerMessage.Probe(Second, Me, 9, 1, IsResponse: true), state.Now);
        Assert.Equal(campaigns, Elections.MayCampaign(state));
    }

    [Theory]
    [InlineData(true, false, true)]
    [InlineData(true, true, false)]
    [InlineData(false, false, false)]
    public void Member_without_pre_votes_uses_one_only_while_it_starts_and_knows_no_later_term(
        bool isStarting, bool knowsLaterTerm, bool usesPreVote)
    {
        var member = new CoreMember(adjust: static settings => settings with { PreVote = false }).After(5000);
        var state = member.State;
        state.StartupGuard = isStarting ? new StartupGuard(TimeSpan.Zero, state.Settings.ElectionTimeout) : null;
        state.EarlierLaunchesTerm = knowsLaterTerm ? state.Term - 1 : state.Term;

        member.Do(RaftCore.ElectionTimeout);

        Assert.Equal(usesPreVote ? RaftRole.PreCandidate : RaftRole.Candidate, state.Role);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void Recovering_member_campaigns_only_for_a_term_in_which_it_cannot_have_voted(long voted, bool campaigns)
    {
        var state = Follower().Recovering().State;
        state.EarlierLaunchesTerm = voted;
        Assert.Equal(campaigns, Elections.MayCampaign(state));
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public void Suspicion_without_pre_votes_or_with_an_unapplied_change_starts_nothing(bool preVote, long commit)
    {
        var member = new CoreMember(adjust: settings => settings with { PreVote = preVote });
        member.Receive(Append(1, 0, 0, commit, AddsVoter(1, 1))).Flush();
        Assert.Empty(member.After(500).Do(static (s, fx) => RaftCore.LeaderSuspected(s, Second, fx)).Effects);
    }

    [Fact]
    public void Sole_voter_that_commits_a_second_voter_instead_of_campaigning_keeps_its_timer()
    {
        var member = new CoreMember(voters: 1, new LogRecovered(1, Me, null, [AddsVoter(1, 1)], 0));
        Assert.Equal((RaftRole.Follower, 1), (member.State.Role, member.State.Log.CommitIndex));
        Assert.Single(member.Effects.OfType<RaftEffect.ArmElectionTimer>());
    }

    [Fact]
    public void Learner_is_asked_for_no_vote()
    {
        var member = new CoreMember().WithLearner().TimeOut();
        Assert.Equal([Second, Third], member.Sent<PeerMessage.RequestPreVote>().Select(static m => m.To));
        member.Receive(new PeerMessage.PreVoteReply(Second, Me, 1, Granted: true)).Flush();
        Assert.Equal([Second, Third], member.Sent<PeerMessage.RequestVote>().Select(static m => m.To));
    }

    [Fact]
    public void Candidate_asks_for_no_vote_when_only_an_earlier_write_is_durable()
    {
        var member = Follower().Receive(Append(1, 1, 1, commit: 1, Entry(2, 1))).Receive(Transfer);
        member.Do(static (s, fx) => RaftCore.Persisted(s, s.VoteSequence - 1, fx));
        Assert.Empty(member.Sent<PeerMessage.RequestVote>());
        Assert.NotEmpty(member.Flush().Sent<PeerMessage.RequestVote>());
    }

    [Fact]
    public void Candidate_that_a_quorum_rejects_follows_and_counts_no_late_vote()
    {
        var member = Follower().Receive(Transfer).Flush();
        member.Receive(new PeerMessage.VoteReply(Second, Me, 2, Granted: false));
        member.Receive(new PeerMessage.VoteReply(Third, Me, 2, Granted: false));
        Assert.Equal(RaftRole.Follower, member.State.Role);
        member.TimeOut().Receive(new PeerMessage.VoteReply(Second, Me, 2, Granted: true));
        Assert.Equal(RaftRole.PreCandidate, member.State.Role);
    }

    [Fact]
    public void Vote_in_the_current_term_is_stored_ends_the_own_pre_vote_and_is_the_only_one()
    {
        var request = new PeerMessage.RequestVote(Third, Me, 1, 1, 1, Transfer: false);
        var member = Follower().TimeOut().Receive(request);
        Assert.Equal(Third, Assert.Single(member.Effects.OfType<RaftEffect.WriteTermAndVote>()).Vote);
        Assert.Equal(RaftRole.Follower, member.State.Role);
        Assert.Equal(new PeerMessage.VoteReply(Me, Third, 1, Granted: true), member.Flush().SentOne<PeerMessage>());
        Assert.False(member.Receive(request with { From = Second }).SentOne<PeerMessage.VoteReply>().Granted);
    }

    [Fact]
    public void Pre_vote_is_granted_for_the_next_term_and_rejected_with_the_current_one()
    {
        var request = new PeerMessage.RequestPreVote(Third, Me, 2, 1, 1);
        var voter = Follower().After(1000).Receive(request);
        Assert.Equal(new PeerMessage.PreVoteReply(Me, Third, 2, Granted: true), voter.SentOne<PeerMessage>());
        var candidate = Follower().Receive(Transfer).Receive(request with { Term = 3, LastIndex = 0 });
        Assert.Equal(new PeerMessage.PreVoteReply(Me, Third, 2, Granted: false), candidate.SentOne<PeerMessage>());
    }

    [Fact]
    public void Member_without_a_term_sends_no_rejection() => Assert.Empty(new CoreMember().Recovering()
        .Receive(new PeerMessage.RequestPreVote(Third, Me, 1, 0, 0)).Sent<PeerMessage.PreVoteReply>());

    [Fact]
    public void Candidate_whose_pre_vote_was_rejected_deposes_no_leader_that_is_heard()
    {
        var member = Follower().After(1000).Receive(new PeerMessage.RequestPreVote(Third, Me, 2, 0, 0));
        member.Receive(new PeerMessage.CommitNotice(Second, Me, 1, 1));
        Assert.Equal(1, member.Receive(new PeerMessage.RequestVote(Third, Me, 2, 0, 0, Transfer: false)).State.Term);
    }

    [Theory]
    [InlineData(6, true)]
    [InlineData(4, false)]
    public void Rejected_candidate_hears_of_its_last_entrys_commit_if_the_log_has_it(long last, bool hears)
    {
        var member = new CoreMember(recovered: new(1, MemberId.None, Manifest(5, 1), [Entry(6, 1), Entry(7, 1)], 7));
        member.Receive(new PeerMessage.RequestVote(Third, Me, 2, last, 1, Transfer: false));
        Assert.Equal(hears ? [last] : [], member.Sent<PeerMessage.EntryCommitted>().Select(static m => m.Index));
    }

    [Fact]
    public void Leader_that_steps_down_leads_no_more_and_counts_as_the_last_one_heard()
    {
        var member = new CoreMember().Lead().Do(static (s, fx) => Elections.StepDown(s, 2, MemberId.None, fx));
        var then = member.State.Now;
        Assert.Equal((RaftRole.Follower, 2), (member.State.Role, member.State.Term));
        member.After(100).Receive(new PeerMessage.RequestVote(Third, Me, 3, 1, 1, Transfer: false));
        Assert.Equal(then, member.State.LeaderHeardAt);
    }

    [Fact]
    public void Member_whose_term_is_not_stored_in_time_forgets_the_leader_and_waits_again()
    {
        var member = new CoreMember().Receive(Append(1, 0, 0, commit: 0)).TimeOut();
        Assert.Equal((RaftRole.Follower, MemberId.None), (member.State.Role, member.State.Leader));
        Assert.Equal(new RaftEffect.ArmElectionTimer(member.State.RandomizedTimeout), member.Effects[0]);
    }

    [Fact]
    public void Member_that_may_not_campaign_without_pre_votes_waits_a_whole_timeout_again()
    {
        var member = new CoreMember(adjust: static settings => settings with { PreVote = false });
        Assert.Equal(1, TimeoutsLeft(member.Recovering().TimeOut()));
    }

    [Fact]
    public void Slow_election_doubles_only_the_waits_for_an_outcome()
    {
        var member = Follower().After(100).Receive(Transfer);
        Assert.Equal(1, TimeoutsLeft(member));
        Assert.Equal(1, TimeoutsLeft(member.After(600).Flush()));
        member.Receive(new PeerMessage.VoteReply(Second, Me, 2, Granted: false));
        Assert.Equal(1, TimeoutsLeft(member.TimeOut()));
        Assert.Equal(2, TimeoutsLeft(member.Receive(new PeerMessage.PreVoteReply(Second, Me, 3, Granted: false))));
        Assert.Equal(1, TimeoutsLeft(member.Receive(Append(3, 1, 1, commit: 1))));
        Assert.Equal(1, member.Receive(new PeerMessage.CommitNotice(Second, Me, 3, 1)).State.Log.CommitIndex);
        member.Receive(new PeerMessage.EntryCommitted(Third, Me, 1, 1)).Flush();
        Assert.Equal(2, member.State.Backoff.Factor);
    }

    [Fact]
    public void Write_that_no_election_waits_for_does_not_postpone_the_timeout()
    {
        Assert.True(TimeoutsLeft(new CoreMember().Receive(Append(1, 0, 0, commit: 0)).After(100).Flush()) < 1);
        var preCandidate = Follower().Receive(Append(1, 1, 1, commit: 1, Entry(2, 1))).TimeOut();
        Assert.True(TimeoutsLeft(preCandidate.After(100).Flush()) < 1);
    }

    [Fact]
    public void Timer_is_armed_again_for_an_earlier_deadline()
    {
        var member = Follower().Do(static (s, fx) => RaftCore.PeerDown(s, Second, fx));
        Assert.Contains(new RaftEffect.ArmElectionTimer(TimeSpan.FromMilliseconds(20)), member.Effects);
    }

    [Fact]
    public void Leader_after_a_slow_election_waits_as_long_for_its_first_responses()
    {
        var member = Follower().Receive(Transfer).After(900).Flush();
        member.Receive(new PeerMessage.VoteReply(Second, Me, 2, Granted: true)).Flush();
        Assert.Equal(RaftRole.Leader, member.After(1700).Do(RaftCore.HeartbeatTimeout).State.Role);
        Assert.Equal(RaftRole.Follower, member.After(100).Do(RaftCore.HeartbeatTimeout).State.Role);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Transfer_counts_as_an_operators_choice_only_if_it_is_one_and_until_the_leadership_ends(bool isChoice)
    {
        var member = Follower().Receive(Transfer with { IsChoice = isChoice }).Flush();
        member.Receive(new PeerMessage.VoteReply(Second, Me, 2, Granted: true));
        Assert.Equal(isChoice, member.State.Health.ChosenUntil > member.State.Now);
        Assert.Equal(TimeSpan.Zero, member.Receive(Append(3, 1, 1, commit: 1)).State.Health.ChosenUntil);
    }

    [Fact]
    public void Preferred_member_that_has_taken_over_waits_before_it_claims_the_leadership_again()
    {
        var member = new CoreMember(adjust: static settings => settings with { LeaderPriority = 5 }).After(10_000);
        Assert.Equal(5, member.State.Health.Priority.At(member.State.Now));
        Assert.Equal(0, member.Receive(Transfer).State.Health.Priority.At(member.State.Now));
    }

    [Theory]
    [InlineData(0, 450)]
    [InlineData(600, 0)]
    public void Timer_of_a_follower_of_a_steady_leader_is_armed_for_its_silence(int silence, int delay)
    {
        var member = Follower();
        for (var beats = 0; beats < 50; beats++)
        {
            member.After(100).Receive(new PeerMessage.Heartbeat(Second, Me, 1, 1, 0, 0));
        }

        member.State.ElectionTimerAt = null;
        member.After(silence).Do(Elections.ResetDeadline);
        Assert.Equal([new RaftEffect.ArmElectionTimer(TimeSpan.FromMilliseconds(delay))], member.Effects);
    }

    private static CoreMember Follower() => new CoreMember().Receive(Append(1, 0, 0, commit: 1, Entry(1, 1))).Flush();

    private static double TimeoutsLeft(CoreMember member)
        => (member.State.ElectionDeadline - member.State.Now) / member.State.RandomizedTimeout;
}
