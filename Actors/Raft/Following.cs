using System.Collections.Immutable;
using ActorEtcd.Log;
using ActorEtcd.Raft.Arbiter;
using ActorEtcd.Raft.Recovery;

namespace ActorEtcd.Raft;

/// <summary>What a follower does with its leader's entries.</summary>
internal static class Following
{
    public static void OnHeartbeat(RaftState s, PeerMessage.Heartbeat m, List<RaftEffect> fx)
    {
        Heard(s, m.From, fx);
        if (!m.IsUnheard)
        {
            s.Health.Outage.InContact(s.Now);
        }

        CommitVerified(s, m.CommitIndex, fx);
        Committing.WriteCommitWhenIdle(s, fx);
        LogRetention.Release(s, m.ReplicatedIndex);
        fx.Add(new RaftEffect.Send(new PeerMessage.HeartbeatReply(
            s.Id, m.From, s.Term, s.Log.CommitIndex, m.ReadRound, m.SentAtTicks, s.Health.NextReport(s))
        {
            Ticket = s.Recovery is null ? s.Ticket : 0,
        }));
    }

    public static void OnCommitNotice(RaftState s, PeerMessage.CommitNotice m, List<RaftEffect> fx)
    {
        Heard(s, m.From, fx);
        CommitVerified(s, m.CommitIndex, fx);
        EarlyCommit.OnNotice(s, m, fx);
    }

    /// <summary>If this log has the entry, log matching makes it committed here too. A leader uses only its own count.</summary>
    public static void OnEntryCommitted(RaftState s, PeerMessage.EntryCommitted m, List<RaftEffect> fx)
    {
        if (s.Role != RaftRole.Leader && m.Index > s.Log.CommitIndex && s.Log.Matches(m.Index, m.EntryTerm))
        {
            Committing.CommitTo(s, m.Index, fx);
        }
        else
        {
            fx.Add(new RaftEffect.Ignore(m, "the entry is already committed here, or not in this log"));
        }
    }

    public static void OnAppendEntries(RaftState s, PeerMessage.AppendEntries m, List<RaftEffect> fx)
    {
        Heard(s, m.From, fx);
        if (PeerAdmission.RejectsEntries(s, m, fx))
        {
            return;
        }

        if (m.PrevIndex < s.Log.BaseIndex)
        {
            // Everything up to the commit index equals the log of every later leader.
            Accept(s, m.From, s.Log.CommitIndex, fx);
            return;
        }

        if (!s.Log.Matches(m.PrevIndex, m.PrevTerm))
        {
            Refuse(s, m, fx);
            return;
        }

        var known = 0;
        while (known < m.Entries.Length && s.Log.Matches(m.Entries[known].Index, m.Entries[known].Term))
        {
            known++;
        }

        var verified = m.PrevIndex + m.Entries.Length;
        if (known < m.Entries.Length)
        {
            var commit = Math.Max(s.Log.CommitIndex, Math.Min(m.CommitIndex, verified));
            AppendSuffix(s, known == 0 ? m.Entries : m.Entries[known..], commit, fx);
        }

        s.VerifiedIndex = Math.Max(s.VerifiedIndex, verified);
        CommitVerified(s, m.CommitIndex, fx);
        Accept(s, m.From, verified, fx);
    }

    public static void Heard(RaftState s, MemberId leader, List<RaftEffect> fx)
    {
        s.Leader = leader;
        s.LeaderHeardAt = s.Now;
        s.Health.Silence.LeaderHeard(s.Term, s.Now);
        Elections.ResetDeadline(s, fx);
    }

    /// <summary>Acknowledges the matching index once it is durable.</summary>
    public static void Accept(RaftState s, MemberId leader, long index, List<RaftEffect> fx) =>
        Durability.SendWhenDurable(
            s, new PeerMessage.AppendReply(s.Id, leader, s.Term, Accepted: true, index, 0, 0), fx);

    /// <summary>The leader's commit index applies only to entries that were matched against its log in this term.</summary>
    private static void CommitVerified(RaftState s, long leaderCommit, List<RaftEffect> fx)
    {
        s.Health.Outage.Lag.LeaderCommitted(leaderCommit, s.Now);
        var index = Math.Min(leaderCommit, s.VerifiedIndex);
        if (index > s.Log.CommitIndex)
        {
            Committing.CommitTo(s, index, fx);
        }
    }

    /// <summary>
    /// Truncation happens here alone: at the first entry that differs, never because a message is short or
    /// old, and never below the commit index.
    /// </summary>
    private static void AppendSuffix(
        RaftState s, ImmutableArray<LogEntry> entries, long commitIndex, List<RaftEffect> fx)
    {
        var first = entries[0].Index;
        if (first <= s.Log.LastIndex)
        {
            Invariant.Check(first > s.VerifiedIndex, $"entry {first} differs but {s.VerifiedIndex} was verified");
            s.Log.TruncateFrom(first);
            s.Persist.Truncated(first);
            PairRules.FollowLog(s);
        }

        Committing.AppendAndWrite(s, entries, commitIndex, fx);
    }

    private static void Refuse(RaftState s, PeerMessage.AppendEntries m, List<RaftEffect> fx)
    {
        if (m.PrevIndex <= m.MatchIndex && s.Recovery is null)
        {
            LogRecovery.Begin(s, $"the data directory is an older copy: entry {m.PrevIndex} was acknowledged to the leader and is missing", fx);
            return;
        }

        var hint = s.Log.LastIndexOfTermAtMost(m.PrevIndex, m.PrevTerm);
        fx.Add(new RaftEffect.Send(new PeerMessage.AppendReply(
            s.Id, m.From, s.Term, Accepted: false, m.PrevIndex, hint, s.Log.TermAt(hint))));
    }
}
