using System.Globalization;

namespace ActorEtcd.Host.Server.Api.V2;

/// <summary>The peer messages of one direction, for <c>/v2/stats/self</c>. Thread-safe.</summary>
/// <param name="prefix">The start of its fields' names.</param>
internal sealed class V2Traffic(string prefix, TimeProvider time)
{
    /// <summary>A rate covers the time since an earlier request, and at least this.</summary>
    private static readonly TimeSpan PeriodMin = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private long _messages;
    private long _bytes;
    private (long At, long Messages, long Bytes) _start = (time.GetTimestamp(), 0, 0);
    private (long At, long Messages, long Bytes) _nextStart = (time.GetTimestamp(), 0, 0);

    public void Add(int bytes)
    {
        Interlocked.Increment(ref _messages);
        Interlocked.Add(ref _bytes, bytes);
    }

    /// <summary>As in etcd, rates of zero are left out.</summary>
    public string ToJsonFields()
    {
        lock (_gate)
        {
            (long At, long Messages, long Bytes) now =
                (time.GetTimestamp(), Volatile.Read(ref _messages), Volatile.Read(ref _bytes));
            if (time.GetElapsedTime(_nextStart.At, now.At) >= PeriodMin)
            {
                (_start, _nextStart) = (_nextStart, now);
            }

            double seconds = Math.Max(PeriodMin.TotalSeconds, time.GetElapsedTime(_start.At, now.At).TotalSeconds);
            string count = Field("AppendRequestCnt", now.Messages);
            return now.Messages == _start.Messages ? count : string.Join(
                ',',
                count,
                Field("PkgRate", (now.Messages - _start.Messages) / seconds),
                Field("BandwidthRate", (now.Bytes - _start.Bytes) / seconds));
        }
    }

    private string Field(string name, double value)
        => string.Create(CultureInfo.InvariantCulture, $"\"{prefix}{name}\":{value}");
}
