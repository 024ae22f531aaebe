using System.Diagnostics.CodeAnalysis;
using ActorEtcd.Messages;
using ActorEtcd.Raft;

namespace ActorEtcd.Requests;

/// <summary>
/// The commands that wait for their outcome, and which of them a leader change has lost. Invariant: at most one proposal of a command
/// can commit, because it is proposed again only when the previous one was refused or is known to be lost. Single owner: the request
/// batcher.
/// </summary>
internal sealed class PendingCommands
{
    private readonly Dictionary<ulong, Entry> _entries = [];
    private readonly Queue<(TimeSpan Deadline, ulong RequestId)> _deadlines = new();

    /// <summary>Commands whose term has ended, in the order of those terms.</summary>
    private readonly Queue<(long Term, ulong RequestId)> _undecided = new();

    private long _lastProposalOfEndedTerms;

    public int Count => _entries.Count;

    public long Bytes { get; private set; }

    public IEnumerable<Entry> All => _entries.Values;

    public UserShares Shares { get; } = new("writes in progress");

    /// <summary>Spares the batcher a lock for each message.</summary>
    public bool HasFreedTurns { get; set; }

    public Entry Add(PendingCommand command, TimeSpan now, TimeSpan timeout)
    {
        Bytes += command.Payload.Length;
        _deadlines.Enqueue((now + timeout, command.RequestId));
        return _entries[command.RequestId] = new Entry(command, now);
    }

    public Entry? Find(ulong requestId) => _entries.GetValueOrDefault(requestId);

    public bool TryRemove(ulong requestId, [NotNullWhen(true)] out Entry? entry)
    {
        if (!_entries.Remove(requestId, out entry))
        {
            return false;
        }

        Bytes -= entry.Command.Payload.Length;
        (entry.Command as TenantCommand)?.Release();
        if (entry.Turn is { } turn)
        {
            Shares.Leave(turn);
            HasFreedTurns = true;
        }

        return true;
    }

    /// <summary>Removes the next command whose deadline has passed, if any.</summary>
    public Entry? TakeOverdue(TimeSpan now)
    {
        while (_deadlines.TryPeek(out var first) && first.Deadline <= now)
        {
            if (TryRemove(_deadlines.Dequeue().RequestId, out var entry))
            {
                return entry;
            }
        }

        return null;
    }

    /// <summary>Records the term of the commands that were proposed in it.</summary>
    public void EndTerm(TermEnded ended)
    {
        var proposed = _entries.Values
            .Where(entry => entry.Proposal > _lastProposalOfEndedTerms && entry.Proposal <= ended.LastProposal);
        foreach (var entry in proposed.OrderBy(static entry => entry.Command.RequestId))
        {
            _undecided.Enqueue((ended.Term, entry.Command.RequestId));
        }

        _lastProposalOfEndedTerms = ended.LastProposal;
    }

    /// <summary>The next command that can no longer commit. The outcomes of all applied entries must have been removed before.</summary>
    public Entry? NextLost(long appliedTerm)
    {
        while (_undecided.TryPeek(out var first) && first.Term < appliedTerm)
        {
            if (Find(_undecided.Dequeue().RequestId) is { } entry)
            {
                return entry;
            }
        }

        return null;
    }

    internal sealed class Entry(PendingCommand command, TimeSpan submittedAt)
    {
        public PendingCommand Command { get; } = command;

        public TimeSpan SubmittedAt { get; } = submittedAt;

        /// <summary>The number of the proposal that carries the command; 0 while it waits to be proposed.</summary>
        public long Proposal { get; set; }

        /// <summary>Null unless the command takes a user's share.</summary>
        public UserShares.Turn? Turn { get; set; }
    }
}
