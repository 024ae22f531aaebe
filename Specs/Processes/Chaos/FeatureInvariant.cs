namespace ActorEtcd.Specs.Processes.Chaos;

/// <summary>What <see cref="FeatureChaosSpec"/> checks. Each has one planted bug, which it alone must report.</summary>
internal enum FeatureInvariant
{
    QuotaHolds,
    PermissionHolds,
    BurstIsServed,
    RestoreIsTrue,
    UndoIsTrue,
    PromotionIsTrue,
}
