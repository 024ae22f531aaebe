using ActorEtcd.Messages;

namespace ActorEtcd.Host.Member.Standby.Promotion;

/// <summary>The source cluster as a promotion uses it. Failures are <see cref="PromotionException"/>s.</summary>
internal interface IPromotionSource
{
    Task<IReadOnlyList<AlarmMember>> AlarmsAsync(CancellationToken cancellationToken);

    Task SetAlarmAsync(AlarmMember alarm, bool isActive, CancellationToken cancellationToken);

    /// <summary>Whether it is itself an unpromoted standby, which an alarm would only keep from following.</summary>
    Task<bool> IsStandbyAsync(CancellationToken cancellationToken);

    /// <summary>Sends a write without effect through the source's log, and returns whether a CORRUPT alarm refused it.</summary>
    Task<bool> IsFencedAsync(CancellationToken cancellationToken);

    /// <summary>Connects to every member of the source's member list, in order to observe its stop.</summary>
    /// <returns>The URLs at which members responded, and a description of each member that did not.</returns>
    Task<(IReadOnlyList<string> Urls, IReadOnlyList<string> Unobserved)> ObserveAsync(CancellationToken cancellationToken);

    /// <summary>Returns once there is proof that nothing serves at any of the URLs.</summary>
    Task AwaitStopAsync(IReadOnlyList<string> urls, CancellationToken cancellationToken);

    /// <summary>The URLs for which <see cref="AwaitStopAsync"/> still waits, each with the reason.</summary>
    string DescribeRunning();
}
