using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Server.Api.Forwarding;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>
/// Divides the proxy's heap. Its clients have the budgets of the <see cref="MemoryPlan"/>, and the caches a share each.
/// Large responses get what all of these leave of five eighths, as the collector counts it.
/// </summary>
internal sealed class ProxyMemory(TimeProvider time)
{
    private static readonly HeapShare Cache = new("Cached responses, and keys that the proxy owns", 1, 16)
    {
        BytesMax = 64 << 20,
    };

    /// <summary>The rest is for requests, and for the copies that a namespace makes of a response.</summary>
    private static readonly HeapShare WithResponses = new("Everything, when a large response begins", 5, 8);

    /// <summary>Free regions count against the limit too. At the limit, even small allocations fail.</summary>
    private static readonly HeapShare WithFreeRegions = new("The same, and what the collector keeps", 7, 8);

    /// <summary>A collection that has freed too little is not repeated for every call that waits.</summary>
    private static readonly TimeSpan CollectionPause = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private long? _fullAt;

    /// <summary>For each of the two caches.</summary>
    public static long CacheBytesMax => Cache.Of(HeapLimit.Bytes);

    /// <exception cref="GrpcCallException">The response does not fit now, or ever.</exception>
    public byte[] NewResponse(int length)
    {
        var usedMax = WithResponses.Of(HeapLimit.Bytes) - length;
        if (usedMax < 0)
        {
            throw new GrpcCallException(
                StatusCode.ResourceExhausted,
                $"a response of {length} bytes is too large for the gRPC proxy; read in pages, or give it more memory");
        }

        lock (_gate)
        {
            var (used, last) = (GC.GetTotalMemory(forceFullCollection: false), GC.GetGCMemoryInfo());
            var kept = last.TotalCommittedBytes - last.HeapSizeBytes + last.FragmentedBytes;
            return (used <= usedMax && used + kept + length <= WithFreeRegions.Of(HeapLimit.Bytes)) || Collect(usedMax)
                ? HeapLimit.NewBytes(length)
                : throw new GrpcCallException(StatusCode.ResourceExhausted, Upstream.NoMemory);
        }
    }

    private bool Collect(long usedMax)
    {
        if (_fullAt is { } fullAt && time.GetElapsedTime(fullAt) < CollectionPause)
        {
            return false;
        }

        HeapLimit.ReleaseFreeRegions();
        _fullAt = GC.GetTotalMemory(forceFullCollection: false) > usedMax ? time.GetTimestamp() : null;
        return _fullAt is null;
    }
}
