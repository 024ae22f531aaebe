namespace ActorEtcd.Requests;

/// <summary>Limits of the request batcher.</summary>
/// <param name="RequestTimeout">The request timeout. etcd's is 5 s plus two election timeouts.</param>
/// <param name="ElectionTimeout">Used to recognize timeouts caused by a leader failure.</param>
/// <param name="RetryInterval">How long a refused proposal or read waits before it is tried again.</param>
internal sealed record RequestSettings(TimeSpan RequestTimeout, TimeSpan ElectionTimeout, TimeSpan RetryInterval)
{
    /// <summary>Commands and reads that may wait at once; more are refused with "too many requests".</summary>
    public int PendingMax { get; init; } = 50_000;

    /// <summary>Bytes of commands that may wait at once; more are refused likewise.</summary>
    public long PendingBytesMax { get; init; } = 128 * 1024 * 1024;

    /// <summary>Bytes of commands that may wait for room among those.</summary>
    internal long BurstBytesMax { get; init; }

    /// <summary>Whether clients' lease revokes may use the reserved capacity, as expiry always does (etcd's gate PriorityRequest).</summary>
    internal bool PrioritizesRevokes { get; init; }

    public static RequestSettings For(TimeSpan electionTimeout)
        => new(TimeSpan.FromSeconds(5) + (2 * electionTimeout), electionTimeout, TimeSpan.FromMilliseconds(20));
}
