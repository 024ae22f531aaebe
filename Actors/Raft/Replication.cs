using System.Collections.Immutable;
using ActorEtcd.Log;
using ActorEtcd.Raft.Flow;

namespace ActorEtcd.Raft;

/// <summary>How the leader brings the followers' logs in line with its own.</summary>
internal static class Replication
{
    /// <summary>
    /// A probe carries no entries beyond this size. It is repeated at every heartbeat response, and heartbeats overtake it, so on a slow
    /// link the copies would pile up. The empty entry that opens a term always fits, so a member that is ahead sees an entry of this term.
    /// </summary>
    private const int ProbeBytesMax = 4096;

    public static void SendToAll(RaftState s, Leadership leading, List<RaftEffect> fx)
    {
        foreach (var progress in leading.Members)
        {
            TrySend(s, progress, fx);
        }
    }

    /// <summary>Sends as much as the follower's state and window allow.</summary>
    public static void TrySend(RaftState s, Progress progress, List<RaftEffect> fx)
    {
        if (progress.Id == s.Id)
        {
            return;
        }

        while (MaySend(s, progress) && !AwaitsDropped(s, progress))
        {
            if (progress.Next <= s.Log.BaseIndex)
            {
                SendCheckpoint(s, progress, fx);
                return;
            }

            if (progress.State == ProgressState.Probe)
            {
                var bytesMax = Math.Min(s.Settings.AppendBytesMax, ProbeBytesMax);
                var isDropped = progress.Next <= s.Log.DroppedIndex;
                var first = isDropped ? [] : s.Log.Slice(progress.Next, s.Log.LastIndex, bytesMax);
                SendEntries(s, progress, SizeOf(first) > ProbeBytesMax ? [] : first, fx);
                progress.ProbeSent = true;
                return;
            }

            SendEntries(s, progress, s.Log.Slice(progress.Next, s.Log.LastIndex, s.Settings.AppendBytesMax), fx);
        }
    }

    /// <summary>Whether the follower could take its next entry, if that were read from the WAL.</summary>
    public static bool AwaitsDropped(RaftState s, Progress progress) =>
        progress.Next <= s.Log.DroppedIndex && progress.Next > s.Log.BaseIndex
        && progress.State == ProgressState.Replicate && progress.Id != s.Id && MaySend(s, progress);

    public static void OnReply(
        RaftState s, Leadership leading, Progress progress, PeerMessage.AppendReply m, List<RaftEffect> fx)
    {
        progress.Window = m.Window ?? progress.Window;
        var isAfterTransferCheck = progress.State == ProgressState.Checkpoint && m.Index >= progress.CheckpointIndex;
        if (isAfterTransferCheck && !m.Accepted)
        {
            SendCheckpoint(s, progress, fx);
            return;
        }

        if (!m.Accepted)
        {
            var guess = s.Log.LastIndexOfTermAtMost(m.HintIndex, m.HintTerm);
            if (progress.Refused(m.Index, guess))
            {
                TrySend(s, progress, fx);
            }

            return;
        }

        if (m.Index > s.Log.LastIndex)
        {
            fx.Add(new RaftEffect.Ignore(
                m, $"it accepts {m.Index}, beyond the last entry {s.Log.LastIndex}", IsFault: true));
            return;
        }

        OnMatch(s, leading, progress, m.Index, fx);
    }

    /// <summary>The member durably holds the log up to the index.</summary>
    public static void OnMatch(
        RaftState s, Leadership leading, Progress progress, long index, List<RaftEffect> fx)
    {
        var moved = progress.Accepted(index);
        var isPastCheckpoint = progress.State == ProgressState.Checkpoint && progress.Match >= s.Log.BaseIndex;
        if (progress.State == ProgressState.Probe || isPastCheckpoint)
        {
            progress.BecomeReplicate();
        }

        if (moved)
        {
            progress.Offers.Reset();
            Committing.Count(s, leading, fx);
        }

        Transferring.OnProgress(s, progress, fx);
        TrySend(s, progress, fx);
    }

    /// <summary>
    /// Sends an empty append, which the follower rejects if an earlier one was lost. Heartbeats do not check the log,
    /// so a lost last append would otherwise stay missing until the next write. Read rounds cause thousands of
    /// heartbeat responses per second, so this is limited to once per heartbeat interval.
    /// </summary>
    public static void Nudge(RaftState s, Progress progress, List<RaftEffect> fx)
    {
        if (s.Now - progress.NudgedAt < s.Settings.HeartbeatInterval)
        {
            return;
        }

        progress.NudgedAt = s.Now;
        if (progress.Next <= s.Log.BaseIndex)
        {
            // The previous entry has been compacted, so probe again from the match index.
            progress.BecomeProbe();
            TrySend(s, progress, fx);
            return;
        }

        progress.SentCommit = s.Log.CommitIndex;
        fx.Add(new RaftEffect.Send(AppendAfter(s, progress, [])));
    }

    /// <summary>
    /// Finds out whether an offer was lost, without repeating its megabytes. An empty append queues behind the offer,
    /// and a follower refuses it only if it has no transfer in progress.
    /// </summary>
    public static void CheckTransfer(RaftState s, Progress progress, List<RaftEffect> fx)
    {
        progress.CheckpointAskedAt = s.Now;
        fx.Add(new RaftEffect.Send(Append(s, progress, Math.Max(progress.CheckpointIndex, s.Log.BaseIndex), [])));
    }

    /// <summary>
    /// The entries that the follower needs are gone from memory, so it gets the checkpoint. The entries after that must
    /// be back in memory first, or the follower would install it and still be too far behind to replicate. A member
    /// that does not respond is not sent one, because those entries would be loaded for nothing.
    /// </summary>
    public static void SendCheckpoint(RaftState s, Progress progress, List<RaftEffect> fx)
    {
        if (s.Now - progress.HeardAt > s.Settings.ElectionTimeout || !progress.Offers.IsDue(s.Now))
        {
            progress.ProbeSent = true;
            return;
        }

        if (s.Checkpoint is not { } manifest || manifest.Index < s.Log.BaseIndex)
        {
            // Replication resumes at the member's next heartbeat response. Meanwhile its match index keeps the base in place.
            progress.CheckpointFailed();
            LogRetention.Request(s, s.Leading!, fx);
            return;
        }

        progress.BecomeCheckpoint(manifest.Index, s.Now);
        progress.Offers.Offered(s.Now, s.Settings.HeartbeatInterval);
        fx.Add(new RaftEffect.Send(new PeerMessage.InstallSnapshot(s.Id, progress.Id, s.Term, manifest)));
    }

    private static bool MaySend(RaftState s, Progress progress) => progress.State switch
    {
        ProgressState.Probe => !progress.ProbeSent,
        ProgressState.Replicate => progress.Next <= s.Log.LastIndex
            && progress.InFlightAppends < s.Settings.InFlightAppendsMax
            && progress.InFlightBytes < s.Settings.InFlightBytesMax
            && FlowControl.HasRoom(s, progress),
        _ => false,
    };

    public static void SendEntries(
        RaftState s, Progress progress, ImmutableArray<LogEntry> entries, List<RaftEffect> fx)
    {
        fx.Add(new RaftEffect.Send(AppendAfter(s, progress, entries)));
        progress.SentCommit = s.Log.CommitIndex;
        if (progress.State == ProgressState.Replicate)
        {
            progress.Sent(entries[^1].Index, SizeOf(entries));
        }
    }

    private static long SizeOf(ImmutableArray<LogEntry> entries) => entries.Sum(static entry => entry.SizeBytes);

    private static PeerMessage.AppendEntries AppendAfter(
        RaftState s, Progress progress, ImmutableArray<LogEntry> entries) =>
        Append(s, progress, progress.Next - 1, entries);

    private static PeerMessage.AppendEntries Append(
        RaftState s, Progress progress, long prevIndex, ImmutableArray<LogEntry> entries)
    {
        var prevTerm = s.Log.TermAt(prevIndex);
        Invariant.Check(prevTerm >= 0, $"the term of entry {prevIndex} is not known, base is {s.Log.BaseIndex}");
        return new PeerMessage.AppendEntries(s.Id, progress.Id, s.Term, prevIndex, prevTerm, s.Log.CommitIndex, entries, progress.Match);
    }
}
