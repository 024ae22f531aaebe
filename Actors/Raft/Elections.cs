using ActorEtcd.Raft.Health;
using ActorEtcd.Raft.Recovery;

namespace ActorEtcd.Raft;

/// <summary>Campaigns, votes and changes of role.</summary>
internal static class Elections
{
    /// <summary>Suspicion is ignored if the leader was heard within this many heartbeat intervals.</summary>
    private const int SilentHeartbeats = 3;

    /// <summary>Restarts the election timeout.</summary>
    public static void ResetDeadline(RaftState s, List<RaftEffect> fx)
    {
        // Without pre-votes, a peer with a short log loses one election after another, and begins a new term each time.
        // If each of those terms restarted the timeout here, this member might never campaign, although it has the
        // longest log. The peers' StartupGuards would then run out, and let the short log win.
        var mayBeOutrun = !s.Settings.PreVote && s.Vote.IsNone && s.Leader.IsNone;
        var awaitsOutcome = s.Leader.IsNone && s.Role != RaftRole.PreCandidate && !mayBeOutrun;
        var timeout = awaitsOutcome ? s.Backoff.Factor * s.RandomizedTimeout : s.RandomizedTimeout;
        timeout += s.Flow.IsFarBehind ? s.Settings.ElectionTimeout : TimeSpan.Zero;
        var deadline = s.Now + (Failover.Wait(s) ?? timeout);
        var wouldPostpone = s.Now < s.ElectionDeadline && s.ElectionDeadline < deadline;
        s.ElectionDeadline = mayBeOutrun && wouldPostpone ? s.ElectionDeadline : deadline;
        ArmTimer(s, fx);
    }

    /// <summary>
    /// A late tick means that this member was starved, not that the leader was silent. A grace period lets queued
    /// heartbeats arrive first. Each timer gets only one, so that a member that is always late still campaigns.
    /// </summary>
    public static bool TryBeginGrace(RaftState s, List<RaftEffect> fx)
    {
        var isLate = s.Now - (s.ElectionTimerAt ?? s.Now) > s.Settings.HeartbeatInterval;
        if (!isLate || s.IsElectionTimerInGrace || s.Leader.IsNone)
        {
            return false;
        }

        s.IsElectionTimerInGrace = true;
        fx.Add(new RaftEffect.ArmElectionTimer(s.Settings.Grace));
        return true;
    }

    public static bool MayCampaign(RaftState s)
    {
        // A member whose disk hangs keeps receiving entries into memory, so its log looks current and wins pre-votes.
        // Its peers would then hold back for a campaign that never comes, because it cannot write its own vote.
        var isDiskHung = s.Log.DurableIndex < s.Log.CommitIndex && s.Health.Disk.IsStalled(s.Now);
        var isReplacingLog = s.Install is { IsInstalling: true };
        var hasHistoryConflict = s.Incarnations is { ConflictWith.IsNone: false };
        var isFit = !isDiskHung && !isReplacingLog && !hasHistoryConflict;
        return isFit
            && s.Configuration.IsVoter(s.Id)
            && LogRecovery.Allows(s, s.Term + 1, new LogEnd(s.Log.LastTerm, s.Log.LastIndex))
            && !Membership.HasUnappliedChange(s)
            && (s.Configuration.IsSoleVoter(s.Id) || IsEligible(s, s.Log.LastIndex, s.Log.LastTerm));
    }

    public static void OnTimeout(RaftState s, List<RaftEffect> fx)
    {
        if (s.Now < s.ElectionDeadline)
        {
            ArmTimer(s, fx);
            return;
        }

        if (s.IsWritingVote)
        {
            s.Leader = MemberId.None;
            ResetDeadline(s, fx);
        }
        else if (!MayCampaign(s))
        {
            BecomeFollower(s, MemberId.None, fx);
        }
        else if (s.Settings.PreVote || MayHaveLedNextTerm(s))
        {
            PreCampaign(s, fx);
        }
        else
        {
            Campaign(s, transfer: false, fx);
        }
    }

    /// <summary>
    /// Starts a pre-vote early when the failure detector suspects a leader that is also silent here. This cannot disrupt a healthy
    /// leader: a pre-vote changes no term, and peers that still hear the leader reject it.
    /// </summary>
    public static void OnSuspicion(RaftState s, List<RaftEffect> fx)
    {
        if (s.Settings.PreVote
            && MayCampaign(s)
            && s.Now - s.LeaderHeardAt > s.Settings.HeartbeatInterval * SilentHeartbeats)
        {
            PreCampaign(s, fx);
        }
    }

    /// <summary>
    /// Becomes candidate of the next term. The vote for itself counts, and the others are asked, when it is
    /// durable: a candidate that crashed and came back with a shorter log must not inherit votes that were
    /// given to its longer one.
    /// </summary>
    public static void Campaign(RaftState s, bool transfer, List<RaftEffect> fx)
    {
        Invariant.Check(s.Role != RaftRole.Leader, $"the leader of term {s.Term} cannot campaign");
        Invariant.Check(
            s.Role == RaftRole.PreCandidate || !Membership.HasUnappliedChange(s),
            "an election began with an outdated configuration");
        if (Membership.CommitGrowth(s, fx))
        {
            BecomeFollower(s, MemberId.None, fx);
            return;
        }

        Terms.Adopt(s, s.Term + 1, s.Id, fx);
        s.Role = RaftRole.Candidate;
        s.CampaignIsTransfer = transfer;
        s.Votes.Clear();
        s.Backoff.Campaigned(s.Term, s.Now);
        NewWait(s, fx);
    }

    /// <summary>The term and vote are on disk, so the wait for the outcome begins. A candidate asks now.</summary>
    public static void OnVoteDurable(RaftState s, List<RaftEffect> fx)
    {
        ResetDeadline(s, fx);
        if (s.Role != RaftRole.Candidate)
        {
            return;
        }

        foreach (var member in s.Configuration.Members)
        {
            if (member != s.Id && s.Configuration.IsVoter(member))
            {
                fx.Add(new RaftEffect.Send(new PeerMessage.RequestVote(
                    s.Id, member, s.Term, s.Log.LastIndex, s.Log.LastTerm, s.CampaignIsTransfer)));
            }
        }

        OnVote(s, s.Id, granted: true, fx);
    }

    public static void OnVote(RaftState s, MemberId voter, bool granted, List<RaftEffect> fx)
    {
        if (Wins(s, s.Votes, voter, granted, fx))
        {
            BecomeLeader(s, fx);
        }
    }

    public static void OnPreVote(RaftState s, MemberId voter, bool granted, List<RaftEffect> fx)
    {
        if (Wins(s, s.PreVotes, voter, granted, fx))
        {
            Campaign(s, transfer: false, fx);
        }
    }

    public static void OnRequestPreVote(RaftState s, PeerMessage.RequestPreVote m, List<RaftEffect> fx)
    {
        var granted = m.Term > s.Term && MaySupport(s, m, m.LastIndex, m.LastTerm);

        // With slow disks, an election can outlast the election timeout. If this pre-vote were granted, its sender
        // would begin the next term and void the vote that is still on its way: this member's, or the sender's for this
        // member. That could repeat in every term, and no election would finish.
        var isVotePending = s.IsWritingVote || (s.Role == RaftRole.Candidate && !s.Votes.ContainsKey(m.From));
        if (granted && (isVotePending || !Failover.TryYield(s, m, fx)))
        {
            return;
        }

        s.PreVotedTerm = granted ? m.Term : s.PreVotedTerm;
        var term = granted ? m.Term : s.Term;
        if (term > 0)
        {
            fx.Add(new RaftEffect.Send(new PeerMessage.PreVoteReply(s.Id, m.From, term, granted)));
        }

        if (!granted)
        {
            SendCommitHint(s, m.From, m.LastIndex, fx);
        }
    }

    public static void OnRequestVote(RaftState s, PeerMessage.RequestVote m, List<RaftEffect> fx)
    {
        var isFree = s.Vote == m.From || (s.Vote.IsNone && s.Leader.IsNone);
        if (!isFree || !MaySupport(s, m, m.LastIndex, m.LastTerm))
        {
            // Each new term costs this member an fsync. A losing candidate with a faster disk could begin terms more
            // quickly than they are written here, and this member would never get to campaign. A refusal that waits for
            // the disk shows the candidate how slow it is, so that it backs off.
            Durability.SendWhenDurable(s, new PeerMessage.VoteReply(s.Id, m.From, s.Term, Granted: false), fx);
            SendCommitHint(s, m.From, m.LastIndex, fx);
            return;
        }

        if (s.Vote.IsNone)
        {
            Terms.SetVote(s, m.From, fx);
        }

        // This ends any pre-vote of this member. If that succeeded later, the member would begin the next term and
        // depose the candidate that it has just voted for.
        BecomeFollower(s, s.Leader, fx);
        Durability.SendWhenDurable(s, new PeerMessage.VoteReply(s.Id, m.From, s.Term, Granted: true), fx);
    }

    /// <summary>
    /// A promoted learner may have the longest log without knowing that its promotion is committed. It then rejects
    /// every candidate and never campaigns, so nobody leads while its vote is needed. A candidate therefore answers a
    /// rejection with its commit index, even if the rejection is of an older term.
    /// </summary>
    public static void HintIfRejected(RaftState s, PeerMessage message, List<RaftEffect> fx)
    {
        var isRejection = message is PeerMessage.PreVoteReply { Granted: false }
            or PeerMessage.VoteReply { Granted: false };
        if (isRejection && s.Role is RaftRole.PreCandidate or RaftRole.Candidate)
        {
            SendCommitHint(s, message.From, s.Log.LastIndex, fx);
        }
    }

    public static void OnTimeoutNow(RaftState s, PeerMessage.TimeoutNow m, List<RaftEffect> fx)
    {
        s.Health.ChosenUntil = m.IsChoice ? s.Now + (Placement.ChoicePeriods * s.Settings.HealthPeriod) : TimeSpan.Zero;
        s.Health.Priority.TookOver(s.Now);
        if (MayCampaign(s))
        {
            Campaign(s, transfer: true, fx);
        }
        else if (s.Install is null && Membership.HasUnappliedChange(s))
        {
            s.CampaignIsDeferred = true;
        }
        else
        {
            fx.Add(new RaftEffect.Ignore(m, "this member cannot lead now"));
        }
    }

    /// <summary>Leaves any role for that of a follower in a newer term.</summary>
    public static void StepDown(RaftState s, long term, MemberId leader, List<RaftEffect> fx)
    {
        Terms.Adopt(s, term, MemberId.None, fx);
        BecomeFollower(s, leader, fx);
    }

    /// <summary>Becomes or stays follower in the current term; the vote stays.</summary>
    public static void BecomeFollower(RaftState s, MemberId leader, List<RaftEffect> fx)
    {
        if (s.Leading is not null)
        {
            Reads.AbandonRounds(s, s.Leading, fx);
            s.Leading = null;
            s.Health.ChosenUntil = TimeSpan.Zero;
            s.LeaderHeardAt = s.Now;
            fx.Add(new RaftEffect.StopHeartbeats());
        }

        s.Role = RaftRole.Follower;
        s.Leader = leader;
        s.Votes.Clear();
        if (!leader.IsNone)
        {
            s.LeaderHeardAt = s.Now;
        }

        NewWait(s, fx);
    }

    /// <summary>
    /// Sends the commit index to the other side of a rejection. A removed leader has the longest log, so it rejects
    /// every candidate but cannot lead. The others proceed without it once they know that its removal is committed.
    /// </summary>
    private static void SendCommitHint(RaftState s, MemberId peer, long lastIndex, List<RaftEffect> fx)
    {
        var index = Math.Min(s.Log.CommitIndex, lastIndex);
        if (index > 0 && s.Log.TermAt(index) is var term and > 0)
        {
            fx.Add(new RaftEffect.Send(new PeerMessage.EntryCommitted(s.Id, peer, index, term)));
        }
    }

    /// <summary>
    /// A member that was rolled back to a time within its last launch could win a term again that it has already led,
    /// because its voters would repeat their votes. A pre-vote makes them report that term instead.
    /// </summary>
    private static bool MayHaveLedNextTerm(RaftState s) =>
        s.StartupGuard is not null && s.Term == s.EarlierLaunchesTerm;

    /// <summary>Starts a pre-vote, which tests whether a campaign could succeed without changing any term.</summary>
    private static void PreCampaign(RaftState s, List<RaftEffect> fx)
    {
        s.Role = RaftRole.PreCandidate;
        s.Leader = MemberId.None;
        s.PreVotes.Clear();
        NewWait(s, fx);
        foreach (var member in s.Configuration.Members)
        {
            if (member != s.Id && s.Configuration.IsVoter(member))
            {
                fx.Add(new RaftEffect.Send(new PeerMessage.RequestPreVote(
                    s.Id, member, s.Term + 1, s.Log.LastIndex, s.Log.LastTerm)));
            }
        }

        OnPreVote(s, s.Id, granted: true, fx);
    }

    /// <summary>Counts a response. A member that can no longer win becomes a follower.</summary>
    private static bool Wins(
        RaftState s, Dictionary<MemberId, bool> votes, MemberId voter, bool granted, List<RaftEffect> fx)
    {
        // A rejection may be the late response to a request of an earlier term. If it replaced that voter's grant, this
        // member could give up an election that it was winning.
        votes[voter] = granted || votes.GetValueOrDefault(voter);
        var outcome = Quorum.Tally(s.EffectiveVoters, votes);
        if (outcome == Quorum.Outcome.Lost)
        {
            BecomeFollower(s, MemberId.None, fx);
        }

        return outcome == Quorum.Outcome.Won;
    }

    public static bool MaySupport(RaftState s, PeerMessage request, long lastIndex, long lastTerm) =>
        LogRecovery.Allows(s, request.Term, new LogEnd(lastTerm, lastIndex))
        && IsEligible(s, lastIndex, lastTerm)
        && !HistoryCheck.LacksCommitted(s.Log, request, lastIndex);

    /// <summary>Whether a candidate whose log ends like this may have this member's vote.</summary>
    private static bool IsEligible(RaftState s, long lastIndex, long lastTerm) =>
        s.Log.IsUpToDate(lastIndex, lastTerm) && s.StartupGuard?.Allows(s, lastIndex, lastTerm) != false;

    private static void ArmTimer(RaftState s, List<RaftEffect> fx)
    {
        var at = s.Health.Silence.DueAt(s) is { } due && due < s.ElectionDeadline ? due : s.ElectionDeadline;
        if (s.ElectionTimerAt is null || s.ElectionTimerAt > at)
        {
            s.ElectionTimerAt = at > s.Now ? at : s.Now;
            s.IsElectionTimerInGrace = false;
            fx.Add(new RaftEffect.ArmElectionTimer(s.ElectionTimerAt.Value - s.Now));
        }
    }

    private static void NewWait(RaftState s, List<RaftEffect> fx)
    {
        s.RandomizedTimeout = s.DrawElectionTimeout();
        ResetDeadline(s, fx);
    }

    /// <summary>
    /// Sets the role, initializes progress and appends the term's no-op in one step, so that no input sees a partly initialized leader.
    /// </summary>
    private static void BecomeLeader(RaftState s, List<RaftEffect> fx)
    {
        Invariant.Check(s.Vote == s.Id, $"a {s.Role} that voted for {s.Vote} cannot become leader of term {s.Term}");
        s.Role = RaftRole.Leader;
        s.Leader = s.Id;
        s.Leading = new Leadership
        {
            TermStartIndex = s.Log.LastIndex + 1,
            PendingConfigurationIndex = s.Log.LastIndex,
            CommitLimit = Membership.PendingIndex(s),
            GraceUntil = s.Now + s.Backoff.FirstResponseWithin(s.Now),
        };
        s.Leading.Follow(s.Configuration, s.Id, s.Log.LastIndex, s.Now);
        s.Leading.Find(s.Id)!.Accepted(s.Log.DurableIndex);

        // Heartbeats take the election timer's place; a leader that steps down must arm it again.
        s.ElectionTimerAt = null;
        fx.Add(new RaftEffect.StartHeartbeats());
        Proposing.AppendNoOp(s, s.Leading, fx);
    }
}
