using ActorEtcd.Dispatch;

namespace ActorEtcd.Members;

/// <summary>A message between the membership actors of two members. It is dropped if its cluster id differs.</summary>
internal closed record MemberPeerMessage(ulong ClusterId) : INodeMessage;

/// <summary>A periodic liveness probe. The response is <see cref="MemberAlive"/> or <see cref="MemberRemoved"/>.</summary>
/// <param name="ClusterId">The sender's cluster.</param>
/// <param name="From">The sender.</param>
/// <param name="To">The intended receiver.</param>
/// <param name="Number">Echoed in the response.</param>
/// <param name="Committed">The sender's commit index of about a second ago.</param>
internal sealed record ProbeMember(ulong ClusterId, MemberId From, MemberId To, long Number, long Committed = 0) : MemberPeerMessage(ClusterId);

/// <summary>The response to a probe. <paramref name="IsUnready"/> is the sender's <see cref="IQuorumStanding"/>.</summary>
internal sealed record MemberAlive(ulong ClusterId, MemberId From, long Number, bool IsUnready = false) : MemberPeerMessage(ClusterId);

/// <summary>The probing member was removed from this cluster for good.</summary>
internal sealed record MemberRemoved(ulong ClusterId, MemberId Member) : MemberPeerMessage(ClusterId);

/// <summary>To the members actor: check that a quorum would remain available after the change.</summary>
internal sealed record CheckReconfiguration(MemberChange Change, Pending<EtcdError> Reply) : IAwaitedRequest
{
    public void Fail(EtcdError error) => Reply.TryFail(error);
}

/// <summary>Peers actor to members actor: the etcd version that a peer has published in the Akka cluster.</summary>
internal sealed record PeerVersion(MemberId Member, string Version) : INodeMessage;

/// <summary>Published by the transport: the last connection to the peer has closed.</summary>
internal sealed record PeerDisconnected(MemberId Member) : INodeMessage;

/// <summary>Published by the transport, repeatedly: there is no connection to the peer, and dialing has failed at all of its addresses.</summary>
/// <param name="IsStranger">A process responds there, and the handshake fails for anything but its dates.</param>
internal sealed record PeerDown(MemberId Member, bool IsStranger = false) : INodeMessage
{
    /// <summary>Its host says that nothing listens. A timeout could also mean that this member is cut off.</summary>
    public bool IsPortClosed { get; init; }
}

/// <summary>Published by the transport: a peer has refused this process, because another runs as this member.</summary>
internal sealed record MemberIdInUse(MemberId Peer, string Reason) : INodeMessage;

/// <summary>Apply actor to root: the member list has changed.</summary>
internal sealed record MembersChanged(MemberTable Members) : INodeMessage;

/// <summary>Raft to root: the leader (none if unknown), the term or this member's role has changed.</summary>
internal sealed record LeadershipChanged(MemberId Leader, long Term) : INodeMessage;

/// <summary>
/// Peers actor to Raft: Akka.Cluster reports the leader unreachable. This is only a hint to start a pre-vote early; peers that still
/// hear the leader reject it.
/// </summary>
internal sealed record LeaderSuspected(MemberId Leader) : INodeMessage;
