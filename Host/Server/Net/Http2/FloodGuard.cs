using ActorEtcd.Host.Client.Http2;

namespace ActorEtcd.Host.Server.Net.Http2;

/// <summary>
/// Limits the frames that cost the server work without being a request. Requests and response data earn an allowance, so a busy
/// client never reaches a limit however fast it is. Beyond what was earned, a token bucket applies; only then is the clock read.
/// Except for <see cref="DataSent"/>, only the connection's reader calls it.
/// </summary>
internal sealed class FloodGuard(TimeProvider time)
{
    public const int OverheadBurst = 2_000;
    public const int OverheadPerSecond = 100;

    // High, because a server that was paused finds many calls in its socket together with their cancellations.
    public const int WastedStreamsBurst = 20_000;
    public const int WastedStreamsPerSecond = 1_000;

    // A client may answer each stream and each DATA frame with a ping, window updates, a priority and a reset.
    private const int OverheadPerUse = 8;

    // Some clients update their windows for each small piece that the application reads.
    private const int SentBytesPerOverhead = 128;

    private readonly Allowance _overhead = new(OverheadBurst, OverheadPerSecond, time);
    private readonly Allowance _wastedStreams = new(WastedStreamsBurst, WastedStreamsPerSecond, time);
    private long _earnedBySending;
    private long _collected;

    public void StreamOpened()
    {
        _overhead.Earn(OverheadPerUse);
        _wastedStreams.Earn(1);
    }

    public void DataReceived() => _overhead.Earn(1);

    /// <summary>Records a DATA frame of a response. Called under the connection's gate.</summary>
    public void DataSent(int bytes) => Volatile.Write(ref _earnedBySending, _earnedBySending + OverheadPerUse + (bytes / SentBytesPerOverhead));

    /// <summary>Counts control frames and empty frames.</summary>
    /// <exception cref="Http2Exception">The client has sent too many.</exception>
    public void CountOverhead(int frames = 1)
    {
        long earned = Volatile.Read(ref _earnedBySending);
        _overhead.Earn(earned - _collected);
        _collected = earned;
        if (!_overhead.TrySpend(frames))
        {
            throw new Http2Exception(Frames.ErrorEnhanceYourCalm, "too many control frames or empty frames");
        }
    }

    /// <summary>Counts a stream that had a stream error, or that was cancelled before its handler could start.</summary>
    /// <exception cref="Http2Exception">The client has wasted too many.</exception>
    public void CountWastedStream()
    {
        // The stream loses what it earned when it was opened, and costs one.
        if (!_wastedStreams.TrySpend(2))
        {
            throw new Http2Exception(Frames.ErrorEnhanceYourCalm, "too many streams were malformed or cancelled immediately");
        }
    }

    private sealed class Allowance(int burst, int perSecond, TimeProvider time)
    {
        private double _balance;
        private long? _refilledAt;

        public void Earn(long amount) => _balance += amount;

        public bool TrySpend(int amount)
        {
            _balance -= amount;
            if (_balance < 0)
            {
                long now = time.GetTimestamp();
                _balance += _refilledAt is { } last ? Math.Min(burst, time.GetElapsedTime(last, now).TotalSeconds * perSecond) : burst;
                _refilledAt = now;
            }

            return _balance >= 0;
        }
    }
}
