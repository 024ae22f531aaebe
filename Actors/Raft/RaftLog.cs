using System.Collections.Immutable;
using System.Runtime.InteropServices;
using ActorEtcd.Log;

namespace ActorEtcd.Raft;

/// <summary>
/// The entries that Raft holds in memory and how far each of its stages has come.
/// Invariant: base &lt;= applied &lt;= applying &lt;= commit &lt;= last, and commit never goes back.
/// Also base &lt;= dropped &lt;= commit.
/// Single owner: the Raft state of one member.
/// </summary>
internal sealed class RaftLog
{
    /// <summary>The term of the entries that create a cluster. No leader writes in it.</summary>
    public const long BootstrapTerm = 1;

    private LogEntry[] _entries = new LogEntry[64];

    /// <summary>For each entry, its <see cref="OffsetAt"/>.</summary>
    private long[] _offsets = new long[64];
    private long _baseOffset;
    private long _droppedIndex;

    /// <summary>Stands in for every dropped entry of the newest such term.</summary>
    private LogEntry _outline = new(0, 0, EntryKind.Command, default);
    private int _head;
    private int _count;
    private ImmutableArray<LogEntry> _shared = [];

    public RaftLog(long baseIndex, long baseTerm, TermHistory? terms = null)
    {
        BaseIndex = baseIndex;
        BaseTerm = baseTerm;
        CommitIndex = ApplyingIndex = AppliedIndex = DurableIndex = baseIndex;
        Terms = terms ?? TermHistory.From(baseIndex, baseTerm);
    }

    /// <summary>The last entry that is not held any more; its term is still known. 0 before the first entry.</summary>
    public long BaseIndex { get; private set; }

    public long BaseTerm { get; private set; }

    /// <summary>
    /// Of the entries up to here, only the terms, the sizes and the configuration changes are held; see
    /// <see cref="Flow.WalQueue"/>.
    /// </summary>
    public long DroppedIndex => Math.Max(_droppedIndex, BaseIndex);

    public long FirstIndex => BaseIndex + 1;

    public long LastIndex => BaseIndex + _count;

    public long LastTerm => _count == 0 ? BaseTerm : _entries[_head + _count - 1].Term;

    public TermHistory Terms { get; private set; }

    /// <summary>It has neither a checkpoint nor an entry of a leader.</summary>
    public bool IsEmpty => BaseIndex == 0 && LastTerm <= BootstrapTerm;

    /// <summary>Everything up to here is durable on a quorum. Invariant: grows only.</summary>
    public long CommitIndex { get; private set; }

    /// <summary>Everything up to here went to the apply actor.</summary>
    public long ApplyingIndex { get; private set; }

    /// <summary>Everything up to here was applied, as the apply actor says.</summary>
    public long AppliedIndex { get; private set; }

    /// <summary>Everything up to here is on this member's disk. Goes back only when a conflict truncates.</summary>
    public long DurableIndex { get; private set; }

    /// <summary>The bytes of all entries held.</summary>
    public long SizeBytes { get; private set; }

    /// <summary>The bytes of entries beyond the commit index.</summary>
    public long UncommittedBytes { get; private set; }

    /// <summary>The entry, or its outline up to <see cref="DroppedIndex"/>.</summary>
    public LogEntry this[long index]
    {
        get
        {
            Invariant.Check(
                index > BaseIndex && index <= LastIndex, $"entry {index} is not in ({BaseIndex}, {LastIndex}]");
            return _entries[_head + (int)(index - BaseIndex - 1)];
        }
    }

    /// <summary>
    /// The difference of two offsets is what the entries between them cost a <see cref="Window"/>. An index outside the
    /// log counts as its nearer end.
    /// </summary>
    public long OffsetAt(long index) => Math.Min(index - BaseIndex, _count) is > 0 and var position
        ? _offsets[_head + (int)position - 1]
        : _baseOffset;

    /// <summary>The term of the entry, or -1 when the log does not know it.</summary>
    public long TermAt(long index)
    {
        if (index == BaseIndex)
        {
            return BaseTerm;
        }

        return index < BaseIndex || index > LastIndex ? -1 : this[index].Term;
    }

    public bool Matches(long index, long term) => TermAt(index) == term;

    /// <summary>
    /// Whether a log with this entry differs from the committed part of this one. Terms never fall along a log, so that shows even where
    /// the entries are not held any more.
    /// </summary>
    public bool Contradicts(long index, long term) => index < BaseIndex ? term > BaseTerm : index <= CommitIndex && !Matches(index, term);

    /// <summary>Whether a log that ends like this has everything that this one may have committed.</summary>
    public bool IsUpToDate(long lastIndex, long lastTerm) =>
        lastTerm > LastTerm || (lastTerm == LastTerm && lastIndex >= LastIndex);

    /// <summary>
    /// The last index not after <paramref name="index"/> whose term is at most <paramref name="term"/>.
    /// </summary>
    public long LastIndexOfTermAtMost(long index, long term)
    {
        var guess = Math.Min(index, LastIndex);
        while (guess > BaseIndex && this[guess].Term > term)
        {
            guess--;
        }

        return guess;
    }

    public void Append(ImmutableArray<LogEntry> entries)
    {
        foreach (var entry in entries)
        {
            Invariant.Check(entry.Index == LastIndex + 1, $"entry {entry.Index} does not follow {LastIndex}");
            Invariant.Check(entry.Term >= LastTerm, $"entry {entry.Index}: term {entry.Term} after {LastTerm}");
            Terms = Terms.After(entry);
            EnsureCapacity();
            _entries[_head + _count] = entry;
            _offsets[_head + _count] = OffsetAt(LastIndex) + Window.CostOf(entry.Data);
            _count++;
            SizeBytes += entry.SizeBytes;
            UncommittedBytes += entry.SizeBytes;
        }

        _shared = entries;
    }

    /// <summary>Removes the entry at the index and all that follow, because the leader's log differs there.</summary>
    public void TruncateFrom(long index)
    {
        Invariant.Check(index > CommitIndex, $"truncation at {index} would remove commit {CommitIndex}");
        while (LastIndex >= index)
        {
            ref var last = ref _entries[_head + _count - 1];
            SizeBytes -= last.SizeBytes;
            UncommittedBytes -= last.SizeBytes;
            last = null!;
            _count--;
        }

        DurableIndex = Math.Min(DurableIndex, LastIndex);
        Terms = Terms.Before(index);
        _shared = [];
    }

    /// <summary>
    /// Entries from an index on, at most so many bytes but at least one entry when there is any. The newest
    /// batch is handed out as it came in, so that several followers and the disk share one array.
    /// </summary>
    public ImmutableArray<LogEntry> Slice(long from, long to, long bytesMax)
    {
        if (from > to)
        {
            return [];
        }

        Invariant.Check(from > DroppedIndex, $"entry {from} is not in memory, which begins after {DroppedIndex}");
        var bytes = 0L;
        var count = 0;
        for (var index = from; index <= to; index++)
        {
            bytes += this[index].SizeBytes;
            if (count > 0 && bytes > bytesMax)
            {
                break;
            }

            count++;
        }

        if (_shared.Length == count && _shared[0].Index == from)
        {
            return _shared;
        }

        var slice = new LogEntry[count];
        Array.Copy(_entries, _head + (int)(from - BaseIndex - 1), slice, 0, count);
        return ImmutableCollectionsMarshal.AsImmutableArray(slice);
    }

    public void CommitTo(long index)
    {
        Invariant.Check(index >= CommitIndex, $"commit {CommitIndex} would go back to {index}");
        Invariant.Check(index <= LastIndex, $"commit {index} is beyond the last entry {LastIndex}");
        for (var committed = CommitIndex + 1; committed <= index; committed++)
        {
            UncommittedBytes -= this[committed].SizeBytes;
        }

        CommitIndex = index;
    }

    public void ApplyingTo(long index)
    {
        Invariant.Check(
            index >= ApplyingIndex && index <= CommitIndex,
            $"applying {ApplyingIndex} cannot become {index} with commit {CommitIndex}");
        ApplyingIndex = index;
    }

    public void AppliedTo(long index)
    {
        Invariant.Check(
            index >= AppliedIndex && index <= ApplyingIndex,
            $"applied {AppliedIndex} cannot become {index} with applying {ApplyingIndex}");
        AppliedIndex = index;
    }

    public void DurableTo(long index)
    {
        Invariant.Check(index <= LastIndex, $"durable {index} is beyond the last entry {LastIndex}");
        DurableIndex = Math.Max(DurableIndex, index);
    }

    /// <summary>Keeps only the outlines of the entries up to the index.</summary>
    public void DropThrough(long index)
    {
        Invariant.Check(
            index <= CommitIndex && index <= DurableIndex,
            $"entry {index} cannot be dropped with commit {CommitIndex} and durable {DurableIndex}");
        for (_droppedIndex = DroppedIndex; _droppedIndex < index; _droppedIndex++)
        {
            ref var entry = ref _entries[_head + (int)(_droppedIndex - BaseIndex)];
            if (entry.Kind != EntryKind.ConfigurationChange)
            {
                SizeBytes -= entry.Data.Length;
                entry = _outline = _outline.Term == entry.Term ? _outline : _outline with { Term = entry.Term };
            }
        }
    }

    public bool IsOutlineOf(LogEntry entry) => Matches(entry.Index, entry.Term)
        && OffsetAt(entry.Index) - OffsetAt(entry.Index - 1) == Window.CostOf(entry.Data);

    /// <summary>The base index that keeps the newest entries up to a checkpoint, which slow followers are likely to need.</summary>
    public long BaseToKeep(long checkpointIndex, long keepEntries, long keepBytes)
    {
        var target = Math.Min(checkpointIndex, AppliedIndex);
        var kept = 0L;
        var keptEntries = 0;
        while (target > BaseIndex && keptEntries < keepEntries && kept + this[target].SizeBytes <= keepBytes)
        {
            kept += this[target].SizeBytes;
            keptEntries++;
            target--;
        }

        return target;
    }

    /// <summary>Forgets the entries up to an applied index.</summary>
    public void Compact(long target)
    {
        if (target <= BaseIndex)
        {
            return;
        }

        BaseTerm = this[target].Term;
        _baseOffset = OffsetAt(target);
        var removed = (int)(target - BaseIndex);
        for (var i = 0; i < removed; i++)
        {
            SizeBytes -= _entries[_head + i].SizeBytes;
        }

        Array.Clear(_entries, _head, removed);
        _head += removed;
        _count -= removed;
        BaseIndex = target;
    }

    /// <summary>Takes back forgotten entries from a copy of this log. False if the copy does not lead up to the base.</summary>
    public bool TryRestore(LogRecovered stored)
    {
        var missing = BaseIndex - stored.BaseIndex;
        if (missing <= 0)
        {
            return true;
        }

        if (missing > stored.Entries.Length || stored.Entries[(int)missing - 1].Term != BaseTerm)
        {
            return false;
        }

        var restored = stored.Entries[..(int)missing];
        var dropped = DroppedIndex > BaseIndex ? DroppedIndex : 0;
        _entries = [.. restored, .. _entries.AsSpan(_head, _count)];
        var offset = _baseOffset -= restored.Sum(static entry => Window.CostOf(entry.Data));
        var offsets = restored.Select(entry => offset += Window.CostOf(entry.Data));
        _offsets = [.. offsets, .. _offsets.AsSpan(_head, _count)];
        (_head, _count, BaseIndex, BaseTerm) = (0, _entries.Length, stored.BaseIndex, stored.BaseTerm);
        SizeBytes += restored.Sum(static entry => entry.SizeBytes);

        // The dropped entries must stay the oldest.
        _droppedIndex = 0;
        DropThrough(dropped);
        return true;
    }

    /// <summary>
    /// The state now comes from a checkpoint. Entries after it survive only if the log agrees with it.
    /// </summary>
    public void Reset(long index, long term, TermHistory? terms)
    {
        Invariant.Check(index > ApplyingIndex, $"checkpoint {index} is not beyond {ApplyingIndex}, already applying");
        if (Matches(index, term))
        {
            CommitTo(Math.Max(CommitIndex, index));
            ApplyingIndex = AppliedIndex = index;
            DurableIndex = Math.Max(DurableIndex, index);
            Compact(BaseToKeep(index, keepEntries: 0, keepBytes: 0));
            return;
        }

        Invariant.Check(index > CommitIndex, $"checkpoint {index} of term {term} contradicts commit {CommitIndex}");
        Array.Clear(_entries, _head, _count);
        _head = _count = 0;
        _shared = [];
        SizeBytes = UncommittedBytes = 0;
        BaseIndex = index;
        BaseTerm = term;
        Terms = terms ?? TermHistory.From(index, term);
        CommitIndex = ApplyingIndex = AppliedIndex = DurableIndex = index;
    }

    private void EnsureCapacity()
    {
        if (_head + _count < _entries.Length)
        {
            return;
        }

        var target = _count * 2 > _entries.Length ? new LogEntry[_entries.Length * 2] : _entries;
        Array.Copy(_entries, _head, target, 0, _count);
        if (ReferenceEquals(target, _entries))
        {
            Array.Clear(_entries, _count, _head);
        }

        var offsets = target.Length > _offsets.Length ? new long[target.Length] : _offsets;
        Array.Copy(_offsets, _head, offsets, 0, _count);
        (_entries, _offsets) = (target, offsets);
        _head = 0;
    }
}
