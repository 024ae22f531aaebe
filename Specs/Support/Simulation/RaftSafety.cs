using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using ActorEtcd.Log;
using ActorEtcd.Raft;

namespace ActorEtcd.Specs.Support.Simulation;

/// <summary>The safety properties of Raft that both simulators check: election safety, log matching and durability of promises.</summary>
/// <param name="check">Fails the run with the message unless the condition holds.</param>
internal sealed class RaftSafety(Action<bool, string> check)
{
    private readonly Dictionary<long, MemberId> _leaders = [];
    private readonly Dictionary<(MemberId Voter, long Term), MemberId> _votes = [];
    private readonly HashSet<(MemberId Voter, long Term)> _lostVotes = [];
    private readonly Dictionary<(long Index, long Term), (long PrevTerm, uint Content)> _entries = [];
    private readonly Dictionary<MemberId, (long Term, long Index, MemberId Vote)> _promised = [];

    /// <summary>The context of a change that the Raft simulator, which has no member list, refuses to apply.</summary>
    public static Bytes Refused { get; } = "refused";

    /// <summary>The context of a promotion. As in the member list, it applies only to a learner.</summary>
    public static Bytes Promotion { get; } = "promotion";

    public int Elections => _leaders.Count;

    public static RaftConfiguration Apply(RaftConfiguration group, LogEntry change) =>
        IsRefused(group, change) ? group : ConfigurationTransition.Apply(group, change);

    public static uint ContentOf(LogEntry entry) => Crc32C.Append((uint)entry.Kind, entry.Data.Span);

    /// <summary>The configuration with which a member starts from this log.</summary>
    public static RaftConfiguration ConfigurationOf(LogRecovered log) => log.Entries
        .Where(entry => entry.Index <= log.CommitIndex && entry.Kind == EntryKind.ConfigurationChange)
        .Aggregate(log.Manifest?.Configuration ?? RaftConfiguration.Empty, Apply);

    /// <summary>
    /// The configuration whose quorum must hold an entry: that after all earlier changes. A follower can commit an
    /// announced entry before it has applied them.
    /// </summary>
    public static RaftConfiguration ConfigurationBefore(RaftState s, long index)
    {
        var group = s.Configuration;
        for (var earlier = s.Log.AppliedIndex + 1; earlier < index; earlier++)
        {
            if (s.Log[earlier] is { Kind: EntryKind.ConfigurationChange } change)
            {
                group = Apply(group, change);
            }
        }

        return group;
    }

    /// <summary>Whether the member is the only voter of this log, with and without its uncommitted entries.</summary>
    public static bool StartsAlone(LogRecovered log, MemberId member) =>
        ConfigurationOf(log).IsSoleVoter(member) && ConfigurationOf(log with { CommitIndex = long.MaxValue }).IsSoleVoter(member);

    /// <summary>A term has at most one leader. Returns whether this is the first time that it is seen.</summary>
    public bool Leads(MemberId member, long term)
    {
        bool isNew = _leaders.TryAdd(term, member);
        if (_leaders[term] != member)
        {
            check(false, $"{_leaders[term]} and {member} both lead in term {term}");
        }

        return isNew;
    }

    /// <summary>Log matching: index and term determine the content and, by induction, all earlier entries.</summary>
    /// <param name="prevTerm">The term of the entry before these; negative if it is unknown.</param>
    public void Appended(MemberId member, long prevTerm, ImmutableArray<LogEntry> entries)
    {
        foreach (LogEntry entry in entries)
        {
            uint content = ContentOf(entry);
            var known = _entries.GetValueOrDefault((entry.Index, entry.Term), (PrevTerm: prevTerm, Content: content));
            Check(
                known.Content == content && (prevTerm < 0 || known.PrevTerm < 0 || known.PrevTerm == prevTerm),
                $"member {member}: entry {entry.Index} of term {entry.Term} differs from another member's");
            _entries[(entry.Index, entry.Term)] = (Math.Max(known.PrevTerm, prevTerm), content);
            prevTerm = entry.Term;
        }
    }

    /// <summary>Votes and acknowledgements are durable before they are sent, and a member votes once in a term.</summary>
    public void Sent(PeerMessage message, LogState durable)
    {
        switch (message)
        {
            case PeerMessage.VoteReply { Granted: true } m:
                Voted(m.From, m.Term, m.To, durable);
                break;
            case PeerMessage.RequestVote m:
                Voted(m.From, m.Term, m.From, durable);
                break;
            case PeerMessage.AppendReply { Accepted: true } m:
                Check(
                    durable.Term > m.Term || (durable.Term == m.Term && durable.LastIndex >= m.Index),
                    $"member {m.From}: acknowledged {m.Index} in term {m.Term}, but the disk has {durable.LastIndex} in term {durable.Term}");
                Promised(m.From, m.Term, m.Index, MemberId.None);
                break;
            case PeerMessage.InstallSnapshotReply { Installed: true } m:
                check(durable.LastIndex >= m.Index, $"member {m.From}: installed {m.Index}, but the disk has {durable.LastIndex}");
                break;
            case PeerMessage.AppendEntries or PeerMessage.Heartbeat or PeerMessage.InstallSnapshot:
                Leads(message.From, message.Term);
                break;
            default:
                break;
        }
    }

    /// <summary>A restarted member still has its last vote and the entries that it acknowledged.</summary>
    public void Restarted(MemberId member, LogState durable)
    {
        var (term, index, vote) = _promised.GetValueOrDefault(member);
        check(durable.Term >= term, $"member {member}: voted or acknowledged in term {term} and restarted in term {durable.Term}");
        if (durable.Term == term)
        {
            check(vote.IsNone || durable.Vote == vote, $"member {member}: voted for {vote} in term {term} and restarted with {durable.Vote}");
            check(durable.LastIndex >= index, $"member {member}: acknowledged {index} in term {term} and restarted with {durable.LastIndex}");
        }
    }

    /// <summary>The member has lost data. Its votes for others still count; its own candidacies ended with its process.</summary>
    public void Lost(MemberId member)
    {
        _promised.Remove(member);
        foreach (var vote in _votes.Where(vote => vote.Key.Voter == member && vote.Value == member).ToArray())
        {
            _votes.Remove(vote.Key);
        }

        _lostVotes.UnionWith(_votes.Keys.Where(vote => vote.Voter == member));
        ForgetUnknownCandidacies();
    }

    /// <summary>A forced member may use the terms and indexes again that only the others had reached.</summary>
    public void Forced()
    {
        _leaders.Clear();
        _entries.Clear();
    }

    // Formats the message only on failure.
    private void Check(bool condition, [InterpolatedStringHandlerArgument(nameof(condition))] ref InvariantMessage message) => check(condition, message.ToString());

    // No peer can report a candidacy that has not won, once the candidate and all of its voters have lost their data.
    private void ForgetUnknownCandidacies()
    {
        var unknown = _votes.GroupBy(static vote => (Candidate: vote.Value, vote.Key.Term), static vote => vote.Key)
            .Where(votes => !_leaders.ContainsKey(votes.Key.Term) && votes.All(_lostVotes.Contains));
        foreach (var vote in unknown.SelectMany(static votes => votes).ToArray())
        {
            _votes.Remove(vote);
            _lostVotes.Remove(vote);
        }
    }

    private void Voted(MemberId voter, long term, MemberId candidate, LogState durable)
    {
        check(
            durable.Term > term || (durable.Term == term && durable.Vote == candidate),
            $"member {voter}: the vote for {candidate} in term {term} was sent before it was durable ({durable.Vote} in {durable.Term})");
        _votes.TryAdd((voter, term), candidate);
        check(_votes[(voter, term)] == candidate, $"member {voter}: voted for {_votes[(voter, term)]} and {candidate} in term {term}");
        _lostVotes.Remove((voter, term));
        Promised(voter, term, 0, candidate);
    }

    private void Promised(MemberId member, long term, long index, MemberId vote)
    {
        var last = _promised.GetValueOrDefault(member);
        if (term > last.Term)
        {
            _promised[member] = (term, index, vote);
        }
        else if (term == last.Term)
        {
            _promised[member] = (term, Math.Max(last.Index, index), last.Vote.IsNone ? vote : last.Vote);
        }
    }

    private static bool IsRefused(RaftConfiguration group, LogEntry change)
    {
        var isPromotion = change.Data.Span.IndexOf(Promotion.Span) >= 0;
        return isPromotion
            ? !group.IsLearner(ConfigurationChangeCodec.Decode(change.Data).Member)
            : change.Data.Span.IndexOf(Refused.Span) >= 0;
    }
}
