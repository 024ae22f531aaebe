using ActorEtcd.Dispatch;

namespace ActorEtcd.Members;

/// <summary>To Raft: what it needs to judge this member's health and cannot observe itself.</summary>
internal closed record HealthMessage : INodeMessage
{
    public sealed record PeerResponded(MemberId Member) : HealthMessage;

    /// <summary>Sent with each round of probes, so that Raft needs no timer of its own.</summary>
    public sealed record Check : HealthMessage;

    /// <summary>The member is about to stop, and must not be handed the leadership.</summary>
    public sealed record Stopping : HealthMessage;
}
