namespace ActorEtcd;

/// <summary>How large the managed heap of this process may grow. The <c>MemoryPlan</c> divides it.</summary>
internal static class HeapLimit
{
    private const int CollectionsMax = 3;

    /// <summary>The configured heap limit, else 75% of the container's memory limit, else the machine's memory.</summary>
    public static long Bytes { get; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>An array that is not cleared, and that may take megabytes.</summary>
    public static byte[] NewBytes(int length) =>
        WithLargeArrays(length, static length => GC.AllocateUninitializedArray<byte>(length));

    /// <summary>
    /// Runs work that allocates arrays of megabytes, and that can be repeated. The workstation collector gives free
    /// regions back only gradually, so it refuses such an array even while half of the heap is free. An aggressive
    /// collection gives them back at once, but another thread can take the memory first.
    /// </summary>
    public static TResult WithLargeArrays<TState, TResult>(TState state, Func<TState, TResult> work)
    {
        for (var collections = 0; ; collections++)
        {
            try
            {
                return work(state);
            }
            catch (OutOfMemoryException) when (collections < CollectionsMax)
            {
                ReleaseFreeRegions();
            }
        }
    }

    public static void ReleaseFreeRegions() =>
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
}
