using ActorEtcd.Apply;
using ActorEtcd.Auth;
using ActorEtcd.Lease;
using ActorEtcd.Store;
using ActorEtcd.V2;

namespace ActorEtcd.Alarms;

/// <summary>Computes the sizes that count against the storage quota and the memory quota.</summary>
internal static class SpaceUse
{
    public const long NoMemoryQuota = long.MaxValue / 2;

    /// <summary>Bytes of records that can still be read, and of the v2 store's keys.</summary>
    public static long LiveBytes(StoreView view, V2State v2) => view.Size.LiveBytes + v2.Sum.Bytes;

    /// <summary>The <see cref="MemoryCost"/> of the replicated state.</summary>
    public static long MemoryBytes(StoreView view, ReplicatedSource state)
        => MemoryBytes(view, state.Leases, state.Auth, state.V2.State);

    public static long MemoryBytes(StoreView view, LeaseUse leases, AuthState auth, V2State v2)
        => view.IndexBytes + leases.MemoryBytes + auth.MemoryBytes + (MemoryCost.V2Factor * v2.Sum.Bytes);

    /// <summary>
    /// The use of the fuller quota, in bytes of the storage quota. The alarm, compaction near the quota and the limits
    /// of history read only this number, and so protect both.
    /// </summary>
    public static long UsedBytes(StoreView view, ReplicatedSource state, long quotaBytes, long memoryQuotaBytes)
    {
        var memoryRatio = (double)MemoryBytes(view, state) / memoryQuotaBytes;
        return Math.Max(LiveBytes(view, state.V2.State), long.CreateSaturating(memoryRatio * quotaBytes));
    }

    /// <summary>How far the writes in progress may exceed the memory quota.</summary>
    public static long WithOvershoot(long memoryQuotaBytes) => memoryQuotaBytes + (memoryQuotaBytes / 8);

    /// <summary>How far deletes can take a full store. A standby must follow a source with the same memory.</summary>
    public static long WithTombstones(long memoryQuotaBytes) => WithOvershoot(memoryQuotaBytes) / 3 * 4;
}
