namespace ActorEtcd.Host.Server.Diagnosis;

/// <summary>The values are the exit codes of <c>actor-etcd diagnose</c>.</summary>
internal enum Verdict
{
    Healthy = 0,

    /// <summary>The cluster serves, but has a fault, or a member whose state is unknown.</summary>
    AtRisk = 1,

    /// <summary>It refuses writes or does not respond, or it is a standby that has stopped following.</summary>
    NotServing = 2,
}
