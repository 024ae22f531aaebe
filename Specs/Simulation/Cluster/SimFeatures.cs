namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>What a run uses besides keys, watches, leases and users.</summary>
[Flags]
internal enum SimFeatures
{
    None = 0,
    PrefixQuotas = 1,

    /// <summary>One that a run reaches, and that differs between members.</summary>
    MemoryQuota = 2,
    Locks = 4,
    Priorities = 8,
    Defragmentation = 16,
    Backup = 32,
    All = PrefixQuotas | MemoryQuota | Locks | Priorities | Defragmentation | Backup,
}
