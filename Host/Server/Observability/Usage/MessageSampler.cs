using System.Net;

namespace ActorEtcd.Host.Server.Observability.Usage;

/// <summary>
/// Estimates message and byte rates from a random sample in a ring of fixed size. A message is sampled with probability
/// weight / threshold and then stands for the inverse of that, so sums over any key prefix or client are unbiased however many
/// distinct ones there are. Large messages weigh more, so rare large ones are not missed. The threshold follows the load and keeps the
/// samples at about 500 a second; only they take the lock. Below that rate every message is sampled.
/// </summary>
internal sealed class MessageSampler
{
    public const int Capacity = 8192;

    public static readonly TimeSpan Window = TimeSpan.FromSeconds(10);

    private const int SamplesPerPeriod = 256;
    private const double BytesPerWeight = 4096;

    /// <summary>Keeps one short burst from raising the threshold far above the load.</summary>
    private const double GrowthMax = 4;

    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private readonly Slot[] _slots = new Slot[Capacity];
    private readonly byte[] _keys;
    private readonly int _keyBytes;
    private readonly TimeProvider _time;
    private readonly Random _random;

    // Lowers the threshold when the load has dropped so far that no samples arrive. It does not run at the lowest threshold.
    private readonly ITimer _timer;
    private double _threshold = 1;
    private long _added;
    private long _periodStart;
    private int _periodSamples;

    /// <param name="keyBytes">The bytes kept of each key.</param>
    /// <param name="random">Must be thread-safe.</param>
    public MessageSampler(int keyBytes, TimeProvider time, Random random)
    {
        _keyBytes = keyBytes;
        _keys = new byte[Capacity * keyBytes];
        _time = time;
        _random = random;
        _periodStart = time.GetTimestamp();
        _timer = time.CreateTimer(static self => ((MessageSampler)self!).EndPeriod(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Decides whether to sample a message. It writes no shared memory.</summary>
    /// <param name="messages">The number of messages that the sample stands for.</param>
    public bool ShouldSample(long bytes, out double messages)
    {
        var (weight, threshold) = (1 + (bytes / BytesPerWeight), Volatile.Read(ref _threshold));
        messages = weight >= threshold ? 1 : threshold / weight;
        return weight >= threshold || _random.NextDouble() * threshold < weight;
    }

    public void Add(double messages, long bytes, string user, IPAddress? address, ReadOnlySpan<byte> key)
    {
        key = key[..Math.Min(key.Length, _keyBytes)];
        lock (_gate)
        {
            var index = (int)(_added++ % Capacity);
            _slots[index] = new Slot(_time.GetTimestamp(), messages, bytes, user, address, key.Length);
            key.CopyTo(_keys.AsSpan(index * _keyBytes));
            if (++_periodSamples == SamplesPerPeriod)
            {
                AdjustThreshold();
            }
        }
    }

    /// <summary>The samples of the last <see cref="Window"/>, newest first. Each key is valid only until the next sample.</summary>
    public IEnumerable<MessageSample> Recent()
    {
        var (newest, now, window) = Begin();
        var key = new byte[_keyBytes];
        for (var number = newest; TryRead(number, key, out var slot) && _time.GetElapsedTime(slot.At, now) <= window; number--)
        {
            var rate = slot.Messages / window.TotalSeconds;
            yield return new MessageSample(rate, rate * slot.Bytes, slot.User, slot.Address, new Bytes(key.AsMemory(0, slot.KeyLength)));
        }
    }

    // Repeated bursts can fill the ring within the window. Rates are then averaged over the time that it covers.
    private (long Newest, long Now, TimeSpan Window) Begin()
    {
        lock (_gate)
        {
            var now = _time.GetTimestamp();
            var covered = _added < Capacity ? Window : _time.GetElapsedTime(_slots[_added % Capacity].At, now);
            return (_added - 1, now, TimeSpan.FromTicks(Math.Clamp(covered.Ticks, Period.Ticks, Window.Ticks)));
        }
    }

    // One sample at a time, so that a report never delays a request for long.
    private bool TryRead(long number, Span<byte> key, out Slot slot)
    {
        lock (_gate)
        {
            if (number < 0 || number < _added - Capacity)
            {
                slot = default;
                return false;
            }

            var index = (int)(number % Capacity);
            slot = _slots[index];
            _keys.AsSpan(index * _keyBytes, slot.KeyLength).CopyTo(key);
            return true;
        }
    }

    private void EndPeriod()
    {
        lock (_gate)
        {
            AdjustThreshold();
        }
    }

    private void AdjustThreshold()
    {
        var now = _time.GetTimestamp();
        var wanted = SamplesPerPeriod * (_time.GetElapsedTime(_periodStart, now) / Period);
        var threshold = Math.Max(1, _threshold * Math.Min(GrowthMax, _periodSamples / Math.Max(1, wanted)));
        Volatile.Write(ref _threshold, threshold);
        (_periodStart, _periodSamples) = (now, 0);
        _timer.Change(threshold > 1 ? Period : Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    private readonly record struct Slot(long At, double Messages, long Bytes, string User, IPAddress? Address, int KeyLength);
}
