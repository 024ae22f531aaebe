using System.Collections.Immutable;
using ActorEtcd.Log;

namespace ActorEtcd.Raft.Health;

/// <summary>
/// Remembers when this member, as the leader, appended the entries that it has not applied yet. No member can have committed them
/// earlier, however late this one hears of it.
/// </summary>
internal sealed class AppendTimes
{
    private readonly Queue<(long First, long Last, TimeSpan At)> _appends = new();
    private long _term;

    public void Note(ImmutableArray<LogEntry> entries, TimeSpan now)
    {
        if (entries[0].Term != _term)
        {
            _term = entries[0].Term;
            _appends.Clear();
        }

        _appends.Enqueue((entries[0].Index, entries[^1].Index, now));
    }

    /// <summary>The first of these committed entries that this member appended, and when; null if there is none.</summary>
    public (long Index, TimeSpan At)? FirstOf(ImmutableArray<LogEntry> committed)
    {
        while (_appends.TryPeek(out var old) && old.Last < committed[0].Index)
        {
            _appends.Dequeue();
        }

        if (!_appends.TryPeek(out var append) || append.First > committed[^1].Index)
        {
            return null;
        }

        // A later leader may have replaced the entry with one that it had committed before this append. The time of the
        // append would then be later than that commit, and no longer a lower bound.
        var entry = committed[(int)Math.Max(0, append.First - committed[0].Index)];
        return entry.Term == _term ? (entry.Index, append.At) : null;
    }
}
