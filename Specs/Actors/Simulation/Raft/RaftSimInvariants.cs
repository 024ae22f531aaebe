using System.Collections.Immutable;
using ActorEtcd.Log;
using ActorEtcd.Raft;
using ActorEtcd.Specs.Support.Simulation;

namespace ActorEtcd.Specs.Actors.Simulation.Raft;

/// <summary>What must hold at every step of every run, whatever fails.</summary>
internal sealed class RaftSimInvariants
{
    private readonly RaftSimWorld _world;
    private readonly List<(long Term, long CommittedIn)> _committed = [];
    private readonly Dictionary<long, ulong> _hashes = [];
    private readonly Dictionary<MemberId, (int RunNumber, long Commit, long Term)> _seen = [];
    private readonly Dictionary<long, long> _payloads = [];
    private readonly HashSet<long> _appliedAnywhere = [];
    private RaftSafety _safety;

    public RaftSimInvariants(RaftSimWorld world)
    {
        _world = world;
        _safety = new RaftSafety(world.Check);
        CommitMax = world.Bootstrap.Length;
        _committed.AddRange(world.Bootstrap.Select(static entry => (entry.Term, entry.Term)));
    }

    /// <summary>The greatest commit index of any member so far.</summary>
    public long CommitMax { get; private set; }

    public int Elections => _safety.Elections;

    public static ulong Hash(ulong seed, LogEntry entry)
    {
        var hash = (seed * 1099511628211UL) ^ (ulong)entry.Index;
        hash = (hash * 1099511628211UL) ^ (ulong)entry.Term ^ ((ulong)entry.Kind << 56);
        foreach (var b in entry.Data.Span)
        {
            hash = (hash * 1099511628211UL) ^ b;
        }

        return hash;
    }

    public void Stepped(RaftSimMember member, RaftState s)
    {
        if (member.IsGivenUp)
        {
            _world.Check(
                s.Role != RaftRole.Leader && s.Install is null && s.Log.LastIndex == s.InitialLastIndex && s.VerifiedIndex < s.Log.CommitIndex,
                $"member {member.Id} has a history that was given up, and leads or takes the leader's log");
            return;
        }

        if (member.IsFork)
        {
            _world.Check(s.Leader.IsNone || s.Leader == member.Id, $"member {member.Id} has run alone, and follows {s.Leader} undetected");
            return;
        }

        if (_seen.TryGetValue(member.Id, out var last) && last.RunNumber == member.RunNumber)
        {
            _world.Check(s.Log.CommitIndex >= last.Commit, $"member {member.Id}: commit {last.Commit} became {s.Log.CommitIndex}");
            _world.Check(s.Term >= last.Term, $"member {member.Id}: term {last.Term} became {s.Term}");
        }

        _seen[member.Id] = (member.RunNumber, s.Log.CommitIndex, s.Term);
        if (last.RunNumber != member.RunNumber || s.Log.CommitIndex > last.Commit)
        {
            Committed(member, s, from: last.RunNumber == member.RunNumber ? last.Commit : s.Log.BaseIndex);
        }

        if (s.Role == RaftRole.Leader)
        {
            Leads(member, s);
        }
    }

    public void Appended(RaftSimMember member, RaftState s, long prevIndex, ImmutableArray<LogEntry> entries)
    {
        if (!member.IsFork)
        {
            _safety.Appended(member.Id, prevIndex == 0 ? 0 : s.Log.TermAt(prevIndex), entries);
        }
    }

    public void Sent(RaftSimMember member, PeerMessage message)
    {
        // A member that does not know yet that it lost data may campaign in a term in which it voted. Its peers must drop that.
        // Two such members may also vote for each other, but they are no quorum.
        var isUnaware = member.HasLostLog && (message is PeerMessage.RequestVote
            || (message is PeerMessage.VoteReply && member.State!.Recovery is null && _world.Members[(int)message.To.Value - 1].HasLostLog));
        if (!member.IsFork && !isUnaware)
        {
            _safety.Sent(message, member.Disk.Durable);
        }
    }

    public void Recovered(RaftSimMember member) => _safety.Restarted(member.Id, member.Disk.Durable);

    public void Lost(RaftSimMember member) => _safety.Lost(member.Id);

    /// <summary>The operator has given up the history after this index, with its terms and votes.</summary>
    public void CutBack(long index)
    {
        _safety = new RaftSafety(_world.Check);
        CommitMax = index;
        _committed.RemoveRange((int)index, _committed.Count - (int)index);
        _appliedAnywhere.RemoveWhere(applied => applied > index);
        _hashes.Keys.Where(applied => applied > index).ToList().ForEach(applied => _hashes.Remove(applied));
        _payloads.Where(payload => payload.Value > index).ToList().ForEach(payload => _payloads.Remove(payload.Key));
    }

    /// <summary>Says whether it is the first to apply a change of the group.</summary>
    public bool Applied(RaftSimMember member, LogEntry entry, ulong hash)
    {
        if (member.IsFork)
        {
            return false;
        }

        CheckHash(member, entry.Index, hash);
        var isFirst = _appliedAnywhere.Add(entry.Index);
        if (isFirst && entry.Kind == EntryKind.Command)
        {
            var payload = BitConverter.ToInt64(entry.Data.Span);
            _world.Check(_payloads.TryAdd(payload, entry.Index), $"proposal {payload} was applied twice, again at {entry.Index}");
        }

        return isFirst && entry.Kind == EntryKind.ConfigurationChange;
    }

    public bool HasAllCommitted(RaftSimMember member) => member.Disk.Durable is var log
        && (log.BaseIndex >= CommitMax || (log.LastIndex >= CommitMax && log.TermAt(CommitMax) == _committed[^1].Term));

    public bool IsApplied(long payload) => _payloads.ContainsKey(payload);

    /// <summary>State machine safety: the history up to an index is the same on every member.</summary>
    public void CheckHash(RaftSimMember member, long index, ulong hash)
    {
        if (!_hashes.TryAdd(index, hash))
        {
            _world.Check(_hashes[index] == hash, $"member {member.Id}: the state at {index} differs from another member's");
        }
    }

    public void Ignored(RaftEffect.Ignore e)
    {
        _world.Check(!e.IsFault, $"member {e.Message.To}: {e.Reason}");
    }

    private void Committed(RaftSimMember member, RaftState s, long from)
    {
        for (var index = CommitMax + 1; index <= s.Log.CommitIndex; index++)
        {
            var term = s.Log.TermAt(index);
            _world.Check(term >= 0, $"member {member.Id}: committed {index} without having it");
            _committed.Add((term, s.Term));
            CommitMax = index;
            _world.Pair?.CheckAdmitted();
            if (!_world.Members.Any(static other => other.HasLostLog))
            {
                CheckQuorumHas(member, RaftSafety.ConfigurationBefore(s, index), index, term);
            }
        }

        for (var index = Math.Max(s.Log.BaseIndex, from) + 1; index <= s.Log.CommitIndex; index++)
        {
            _world.Check(
                s.Log.TermAt(index) == _committed[(int)index - 1].Term,
                $"member {member.Id}: committed {index} of term {s.Log.TermAt(index)}, others of {_committed[(int)index - 1].Term}");
        }
    }

    /// <summary>What is committed is on a majority of disks at that moment, or on the holder's.</summary>
    private void CheckQuorumHas(RaftSimMember member, RaftConfiguration group, long index, long term)
    {
        if (_world.Pair?.Arbiter.HolderOf(group.Epoch) == member.Id && HasAllCommitted(member))
        {
            return;
        }

        var held = Quorum.Reached(group, _world.Members, static (members, id) =>
        {
            var durable = members[(int)id.Value - 1].Disk.Durable;
            return Math.Max(durable.BaseIndex, durable.LastIndex);
        });
        _world.Check(held >= index, $"member {member.Id}: committed {index} of term {term}, a majority of {group} holds {held}");
    }

    /// <summary>
    /// Election safety and leader completeness: a leader has everything that was committed in earlier terms.
    /// </summary>
    private void Leads(RaftSimMember member, RaftState s)
    {
        if (!_safety.Leads(member.Id, s.Term))
        {
            return;
        }

        for (var index = s.Log.FirstIndex; index <= _committed.Count; index++)
        {
            var (term, committedIn) = _committed[(int)index - 1];
            _world.Check(
                committedIn >= s.Term || s.Log.TermAt(index) == term,
                $"member {member.Id} leads term {s.Term} without entry {index}, committed in term {committedIn}");
        }
    }
}
