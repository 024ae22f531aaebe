using ActorEtcd.Dispatch;

namespace ActorEtcd.Raft;

/// <summary>
/// Transfers leadership to a voter, or to the best other one if the target is none. The response is
/// <see cref="LeadershipTransferred"/> or <see cref="LeadershipTransferFailed"/> within about an election timeout.
/// </summary>
internal sealed record TransferLeadership(MemberId Target) : INodeMessage;

internal sealed record LeadershipTransferred(MemberId Leader) : INodeMessage;

/// <summary>The transfer failed, and proposals are accepted again.</summary>
internal sealed record LeadershipTransferFailed(string Reason) : INodeMessage;
