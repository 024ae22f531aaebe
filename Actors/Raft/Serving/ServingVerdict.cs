using ActorEtcd.Raft.Health;

namespace ActorEtcd.Raft.Serving;

internal enum ServingAction
{
    Serve,

    /// <summary>The cause may end soon. A client that fails over waits briefly, any other until its timeout.</summary>
    Wait,

    /// <summary>The request of a client that understands refusals is refused, before it is proposed.</summary>
    GoElsewhere,
}

/// <summary>What a member does with a class of requests, and why; see <see cref="MemberCondition"/>.</summary>
internal readonly record struct ServingVerdict(ServingAction Action, Outage Reason)
{
    public bool Serves => Action == ServingAction.Serve;

    public bool Refuses => Action == ServingAction.GoElsewhere;

    /// <summary>The error of a refusal. Both tell a client that its request had no effect.</summary>
    public EtcdError Error => Reason == Outage.FullDisk ? EtcdError.NoSpace : EtcdError.NoLeader;

    /// <summary>The reason for health checks; null if the member serves.</summary>
    public string? Problem => Serves ? null : $"this member {Reason.Phrase()}";
}
