using Akka.Remote.Transport;

namespace ActorEtcd.Specs.Host.Member.Transport;

/// <summary>
/// Limits bandwidth by keeping the link busy for each message's transmission time. Once in debt, Akka.NET's <see cref="TokenBucket"/>
/// never passes a message larger than the bucket.
/// </summary>
internal sealed class LinkRate(double bytesPerSecond, double busyUntil = 0) : ThrottleMode
{
    private const double NanosPerSecond = 1e9;

    // A throttled transport waits before it retries; up to this much idle time is credited to the link.
    private const double IdleMax = 0.1 * NanosPerSecond;

    public override (ThrottleMode, bool) TryConsumeTokens(long nanoTimeOfSend, int tokens) => nanoTimeOfSend < busyUntil
        ? (this, false)
        : (new LinkRate(
            bytesPerSecond,
            Math.Max(busyUntil, nanoTimeOfSend - IdleMax) + (tokens / bytesPerSecond * NanosPerSecond)), true);

    public override TimeSpan TimeToAvailable(long currentNanoTime, int tokens) =>
        TimeSpan.FromMilliseconds(Math.Ceiling(Math.Max(0, busyUntil - currentNanoTime) / NanosPerSecond * 1000));
}
