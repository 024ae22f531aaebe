using System.Collections.Immutable;

namespace ActorEtcd.Messages;

/// <summary>
/// The commands of a standby cluster. Each names the state that it continues, and fails with <see cref="EtcdError.StandbyConflict"/> in any
/// other. A command that arrives late, twice or from a deposed leader is therefore harmless.
/// </summary>
internal closed record StandbyRequest : RaftCommand
{
    /// <summary>The feature level that introduced them.</summary>
    public const int Level = 2;

    /// <summary>Turns an empty cluster into a standby of the source, or records the source's newer term.</summary>
    /// <param name="Nonce">Random; the first becomes <see cref="StandbyState.Nonce"/>.</param>
    public sealed record Source(ulong ClusterId, long Term, long Nonce = 0) : StandbyRequest;

    /// <summary>Whole revisions that directly follow the store's.</summary>
    public sealed record Append(ImmutableArray<SourceRecord> Records) : StandbyRequest;

    /// <summary>Part of a snapshot or of a large revision. It stays invisible until <see cref="Commit"/>.</summary>
    /// <param name="Copy">A random id. Its first part replaces any other copy.</param>
    /// <param name="BaseRevision">The store revision that the copy continues.</param>
    /// <param name="Offset">The number of records in the earlier parts.</param>
    public sealed record Stage(ulong Copy, long BaseRevision, long Offset, ImmutableArray<SourceRecord> Records) : StandbyRequest;

    /// <summary>Adds all records of the copy to the store at once, and moves it to the revisions.</summary>
    public sealed record Commit(ulong Copy, long Count, long Revision, long CompactRevision) : StandbyRequest;

    /// <summary>Follows a compaction of the source.</summary>
    public sealed record Compact(long Revision) : StandbyRequest;

    /// <summary>Adds leases or sets their TTLs, and removes those of the ended leases that have no keys left.</summary>
    public sealed record Leases(ImmutableArray<SourceLease> Granted, ImmutableArray<LeaseId> Ended) : StandbyRequest;

    /// <summary>Replaces users and roles, if the present ones have the given revision and setting.</summary>
    /// <param name="State">The encoded auth state.</param>
    public sealed record Users(ulong RevisionBefore, bool WasEnabled, Bytes State) : StandbyRequest;

    /// <summary>Replaces the prefix quotas. It belongs to <see cref="QuotaRequest.Level"/>.</summary>
    /// <param name="Attempt">The promotion behind whose fence they were read, or 0. What was read earlier must not replace those.</param>
    public sealed record Quotas(ulong Attempt, ImmutableArray<PrefixQuota> All) : StandbyRequest;

    /// <summary>Stops following.</summary>
    public sealed record Diverge(string Reason) : StandbyRequest;

    /// <summary>Follows again, after the store at this revision was found equal to the source.</summary>
    public sealed record Resume(long Revision) : StandbyRequest;

    /// <summary>Starts a promotion. An earlier attempt can then neither complete nor abort.</summary>
    public sealed record BeginPromotion(ulong Attempt, string Note) : StandbyRequest;

    /// <summary>Replaces the note of the promotion in progress.</summary>
    public sealed record NotePromotion(ulong Attempt, string Note) : StandbyRequest;

    /// <summary>After its success the attempt cannot complete, so the source may be made writable again.</summary>
    public sealed record AbortPromotion(ulong Attempt) : StandbyRequest;

    /// <summary>Makes the cluster writable, if the store is at the revision.</summary>
    public sealed record CompletePromotion(ulong Attempt, long Revision) : StandbyRequest;

    /// <summary>Makes the cluster writable at its last consistent revision.</summary>
    /// <param name="BumpRevision">If positive, the revision is raised by this much and marked compacted.</param>
    public sealed record ForcePromotion(ulong Attempt, long BumpRevision = 0) : StandbyRequest;
}

/// <summary>One change in the source's history.</summary>
/// <param name="Record">The <c>mvccpb.KeyValue</c> as etcd stores it; of a tombstone, only the key.</param>
internal readonly record struct SourceRecord(Revision Revision, bool IsTombstone, Bytes Record);

/// <summary>A lease of the source, with its granted TTL.</summary>
internal readonly record struct SourceLease(LeaseId Id, long TtlSeconds);
