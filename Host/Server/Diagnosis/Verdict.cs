namespace ActorEtcd.Host.Server.Diagnosis;

/// <summary>The values are the exit codes of <c>actor-etcd diagnose</c>.</summary>
internal enum Verdict
{
    Healthy = 0,

    /// <summary>The cluster has a fault, or a member whose state is unknown, and may well serve.</summary>
    AtRisk = 1,

    /// <summary>It refuses writes, does not respond, has split, or is a standby that has stopped following.</summary>
    NotServing = 2,
}
