namespace ActorEtcd.Host.Member.Hosting.Formation;

/// <summary>The names are stored, so they must stay the same in every release.</summary>
internal enum InstanceStage
{
    /// <summary>It may still run singletons, but no other instance yields to it.</summary>
    Stopping,

    /// <summary>It is in no cluster yet.</summary>
    Waiting,

    /// <summary>It has claimed the right to form the cluster.</summary>
    Forming,

    /// <summary>It is in a cluster, but not up yet. That cluster lives on even if all others crash.</summary>
    Joining,

    Up,
}
