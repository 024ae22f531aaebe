using ActorEtcd.Dispatch;

namespace ActorEtcd.Alarms;

/// <summary>A message between the hash check actors of two members.</summary>
/// <param name="ClusterId">The sender's cluster.</param>
/// <param name="Round">Chosen by the requester and echoed in the response.</param>
internal closed record HashMessage(ulong ClusterId, long Round) : INodeMessage;

/// <summary>Requests the checksum of the records written by the entries in the index range (From, To].</summary>
internal sealed record AskSum(ulong ClusterId, long Round, long From, long To) : HashMessage(ClusterId, Round)
{
    /// <summary>Every quorum includes a member whose disk is full.</summary>
    public bool IsQuorumFull { get; init; }
}

/// <summary>
/// The checksum from the requested index, or from the oldest that the responder knows. A member that lags does not respond.
/// </summary>
internal sealed record SumReply(ulong ClusterId, long Round, MemberId Member, long From, long To, ulong Sum)
    : HashMessage(ClusterId, Round)
{
    /// <summary>The digest of users, leases and v2 keys after the last entry; 0 if the sender does not report one.</summary>
    public ulong State { get; init; }

    public bool IsDiskFull { get; init; }
}

/// <summary>Requests the hash of all keys at a revision (etcd: the peer endpoint <c>/members/hashkv</c>).</summary>
internal sealed record AskKeyHash(ulong ClusterId, long Round, long Revision) : HashMessage(ClusterId, Round);

/// <summary>The hash at the revision. A member that has not reached it, or has compacted it, does not respond.</summary>
internal sealed record KeyHashReply(
    ulong ClusterId, long Round, MemberId Member, long Revision, long CompactRevision, uint Hash)
    : HashMessage(ClusterId, Round);

/// <summary>Hash check actor to root: the result of the initial corruption check.</summary>
/// <param name="Differs">Another member holds other data at the same revision, and no majority holds this member's.</param>
internal sealed record InitialHashCheck(bool Differs) : INodeMessage;
