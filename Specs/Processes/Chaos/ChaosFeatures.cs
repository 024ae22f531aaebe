namespace ActorEtcd.Specs.Processes.Chaos;

/// <summary>What a run of <see cref="FeatureChaosSpec"/> adds to the keys, watches, leases and locks of any.</summary>
[Flags]
internal enum ChaosFeatures
{
    None = 0,
    Auth = 1,
    Quotas = 2,
    Priorities = 4,
    Defragmentation = 8,
    Backup = 16,
    Standby = 32,
    All = Auth | Quotas | Priorities | Defragmentation | Backup | Standby,
}
