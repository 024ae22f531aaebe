using System.Collections.Immutable;

namespace ActorEtcd.Log;

/// <summary>
/// A durable fact about the Raft log of this member. All facts go through one persistence id in the order in
/// which Raft decided them; <see cref="LogState"/> folds them, live and on replay.
/// </summary>
internal closed record LogEvent
{
    private LogEvent()
    {
    }

    /// <summary>
    /// Entries were written after <paramref name="PrevIndex"/>, replacing any later ones; this is how the append-only journal records
    /// truncation. <paramref name="CommitIndex"/> is the commit index at the time of the write.
    /// </summary>
    public sealed record EntriesAppended(long PrevIndex, ImmutableArray<LogEntry> Entries, long CommitIndex)
        : LogEvent;

    /// <summary>The member's term and its vote in that term; none if it has not voted.</summary>
    public sealed record TermAndVoteChanged(long Term, MemberId Vote) : LogEvent;

    /// <summary>Everything up to this index is committed. Written lazily, because Raft can relearn the commit index.</summary>
    public sealed record CommitAdvanced(long Index) : LogEvent;

    /// <summary>A checkpoint fetched from the leader became the base of the log.</summary>
    public sealed record LogReset(CheckpointManifest Manifest) : LogEvent;
}

/// <summary>
/// The log's persistence snapshot: the checkpoint, and the term, vote and commit index at the time
/// it was saved, since the events that carried them are deleted afterwards.
/// </summary>
internal sealed record LogSnapshot(CheckpointManifest Manifest, long Term, MemberId Vote, long CommitIndex);
