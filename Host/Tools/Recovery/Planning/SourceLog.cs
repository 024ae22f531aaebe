using ActorEtcd.Log;

namespace ActorEtcd.Host.Tools.Recovery.Planning;

/// <summary>
/// The outline of a source's log. Terms and indexes alone prove nothing, because every copy of a cluster elects leaders
/// and writes. Two logs share an entry only if they have it from a leadership with the same nonce.
/// </summary>
/// <param name="Terms">Up to the last entry. Null for etcd, and for old snapshots and archives.</param>
internal sealed record SourceLog(ulong ClusterId, TermHistory? Terms, long LastTerm, long LastIndex, long CommitIndex)
{
    public static readonly SourceLog Unknown = new(0, null, 0, 0, 0);

    // No leader has written to it, so the cluster id determines its content.
    private bool IsInitial => LastTerm == 1;

    /// <summary>The index up to which both logs are proved to be equal; null if nothing is proved.</summary>
    public long? SharedWith(SourceLog other)
    {
        if (Terms is null || other.Terms is null || ClusterId != other.ClusterId)
        {
            return null;
        }

        if (IsInitial || other.IsInitial)
        {
            return Math.Min(EndOf(1), other.EndOf(1));
        }

        return Terms.Starts
            .Where(start => start.Nonce != 0 && other.Terms.StartOf(start.Term) == start)
            .Max(start => (long?)Math.Min(EndOf(start.Term), other.EndOf(start.Term)));
    }

    /// <summary>Whether this log has all of the other, apart from a tail that a later leader has replaced.</summary>
    public bool Covers(SourceLog other) => SharedWith(other) is { } shared
        && (shared == other.LastIndex
            || (other.CommitIndex <= shared && LastTerm > other.LastTerm && !RepeatsTermOf(other)));

    /// <summary>Whether both logs end with the same entry, and so must lead to the same state.</summary>
    public bool HasSameEnd(SourceLog other) => LastIndex == other.LastIndex && SharedWith(other) == LastIndex;

    /// <summary>Whether the logs have a common beginning, and different committed entries after it.</summary>
    public bool HasForkedFrom(SourceLog other) => SharedWith(other) is { } shared
        && (RepeatsTermOf(other) || Terms!.DiffersAt(shared + 1, other.Terms!))
        && Math.Min(CommitIndex, other.CommitIndex) > shared;

    /// <summary>A member saves its commit index lazily, so other sources may know a higher one.</summary>
    public SourceLog WithCommitsOf(IEnumerable<SourceLog> others) => this with
    {
        CommitIndex = others
            .Select(other => Math.Min(SharedWith(other) ?? 0, other.CommitIndex))
            .Append(CommitIndex)
            .Max(),
    };

    private bool RepeatsTermOf(SourceLog other)
        => Terms!.Starts.Any(start => other.Terms!.HasOtherLeader(start.Term, start.Nonce));

    private long EndOf(long term) => Terms!.Starts
        .Where(start => start.Term > term)
        .Select(static start => start.Index - 1)
        .FirstOrDefault(LastIndex);
}
