namespace ActorEtcd.Lease;

/// <summary>Times and limits of the lease actor.</summary>
/// <param name="Member">This member.</param>
/// <param name="ElectionTimeout">
/// A new leader extends every lease by this much, because clients could not renew during the election.
/// </param>
/// <param name="RequestTimeout">How long a request waits for a leader.</param>
internal sealed record LeaseSettings(MemberId Member, TimeSpan ElectionTimeout, TimeSpan RequestTimeout)
{
    public ILeaseObserver Observer { get; init; } = SilentLeaseObserver.Instance;

    /// <summary>Whether new checkpoints may be written now. Existing ones are cleared regardless.</summary>
    internal Func<bool> MayCheckpoint { get; init; } = static () => true;

    /// <summary>
    /// The shortest time to live in seconds: one and a half election timeouts, both counted in whole heartbeats as etcd does,
    /// so that a lease outlives an election.
    /// </summary>
    public static long TtlSecondsMin(TimeSpan heartbeatInterval, TimeSpan electionTimeout)
    {
        var ticks = (long)electionTimeout.TotalMilliseconds / (long)heartbeatInterval.TotalMilliseconds;
        return (long)Math.Ceiling((3 * ticks / 2 * heartbeatInterval).TotalSeconds);
    }

    public static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Limit on proposed but unapplied revokes, so that mass expiry proceeds at the log's speed without crowding out requests.
    /// </summary>
    public const int RevokesInFlightMax = 1000;

    /// <summary>Revokes proposed per tick regardless of those in flight, which may have been lost.</summary>
    public const int RevokesPerTickMin = 100;

    /// <summary>Delay before proposing a revoke again, in case it was lost.</summary>
    public static readonly TimeSpan RevokeRetryInterval = TimeSpan.FromSeconds(3);

    /// <summary>A lease whose remaining time shrank by this much since it was last recorded is recorded again.</summary>
    public static readonly TimeSpan CheckpointStepMin = TimeSpan.FromSeconds(10);

    /// <summary>For long leases the step is this fraction of the granted time.</summary>
    public const int CheckpointStepsMax = 20;

    /// <summary>A lease that was not renewed for this long probably has no client that keeps it alive.</summary>
    internal static readonly TimeSpan UnattendedAfter = TimeSpan.FromMinutes(5);

    /// <summary>Keeps a mass expiry's checkpoints from crowding out requests.</summary>
    internal const int CheckpointsPerTickMax = 20 * CheckpointsPerEntryMax;

    /// <summary>The time for a client to renew all its leases in turn. A longer round costs a commit.</summary>
    internal static readonly TimeSpan RenewalRound = TimeSpan.FromSeconds(30);

    /// <summary>Has no effect, and remains for compatibility.</summary>
    public static readonly TimeSpan CheckpointInterval = TimeSpan.FromSeconds(5);

    /// <summary>Checkpoints in one log entry.</summary>
    public const int CheckpointsPerEntryMax = 1000;

    /// <summary>Delay before resending a forwarded request.</summary>
    public static readonly TimeSpan AskRetryInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Limit on requests that wait for a leader or its response; more are refused.</summary>
    public const int WaitingMax = 100_000;
}
