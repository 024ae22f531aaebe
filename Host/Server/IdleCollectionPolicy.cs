namespace ActorEtcd.Host.Server;

/// <summary>
/// Chooses the garbage collections that return memory after a burst, once the load has dropped. A compacting collection returns the
/// most, but pauses 1 to 2 ms per live megabyte, so a background collection measures the live heap first. A heap that is too large to
/// compact gets further background collections, because the runtime returns a free region only after several have found it unused.
/// So does a server under light load, whose clients would feel the pause.
/// </summary>
/// <param name="electionTimeout">The pause stays far below it.</param>
internal sealed class IdleCollectionPolicy(TimeSpan electionTimeout)
{
    /// <summary>The interval between checks.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>The server counts as idle if it allocates less than this per interval.</summary>
    private const long IdleBytes = 4L << 20;

    /// <summary>The limit of a light load. It is far below a burst, so that no steady load alternates between the two.</summary>
    private const long LightBytes = 32L << 20;

    private const long BurstBytesMin = 128L << 20;
    private const long LiveBytesMax = 64L << 20;
    private const int ReleasesMax = 7;

    private long _allocated;

    // The start counts as a burst: it leaves more garbage than an idle server has objects.
    private long _burstBytes = BurstBytesMin;

    // Only intervals that were a burst by themselves justify collections while clients are active.
    private long _peakBytes;
    private bool _isMeasured;
    private int _releasesLeft;

    public enum Step
    {
        None,
        Measure,
        Compact,
        Release,
    }

    /// <param name="allocated">Bytes since the start.</param>
    /// <param name="heapBytes">Bytes of the objects that no collection has found dead yet.</param>
    /// <param name="freeBytes">Bytes of the regions that the heap holds without using them.</param>
    public Step Look(long allocated, long heapBytes, long freeBytes)
    {
        var (since, wasMeasured) = (allocated - _allocated, _isMeasured);
        (_allocated, _isMeasured) = (allocated, false);
        var isIdle = since < IdleBytes;
        _burstBytes += isIdle ? 0 : since;
        _peakBytes += since < BurstBytesMin ? 0 : since;
        if (since >= LightBytes)
        {
            return Step.None;
        }

        if (wasMeasured)
        {
            (_burstBytes, _peakBytes, _releasesLeft) = (isIdle ? 0 : _burstBytes, 0, 0);
            if (isIdle && heapBytes <= LiveBytesMax * Math.Min(1, electionTimeout.TotalSeconds))
            {
                return Step.Compact;
            }

            _releasesLeft = freeBytes > heapBytes / 4 ? ReleasesMax : 0;
        }

        if (_releasesLeft > 0)
        {
            _releasesLeft--;
            return Step.Release;
        }

        // A burst that is small relative to the heap is not worth a full collection.
        if ((isIdle ? _burstBytes : _peakBytes) < Math.Max(BurstBytesMin, heapBytes))
        {
            return Step.None;
        }

        // If load resumes before the compaction, only a small heap is measured again without a new burst.
        (_isMeasured, _burstBytes, _peakBytes) = (true, BurstBytesMin, Math.Min(_peakBytes, BurstBytesMin));
        return Step.Measure;
    }
}
