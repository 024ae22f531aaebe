namespace ActorEtcd.Persistence;

/// <summary>How large the managed heap may grow, which determines the default size of queues and buffers.</summary>
internal static class HeapLimit
{
    /// <summary>The configured heap limit, else 75% of the container's memory limit, else the machine's memory.</summary>
    public static long Bytes { get; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>Lowers a setting to a share of the heap, unless the operator has changed it from its default.</summary>
    public static long Fit(long setting, long byDefault, long share) => setting == byDefault ? Math.Min(setting, share) : setting;
}
