using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Server.Api.Forwarding;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>
/// Divides the proxy's heap. Its clients have the budgets of the <see cref="MemoryPlan"/>, and the caches a share each.
/// Responses get what all of these leave of five eighths, as the collector counts it. They are neither decoded nor
/// copied, so each takes its length, once.
/// </summary>
internal sealed class ProxyMemory(TimeProvider time) : ResponseMemory
{
    /// <summary>A response of up to one large value overtakes those that wait, if it fits.</summary>
    private const int OvertakingBytesMax = 2 << 20;

    private static readonly HeapShare Cache = new("Cached responses, and keys that the proxy owns", 1, 16)
    {
        BytesMax = 64 << 20,
    };

    /// <summary>The rest is for requests, and for what clients take later.</summary>
    private static readonly HeapShare WithResponses = new("Everything, when a response begins", 5, 8);

    /// <summary>A response leaves as much again up to this, so that slow readers of lists hold up no event.</summary>
    private static readonly HeapShare LeftOver = new("Room for smaller responses", 1, 16);

    private static readonly HeapShare Waiting = new("The first bytes of responses that wait", 1, 16);

    /// <summary>A response that cannot wait is refused last, because its write has taken effect.</summary>
    private static readonly HeapShare WithArrived = new("Everything, when a response has arrived whole", 13, 16);

    /// <summary>Free regions count against the limit too. At the limit, even small allocations fail.</summary>
    private static readonly HeapShare WithFreeRegions = new("Everything, and what the collector keeps", 7, 8);

    /// <summary>A collection that has freed too little is not repeated for every call that waits.</summary>
    private static readonly TimeSpan CollectionPause = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan WaitPause = TimeSpan.FromMilliseconds(50);

    /// <summary>For the queue to advance. Stalled streams are ended much earlier.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    private readonly Lock _gate = new();

    /// <summary>The lengths of the responses that wait, oldest first.</summary>
    private readonly LinkedList<int> _queue = [];

    /// <summary>When a collection last freed too little.</summary>
    private long? _fullAt;

    /// <summary>What the last collection has left.</summary>
    private long _liveBytes;
    private long _advancedAt;

    /// <summary>For each of the two caches.</summary>
    public static long CacheBytesMax => Cache.Of(HeapLimit.Bytes);

    /// <summary>The budget of a call covers less than this.</summary>
    public override int AdoptedBytesMin => 4096;

    /// <summary>Whether a response has just found no room.</summary>
    public bool IsScarce() => IsFullWithin(TimeSpan.FromSeconds(2));

    /// <exception cref="GrpcCallException">The response does not fit now.</exception>
    public override byte[] Take(int length) => TryNew(length, WithArrived.Of(HeapLimit.Bytes) - length) ?? throw Busy();

    /// <exception cref="GrpcCallException">The response does not fit, or too many wait.</exception>
    public override async ValueTask<byte[]> TakeAsync(int length, Func<bool> hasCallEnded)
    {
        if (UsedMaxBefore(length) < 0)
        {
            throw Refusal($"a response of {length} bytes is too large for the gRPC proxy");
        }

        var (place, since) = (new LinkedListNode<int>(length), time.GetTimestamp());
        try
        {
            while (!hasCallEnded())
            {
                if (TryInTurn(place, since) is { } granted)
                {
                    return granted;
                }

                await Task.Delay(WaitPause, time);
            }

            throw Busy();
        }
        finally
        {
            lock (_gate)
            {
                place.List?.Remove(place);
            }
        }
    }

    private static GrpcCallException Busy() => new(StatusCode.ResourceExhausted, Upstream.NoMemory);

    private static GrpcCallException Refusal(string cause)
        => new(StatusCode.ResourceExhausted, $"{cause}; read in pages, or give it more memory");

    private static long UsedMaxBefore(int length)
        => WithResponses.Of(HeapLimit.Bytes) - length - Math.Min(length, LeftOver.Of(HeapLimit.Bytes));

    /// <summary>Large responses leave room for the oldest, which could otherwise wait for ever.</summary>
    private byte[]? TryInTurn(LinkedListNode<int> place, long since)
    {
        lock (_gate)
        {
            var (length, oldest) = (place.Value, _queue.First ?? place);
            var isOverdue = time.GetElapsedTime(Math.Max(since, _advancedAt)) > Patience;
            var reserved = oldest == place || isOverdue || length <= OvertakingBytesMax ? 0 : oldest.Value;
            if (TryNew(length, UsedMaxBefore(length) - reserved) is { } granted)
            {
                _advancedAt = oldest == place ? time.GetTimestamp() : _advancedAt;
                return granted;
            }

            if (isOverdue)
            {
                throw Refusal($"the gRPC proxy has found no room for a response of {length} bytes");
            }

            if (place.List is null)
            {
                var hasPlace = (long)_queue.Count * Upstream.StreamWindowBytes < Waiting.Of(HeapLimit.Bytes);
                _queue.AddLast(hasPlace ? place : throw Busy());
            }

            return null;
        }
    }

    private byte[]? TryNew(int length, long usedMax)
    {
        lock (_gate)
        {
            var (used, last) = (GC.GetTotalMemory(forceFullCollection: false), GC.GetGCMemoryInfo());
            var kept = last.TotalCommittedBytes - last.HeapSizeBytes + last.FragmentedBytes;
            return (used <= usedMax && used + kept + length <= WithFreeRegions.Of(HeapLimit.Bytes)) || Collect(usedMax)
                ? HeapLimit.NewBytes(length)
                : null;
        }
    }

    private bool IsFullWithin(TimeSpan period)
    {
        lock (_gate)
        {
            return _fullAt is { } fullAt && time.GetElapsedTime(fullAt) < period;
        }
    }

    private bool Collect(long usedMax)
    {
        if (_liveBytes <= usedMax || !IsFullWithin(CollectionPause))
        {
            HeapLimit.ReleaseFreeRegions();
            _liveBytes = GC.GetTotalMemory(forceFullCollection: false);
            _fullAt = _liveBytes > usedMax ? time.GetTimestamp() : _fullAt;
        }

        return _liveBytes <= usedMax;
    }
}
