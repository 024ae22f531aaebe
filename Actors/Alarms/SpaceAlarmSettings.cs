namespace ActorEtcd.Alarms;

/// <summary>Thresholds of the NOSPACE alarm.</summary>
/// <param name="Member">The member that the alarm names.</param>
/// <param name="QuotaBytes">The limit on live bytes.</param>
internal sealed record SpaceAlarmSettings(MemberId Member, long QuotaBytes)
{
    public static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Delay before proposing again, in case the proposal was lost in a leader change.</summary>
    public static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(2);

    public static readonly TimeSpan RefusalLogInterval = TimeSpan.FromSeconds(10);

    public static readonly TimeSpan MemoryWarningInterval = TimeSpan.FromMinutes(10);

    public required MemoryQuota Memory { get; init; }

    /// <summary>Called on the actor's thread when it proposes the alarm; must not block.</summary>
    public Action? Raised { get; init; }

    /// <summary>The alarm clears below this size, which is far enough from the quota to prevent flapping.</summary>
    public long LowWaterBytes => QuotaBytes / 10 * 9;
}
