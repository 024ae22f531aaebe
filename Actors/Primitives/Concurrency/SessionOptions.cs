namespace ActorEtcd.Concurrency;

/// <summary>How a <see cref="Session"/> keeps its lease alive.</summary>
/// <param name="Time">The monotonic clock and its timers.</param>
internal sealed record SessionOptions(TimeProvider Time)
{
    /// <summary>The longest time between renewals. They are never more than a third of the TTL apart.</summary>
    public TimeSpan RenewalInterval { get; init; } = TimeSpan.MaxValue;

    /// <summary>The fraction of the TTL by which the session ends before its lease can expire: for clock drift, and for work to stop.</summary>
    public double SafetyMargin { get; init; } = 0.1;

    /// <summary>Ends the session without revoking the lease.</summary>
    public CancellationToken Stopping { get; init; }

    /// <summary>Called after each successful renewal.</summary>
    public Action<Session>? Renewed { get; init; }

    /// <summary>
    /// For a process whose thread pool may starve: timers with threads of their own, which run the deadline and the
    /// callbacks of <see cref="Session.Lost"/>. They must fire without being referenced.
    /// </summary>
    public TimeProvider? LossTimers { get; init; }
}
