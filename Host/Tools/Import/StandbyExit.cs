using ActorEtcd.Apply;
using ActorEtcd.Host.Member.Standby.Promotion;

namespace ActorEtcd.Host.Tools.Import;

/// <summary>Makes a standby's state that of an ordinary cluster.</summary>
internal static class StandbyExit
{
    /// <param name="warn">Is told of the leases that keep a placeholder's TTL.</param>
    public static void Apply(Applier applier, Action<string>? warn)
    {
        LeaseId[] unknown = applier.Standby is { IsActive: true }
            ? [.. applier.Leases.Records.Where(StandbyLeases.IsPlaceholder).Select(static lease => lease.Id)]
            : [];
        if (unknown.Length > 0)
        {
            warn?.Invoke(Promoter.DescribeUnknownTtls(unknown));
        }

        applier.LeaveStandby();
    }
}
