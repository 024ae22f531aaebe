using System.Collections.Immutable;
using ActorEtcd.Dispatch;

namespace ActorEtcd.Log;

/// <summary>Raft to log: send write acknowledgements and checkpoint notifications to the sender.</summary>
internal sealed record AttachRaft : INodeMessage
{
    public static readonly AttachRaft Instance = new();

    private AttachRaft()
    {
    }
}

/// <summary>Raft to log: write these entries after <paramref name="PrevIndex"/>, replacing any later ones.</summary>
internal sealed record PersistEntries(
    long Sequence, long PrevIndex, ImmutableArray<LogEntry> Entries, long CommitIndex) : INodeMessage;

/// <summary>Raft to log: the member entered this term or gave this vote.</summary>
internal sealed record PersistTermAndVote(long Sequence, long Term, MemberId Vote) : INodeMessage;

/// <summary>Raft to log: record the commit index. Not acknowledged.</summary>
internal sealed record PersistCommit(long Index) : INodeMessage;

/// <summary>
/// Log actor to raft: every write of the Persist messages numbered up to and including
/// <paramref name="Sequence"/> is on disk.
/// </summary>
internal sealed record LogPersisted(long Sequence) : INodeMessage;

/// <summary>
/// Save a checkpoint whose segments are already durable. The response is <see cref="CheckpointSaved"/> or
/// <see cref="CheckpointSaveFailed"/>.
/// </summary>
internal sealed record SaveCheckpoint(CheckpointManifest Manifest) : INodeMessage;

/// <summary>
/// The checkpoint is durable. Sent to the requester and to Raft, which may now drop the entries up to it and send it to lagging
/// followers.
/// </summary>
internal sealed record CheckpointSaved(CheckpointManifest Manifest) : INodeMessage;

/// <summary>The checkpoint was not saved; the log keeps everything and a later one may succeed.</summary>
internal sealed record CheckpointSaveFailed(CheckpointManifest Manifest, string Reason) : INodeMessage;

/// <summary>
/// Install actor to log: a checkpoint fetched from the leader is on this member's disk; make it the base of the log.
/// The response is <see cref="LogResetDone"/>, once that is durable.
/// </summary>
internal sealed record ResetLog(CheckpointManifest Manifest) : INodeMessage;

/// <summary>The checkpoint is durably the base of the log.</summary>
internal sealed record LogResetDone(CheckpointManifest Manifest) : INodeMessage;

/// <summary>
/// Log actor to its parent, once: everything that was durable. <paramref name="Entries"/> are those after
/// the manifest's index (all of them when there is no manifest yet).
/// </summary>
internal sealed record LogRecovered(
    long Term,
    MemberId Vote,
    CheckpointManifest? Manifest,
    ImmutableArray<LogEntry> Entries,
    long CommitIndex) : INodeMessage
{
    /// <summary>The log of a member that never ran.</summary>
    public static readonly LogRecovered Nothing = new(0, MemberId.None, null, [], 0);

    /// <summary>The newest checkpoint on disk. It is older than the manifest if a replay has applied more.</summary>
    public CheckpointManifest? Checkpoint { get; init; } = Manifest;

    public long BaseIndex => Manifest?.Index ?? 0;

    public long BaseTerm => Manifest?.Term ?? 0;
}

/// <summary>Raft to log actor: a follower needs entries that only the WAL still has. Ignored while a read is in progress.</summary>
internal sealed record ReadLog : INodeMessage
{
    public static readonly ReadLog Instance = new();
}

/// <summary>
/// Log actor to its parent, instead of <see cref="LogRecovered"/>: the entries are too many to load at once.
/// </summary>
internal sealed record LongLogRecovered(CheckpointManifest? Manifest, long CommitIndex) : INodeMessage;

/// <summary>
/// To the log actor: read about so many bytes of the entries that follow the checkpoint or its
/// stand-in. The response is <see cref="LogRead"/>.
/// </summary>
internal sealed record ReadPiece(CheckpointManifest? After, long BytesMax) : INodeMessage;

/// <summary>The response to <see cref="ReadLog"/>, with null if the WAL could not be read.</summary>
internal sealed record LogRead(LogRecovered? Log) : INodeMessage
{
    /// <summary>It responds to <see cref="ReadPiece"/> instead.</summary>
    public bool IsPiece { get; init; }

    /// <summary>Another attempt would fail too.</summary>
    public bool IsCorrupt { get; init; }
}

/// <summary>Log actor to root: the log cannot be read, or a write failed. The node must stop.</summary>
/// <param name="IsCorruption">Whether stored data is corrupt, so that recovery from peers may help.</param>
internal sealed record LogUnusable(string Reason, bool IsCorruption = false);
