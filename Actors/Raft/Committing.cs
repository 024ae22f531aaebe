using System.Collections.Immutable;
using ActorEtcd.Log;
using ActorEtcd.Raft.Arbiter;

namespace ActorEtcd.Raft;

/// <summary>Appends entries, advances the commit index and passes committed entries to the apply actor.</summary>
internal static class Committing
{
    /// <summary>
    /// Writes the entries together with <paramref name="commitIndex"/>. A leader proposes a membership change only
    /// after the previous one is committed, so a member that holds the second knows, even after a crash, that the first
    /// is committed. Otherwise it could campaign with a configuration that is two changes old. A quorum of that one
    /// need not overlap with a current quorum, so a term could get two leaders.
    /// </summary>
    public static void AppendAndWrite(
        RaftState s, ImmutableArray<LogEntry> entries, long commitIndex, List<RaftEffect> fx)
    {
        var (prevIndex, prevBytes) = (s.Log.LastIndex, s.Log.SizeBytes);
        s.Log.Append(entries);
        if (entries.Any(static entry => entry.Kind == EntryKind.ConfigurationChange))
        {
            PairRules.FollowLog(s);
        }

        s.Leading?.Pace.Appended(s.Now);
        s.WrittenCommit = commitIndex;
        fx.Add(new RaftEffect.WriteEntries(
            s.Persist.Request(s.Log.LastIndex, s.Log.SizeBytes - prevBytes, s.Now), prevIndex, entries, commitIndex));
    }

    /// <summary>
    /// Commits what a quorum holds, if it is of this term: an older entry on a quorum can still be
    /// overwritten, and is committed only by a newer one above it.
    /// </summary>
    public static void Count(RaftState s, Leadership leading, List<RaftEffect> fx)
    {
        var reached = Quorum.Reached(s.EffectiveVoters, leading, static (l, id) => l.Find(id)?.Match ?? 0);
        var index = leading.CommitLimit == 0 ? reached : Math.Min(reached, leading.CommitLimit);
        if (index <= s.Log.CommitIndex || s.Log.TermAt(reached) != s.Term)
        {
            return;
        }

        CommitTo(s, index, fx);
        leading.Pace.Committed(s.Now);
        if (leading.Reads.IsRoundOut || leading.Reads.Waiting.Count > 0)
        {
            Reads.Complete(s, leading, fx);
        }
    }

    public static void CommitTo(RaftState s, long index, List<RaftEffect> fx)
    {
        s.Log.CommitTo(index);
        s.Backoff.Reset();
        ApplyReady(s, fx);
        Reads.CompleteForwarded(s, fx);
    }

    /// <summary>Hands committed entries to the apply actor in bounded batches, bounded in flight.</summary>
    public static void ApplyReady(RaftState s, List<RaftEffect> fx)
    {
        while (s.Log.ApplyingIndex < s.Log.CommitIndex && s.Log.ApplyingIndex >= s.Log.DroppedIndex && MayApply(s))
        {
            Apply(s, s.Log.Slice(s.Log.ApplyingIndex + 1, s.Log.CommitIndex, s.Settings.ApplyBatchBytesMax), fx);
        }
    }

    public static bool MayApply(RaftState s) =>
        s.ApplyingBytes < s.Settings.ApplyBytesMax && s.Install is not { IsInstalling: true };

    public static void Apply(RaftState s, ImmutableArray<LogEntry> batch, List<RaftEffect> fx)
    {
        var bytes = batch.Sum(static entry => entry.SizeBytes);
        s.Log.ApplyingTo(batch[^1].Index);
        s.Applying.Enqueue((batch[^1].Index, bytes));
        s.ApplyingBytes += bytes;
        fx.Add(new RaftEffect.Apply(batch, s.Log.CommitIndex));
    }

    public static void Applied(RaftState s, long index, List<RaftEffect> fx)
    {
        if (index <= s.Log.AppliedIndex)
        {
            return;
        }

        s.Log.AppliedTo(index);
        if (s.Pair is { ChangeIndex: > 0, Named.Count: > 0 })
        {
            // The member list may have refused a change, which leaves the configuration as it was.
            PairRules.FollowLog(s);
        }

        while (s.Applying.TryPeek(out var oldest) && oldest.LastIndex <= index)
        {
            s.ApplyingBytes -= oldest.Bytes;
            s.Applying.Dequeue();
        }

        if (s.Leading is { CommitLimit: > 0 } leading && index >= leading.CommitLimit)
        {
            leading.CommitLimit = 0;
            Count(s, leading, fx);
        }

        ApplyReady(s, fx);
    }

    /// <summary>
    /// Appends record the commit index at no extra cost. It gets a separate write only after a heartbeat interval without appends.
    /// </summary>
    public static void WriteCommitWhenIdle(RaftState s, List<RaftEffect> fx)
    {
        var isIdle = s.Persist.IsIdle && s.WriteAtHeartbeat == s.Persist.Requested;
        s.WriteAtHeartbeat = s.Persist.Requested;
        if (isIdle && s.Log.CommitIndex > s.WrittenCommit && s.Log.DurableIndex >= s.Log.CommitIndex)
        {
            s.WrittenCommit = s.Log.CommitIndex;
            fx.Add(new RaftEffect.WriteCommit(s.Log.CommitIndex));
        }
    }
}
