using System.Collections.Immutable;
using ActorEtcd.Log;
using ActorEtcd.Raft.Arbiter;
using ActorEtcd.Raft.Health;
using ActorEtcd.Raft.Recovery;

namespace ActorEtcd.Raft;

/// <summary>
/// What the shell must do after a decision, in the order given. Nothing here waits for anything: a message
/// that must not leave before a write is deferred inside the state and becomes a <see cref="Send"/> only
/// when the write is acknowledged.
/// </summary>
internal closed record RaftEffect
{
    private RaftEffect()
    {
    }

    public sealed record Send(PeerMessage Message) : RaftEffect;

    public sealed record WriteEntries(
        long Sequence, long PrevIndex, ImmutableArray<LogEntry> Entries, long CommitIndex) : RaftEffect;

    public sealed record WriteTermAndVote(long Sequence, long Term, MemberId Vote) : RaftEffect;

    /// <summary>Write the commit index lazily, without an acknowledgement.</summary>
    public sealed record WriteCommit(long Index) : RaftEffect;

    public sealed record Apply(ImmutableArray<LogEntry> Entries, long CommitIndex) : RaftEffect;

    /// <summary>Call <see cref="RaftCore.ElectionTick"/> after the delay; replaces an earlier request.</summary>
    public sealed record ArmElectionTimer(TimeSpan Delay) : RaftEffect;

    /// <summary>Begin to wake the core once per heartbeat interval.</summary>
    public sealed record StartHeartbeats : RaftEffect;

    public sealed record StopHeartbeats : RaftEffect;

    /// <summary>Wake the core once when the fastest quorum should have acknowledged a read round.</summary>
    public sealed record AwaitRound : RaftEffect
    {
        public static readonly AwaitRound Instance = new();
    }

    /// <summary>
    /// Call <see cref="RaftCore.Flush"/> again after <see cref="CommitPace.NoticeDelay"/>, in case the expected append does not come.
    /// </summary>
    public sealed record AwaitEntries : RaftEffect
    {
        public static readonly AwaitEntries Instance = new();
    }

    /// <summary>Read the entries after the checkpoint from disk, then call <see cref="RaftCore.LogRead"/>.</summary>
    public sealed record ReadLog : RaftEffect
    {
        public static readonly ReadLog Instance = new();
    }

    /// <summary>Read about so many bytes after this entry, then call <see cref="RaftCore.PieceRead"/>.</summary>
    public sealed record ReadEntries(long After, long AfterTerm, long BytesMax) : RaftEffect;

    /// <summary>Stop the node, because entries that it has yet to apply are corrupt in the WAL.</summary>
    public sealed record StopForUnreadableLog(long After) : RaftEffect;

    /// <summary>The WAL is unreadable, so a follower needs a checkpoint at this applied index or later.</summary>
    public sealed record TakeCheckpoint(long Index) : RaftEffect;

    public sealed record RefuseProposals(
        ImmutableArray<ReadOnlyMemory<byte>> Payloads, ProposalRefusal Reason) : RaftEffect;

    /// <summary>This member made proposals in a term that is now over; see <see cref="TermEnded"/>.</summary>
    public sealed record EndTerm(long Term) : RaftEffect;

    public sealed record CompleteRead(long Context, long Index) : RaftEffect;

    public sealed record RefuseRead(long Context, ReadRefusal Reason) : RaftEffect;

    /// <summary>Leader, term or role changed.</summary>
    public sealed record AnnounceLeadership(MemberId Leader, long Term, RaftRole Role) : RaftEffect;

    /// <summary>The leader is transferring leadership to a better voter. <paramref name="FlushTime"/> is that of its own disk.</summary>
    public sealed record LeaderMoving(MemberId Target, MoveReason Reason, TimeSpan FlushTime) : RaftEffect;

    public sealed record TransferSucceeded(MemberId Leader) : RaftEffect;

    public sealed record TransferFailed(string Reason) : RaftEffect;

    /// <summary>Fetch the segments of the checkpoint that this member lacks.</summary>
    public sealed record FetchCheckpoint(CheckpointManifest Manifest, MemberId Source) : RaftEffect;

    /// <summary>End the fetch, if it still runs, and release the segments that the store has not taken over.</summary>
    public sealed record EndFetch : RaftEffect
    {
        public static readonly EndFetch Instance = new();
    }

    /// <summary>Make the fetched checkpoint the state of this member; nothing is applied meanwhile.</summary>
    public sealed record InstallCheckpoint(CheckpointManifest Manifest) : RaftEffect;

    /// <summary>Call <see cref="RaftCore.ProbeTimeout"/> after the delay.</summary>
    public sealed record ArmProbeTimer(TimeSpan Delay) : RaftEffect;

    /// <summary>Write the table, and call <see cref="RaftCore.IncarnationsSaved"/> when it is durable.</summary>
    public sealed record SaveIncarnations(IncarnationTable Table) : RaftEffect;

    /// <summary>The peer's messages are dropped, because it has lost data. If mutual, the two have different histories and drop each other's.</summary>
    public sealed record PeerRejected(MemberId Peer, Incarnation? Incarnation, bool IsMutual) : RaftEffect;

    /// <summary>A message was dropped because its sender belongs to another history; see <see cref="UnlistedPeers"/>.</summary>
    public sealed record UnlistedPeerIgnored(MemberId Peer) : RaftEffect
    {
        public bool Leads { get; init; }
    }

    /// <summary>A message was dropped because its sender was removed; see <see cref="RemovedPeers"/>.</summary>
    public sealed record RemovedPeerIgnored(MemberId Peer) : RaftEffect;

    /// <summary>The recovery waits for the operator, because these voters have lost data and are a quorum.</summary>
    public sealed record LostQuorumWaits(string Voters) : RaftEffect;

    /// <summary>The recovery waits on a directory that the member has left for another one.</summary>
    public sealed record FormerDirectoryWaits : RaftEffect;

    /// <summary>Stop the node; see <see cref="HistoryConflict"/>.</summary>
    public sealed record StopForConflict(MemberId Peer, bool IsForked) : RaftEffect
    {
        public bool Leads { get; init; }
    }

    /// <summary>This member has found that it lacks data which it acknowledged.</summary>
    public sealed record RecoveryStarted(string Reason) : RaftEffect;

    /// <summary>Log recovery cannot proceed. Repeated with backoff.</summary>
    public sealed record RecoveryWaits(string For) : RaftEffect;

    /// <summary>Log recovery is complete up to the index.</summary>
    public sealed record LogRecoveryCompleted(long Index) : RaftEffect;

    /// <summary>Begin the call, and pass its outcome to <see cref="RaftCore.ArbiterResponded"/>.</summary>
    public sealed record CallArbiter(ArbiterCall Call) : RaftEffect;

    /// <summary>A message was ignored; <paramref name="IsFault"/>: no correct member sends such a one.</summary>
    public sealed record Ignore(PeerMessage Message, string Reason, bool IsFault = false) : RaftEffect;
}
