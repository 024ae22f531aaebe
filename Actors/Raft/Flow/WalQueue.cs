using System.Collections.Immutable;
using ActorEtcd.Log;

namespace ActorEtcd.Raft.Flow;

/// <summary>
/// Lets committed entries wait in the WAL instead of memory. It drops the data of the oldest once the log exceeds the
/// window, and reads it back in pieces for the apply actor, or for a follower that needs it.
/// <para>
/// Invariant: a dropped entry is committed, durable here and after the newest checkpoint. So nothing can replace it,
/// and the WAL has it.
/// </para>
/// </summary>
internal sealed class WalQueue(RaftState s)
{
    private const int PieceDivisor = 8;

    /// <summary>The read in progress. Entries after <c>Through</c> may be replaced while it runs.</summary>
    private (long After, long Through)? _reading;
    private TimeSpan _nextReadAt;

    /// <summary>The memory that the durable committed entries after the checkpoint keep without their data.</summary>
    public long OutlineBytes => Window.EntryOverheadBytes * Math.Max(0, DroppableIndex - CheckpointIndex);

    private long CheckpointIndex => s.Checkpoint?.Index ?? 0;

    private long DroppableIndex => Math.Min(s.Log.CommitIndex, s.Log.DurableIndex);

    /// <summary>Called after each input.</summary>
    public void Check(List<RaftEffect> fx)
    {
        DropExcess();
        if (s.Log.DroppedIndex == s.Log.BaseIndex)
        {
            return;
        }

        s.Log.Compact(Math.Min(s.Log.DroppedIndex, Math.Min(CheckpointIndex, s.Log.AppliedIndex)));
        if (_reading is null && s.Now >= _nextReadAt && WantedAfter() is { } after)
        {
            _reading = (after, s.Log.DroppedIndex);
            var bytesMax = Math.Min(s.Settings.WindowBytes / PieceDivisor, s.Settings.InFlightBytesMax);
            fx.Add(new RaftEffect.ReadEntries(after, s.Log.TermAt(after), bytesMax));
        }
    }

    public void OnRead(LogRead read, List<RaftEffect> fx)
    {
        var (after, through) = _reading ?? throw new InvariantViolatedException("entries were read without a request");
        _reading = null;
        if (read.Log?.Entries is not [_, ..] entries)
        {
            OnFailure(after, read.IsCorrupt, fx);
            return;
        }

        var piece = entries[..(int)Math.Min(entries.Length, through - after)];
        foreach (var entry in piece)
        {
            Invariant.Check(
                entry.Index <= s.Log.BaseIndex || s.Log.IsOutlineOf(entry),
                $"the WAL returned another entry {entry.Index}, of term {entry.Term}");
        }

        // The apply actor gets the whole piece or none of it, because each follower's next one may follow on too.
        var mayApply = Committing.MayApply(s);
        while (mayApply
            && Batch(piece, s.Log.ApplyingIndex + 1, s.Settings.ApplyBatchBytesMax) is { IsEmpty: false } batch)
        {
            Committing.Apply(s, batch, fx);
        }

        Committing.ApplyReady(s, fx);
        foreach (var progress in s.Leading?.Members ?? [])
        {
            while (Replication.AwaitsDropped(s, progress)
                && Batch(piece, progress.Next, s.Settings.AppendBytesMax) is { IsEmpty: false } batch)
            {
                Replication.SendEntries(s, progress, batch, fx);
            }

            Replication.TrySend(s, progress, fx);
        }
    }

    /// <summary>Like <see cref="RaftLog.Slice"/>, but empty unless the piece has that entry.</summary>
    private static ImmutableArray<LogEntry> Batch(ImmutableArray<LogEntry> piece, long from, long bytesMax)
    {
        if (from < piece[0].Index || from > piece[^1].Index)
        {
            return [];
        }

        var first = (int)(from - piece[0].Index);
        var (end, bytes) = (first + 1, piece[first].SizeBytes);
        while (end < piece.Length && (bytes += piece[end].SizeBytes) <= bytesMax)
        {
            end++;
        }

        return piece[first..end];
    }

    private void DropExcess()
    {
        // The entries with which a start seeds the log count as durable before they are. Any later write follows them.
        if (s.Persist.Acknowledged == 0)
        {
            return;
        }

        var log = s.Log;
        var first = Math.Max(log.BaseIndex, CheckpointIndex);
        var index = Math.Max(first, log.DroppedIndex);
        var bytes = (Window.EntryOverheadBytes * (index - first)) + log.OffsetAt(log.CommitIndex) - log.OffsetAt(index);

        // The other half is for what is read back.
        var bytesMax = s.Settings.DropsAboveBytes
            ?? s.Settings.WindowBytes / (log.DroppedIndex > log.AppliedIndex ? 2 : 1);
        while (bytes > bytesMax && index < DroppableIndex)
        {
            bytes -= log[++index].Data.Length;
            log.DropThrough(index);
        }
    }

    // A follower gets its next piece only after it has stored the last, which leaves the apply actor its turn.
    private long? WantedAfter()
    {
        foreach (var progress in s.Leading?.Members ?? [])
        {
            if (progress.InFlightAppends == 0 && Replication.AwaitsDropped(s, progress))
            {
                return progress.Next - 1;
            }
        }

        return s.Log.ApplyingIndex < s.Log.DroppedIndex && Committing.MayApply(s) ? s.Log.ApplyingIndex : null;
    }

    private void OnFailure(long after, bool isCorrupt, List<RaftEffect> fx)
    {
        _nextReadAt = s.Now + s.Settings.ElectionTimeout;
        if (isCorrupt && after >= s.Log.ApplyingIndex)
        {
            fx.Add(new RaftEffect.StopForUnreadableLog(after));
        }
        else if (isCorrupt)
        {
            // Only a follower needs them, and a checkpoint serves it too.
            s.Log.Compact(Math.Min(s.Log.AppliedIndex, s.Log.DurableIndex));
        }
    }
}
