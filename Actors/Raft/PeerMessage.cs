using System.Collections.Immutable;
using ActorEtcd.Dispatch;
using ActorEtcd.Log;
using ActorEtcd.Raft.Flow;
using ActorEtcd.Raft.Health;
using ActorEtcd.Raft.Recovery;

namespace ActorEtcd.Raft;

/// <summary>
/// A message between two Raft actors. Term 0 marks messages that are exempt from the term rules, such as forwarded proposals and reads;
/// all others carry the sender's term. <see cref="PeerMessageCheck"/> validates each before use. Raft tolerates message loss, so dead
/// letters are not logged.
/// </summary>
internal closed record PeerMessage(MemberId From, MemberId To, long Term) : INodeMessage
{
    /// <summary>Added when the message is sent; see <see cref="PeerDecider"/>.</summary>
    public IncarnationStamp? Stamp { get; init; }

    /// <summary>Reports where the sender's log ends and, unless it is a response, asks for the same; see <see cref="Probing"/>.</summary>
    public sealed record Probe(MemberId From, MemberId To, long LastIndex, long LastTerm, bool IsResponse) : PeerMessage(From, To, 0);

    /// <summary>Asks whether the receiver would vote for the sender in <c>Term</c>. Changes no state.</summary>
    public sealed record RequestPreVote(MemberId From, MemberId To, long Term, long LastIndex, long LastTerm)
        : PeerMessage(From, To, Term);

    public sealed record PreVoteReply(MemberId From, MemberId To, long Term, bool Granted)
        : PeerMessage(From, To, Term);

    /// <summary><paramref name="Transfer"/> marks a leadership transfer, which overrides the leader lease.</summary>
    public sealed record RequestVote(
        MemberId From, MemberId To, long Term, long LastIndex, long LastTerm, bool Transfer)
        : PeerMessage(From, To, Term);

    public sealed record VoteReply(MemberId From, MemberId To, long Term, bool Granted)
        : PeerMessage(From, To, Term);

    /// <summary><paramref name="MatchIndex"/> is what the receiver has acknowledged in this term.</summary>
    public sealed record AppendEntries(
        MemberId From,
        MemberId To,
        long Term,
        long PrevIndex,
        long PrevTerm,
        long CommitIndex,
        ImmutableArray<LogEntry> Entries,
        long MatchIndex = 0)
        : PeerMessage(From, To, Term);

    /// <summary>
    /// Accepted: everything up to <paramref name="Index"/> matches the leader's log and is durable.
    /// Refused: the entry at <paramref name="Index"/> does not match; the best guess of the last one that
    /// does is (<paramref name="HintIndex"/>, <paramref name="HintTerm"/>).
    /// </summary>
    public sealed record AppendReply(
        MemberId From, MemberId To, long Term, bool Accepted, long Index, long HintIndex, long HintTerm)
        : PeerMessage(From, To, Term)
    {
        /// <summary>See <see cref="FlowState.NextReport"/>.</summary>
        public Window? Window { get; init; }
    }

    /// <summary>
    /// <paramref name="SentAtTicks"/> comes back in the reply, for measuring the round trip. <paramref name="IsUnheard"/>: no response of
    /// the receiver has arrived in this term, or for an election timeout, or in a pair for the grace period.
    /// <paramref name="ReplicatedIndex"/> is for <see cref="LogRetention"/>.
    /// </summary>
    public sealed record Heartbeat(
        MemberId From, MemberId To, long Term, long CommitIndex, long ReadRound, long SentAtTicks, bool IsUnheard = false, long ReplicatedIndex = 0)
        : PeerMessage(From, To, Term)
    {
        /// <summary>The leader has no room for ordinary proposals of this size or more; 0 if it has for all.</summary>
        public long RefusedFromBytes { get; init; }
    }

    public sealed record HeartbeatReply(
        MemberId From, MemberId To, long Term, long CommitIndex, long ReadRound, long SentAtTicks, FollowerReport? Report = null)
        : PeerMessage(From, To, Term)
    {
        /// <summary>See <see cref="EarlyCommit"/>; 0 in a recovery.</summary>
        public long Ticket { get; init; }
    }

    /// <summary>
    /// Carries a new commit index when no append does. It has no response. With the receiver's ticket, it announces
    /// how much of the leader's log is durable; see <see cref="EarlyCommit"/>.
    /// </summary>
    public sealed record CommitNotice(
        MemberId From, MemberId To, long Term, long CommitIndex, long DurableIndex = 0, long Ticket = 0)
        : PeerMessage(From, To, Term);

    /// <summary>
    /// The entry with this index and term is committed. That stays true, so the term rules do not apply. Both sides
    /// of a rejected vote send it, because either may be the only one that knows of a committed membership change.
    /// </summary>
    public sealed record EntryCommitted(MemberId From, MemberId To, long Index, long EntryTerm)
        : PeerMessage(From, To, 0);

    public sealed record InstallSnapshot(MemberId From, MemberId To, long Term, CheckpointManifest Manifest)
        : PeerMessage(From, To, Term);

    public sealed record InstallSnapshotReply(MemberId From, MemberId To, long Term, bool Installed, long Index)
        : PeerMessage(From, To, Term);

    /// <summary>Leadership transfer: campaign immediately. <paramref name="IsChoice"/>: an operator has named the receiver.</summary>
    public sealed record TimeoutNow(MemberId From, MemberId To, long Term, bool IsChoice = false) : PeerMessage(From, To, Term);

    /// <summary>
    /// Proposals from a follower's clients. <paramref name="Origin"/> identifies the follower's launch and <paramref name="Sequence"/>
    /// increases within it, for deduplication. <paramref name="LeaderTerm"/> is the intended leader's term; only the launch that led in
    /// that term knows whether they were appended.
    /// </summary>
    public sealed record ForwardProposals(
        MemberId From,
        MemberId To,
        long LeaderTerm,
        long Origin,
        long Sequence,
        ImmutableArray<ReadOnlyMemory<byte>> Payloads,
        bool IsReserved = false)
        : PeerMessage(From, To, 0);

    /// <summary>A change of the group on behalf of a follower's client; numbered together with its proposals.</summary>
    public sealed record ForwardConfigurationChange(
        MemberId From, MemberId To, long LeaderTerm, long Origin, long Sequence, ReadOnlyMemory<byte> Change)
        : PeerMessage(From, To, 0);

    /// <summary>The proposals of that batch were not appended and never will be by this request.</summary>
    public sealed record ForwardedProposalsRefused(
        MemberId From,
        MemberId To,
        ProposalRefusal Reason,
        long Origin,
        long Sequence,
        ImmutableArray<ReadOnlyMemory<byte>> Payloads)
        : PeerMessage(From, To, 0);

    /// <summary>
    /// <paramref name="Context"/> is never used twice by a member, not even after a restart. The sender was in
    /// <paramref name="ConfirmedTerm"/> after its reads arrived; 0 in a recovery.
    /// </summary>
    public sealed record RequestReadIndex(MemberId From, MemberId To, long Context, long ConfirmedTerm = 0)
        : PeerMessage(From, To, 0);

    /// <summary><paramref name="IsUncommitted"/>: the entry is only announced, and may yet be replaced.</summary>
    public sealed record ReadIndexReply(
        MemberId From, MemberId To, long Context, long Index, bool IsUncommitted = false)
        : PeerMessage(From, To, 0);

    /// <summary>
    /// From a member in log recovery: requests the receiver's term and last index. A leader also resets the sender's match index.
    /// <paramref name="Context"/> identifies the recovery.
    /// </summary>
    public sealed record RequestRecoveryStatus(MemberId From, MemberId To, long Context) : PeerMessage(From, To, 0);

    /// <summary>Outside the term rules, since a member that never heard of a leader is in no term.</summary>
    public sealed record RecoveryStatusReply(
        MemberId From, MemberId To, long Context, long MemberTerm, long LastIndex, RecoveryStatus Status)
        : PeerMessage(From, To, 0)
    {
        /// <summary>The voters as of <see cref="AppliedIndex"/>; null if the sender does not report them.</summary>
        public RaftConfiguration? Configuration { get; init; }

        public long AppliedIndex { get; init; }

        public required RecoveryDetails Details { get; init; }
    }

    public sealed record ReadIndexDenied(MemberId From, MemberId To, long Context, ReadRefusal Reason)
        : PeerMessage(From, To, 0);
}

/// <summary>Replaces a message from another cluster; only the sender and its cluster id are kept.</summary>
internal sealed record ForeignPeerMessage(MemberId From, ulong ClusterId) : INodeMessage;
