using ActorEtcd.Apply;
using ActorEtcd.Store;

namespace ActorEtcd.Alarms;

/// <summary>
/// The memory quota that one launch enforces. A store may have grown under another release or with more memory, so the
/// state that a member finds when it has caught up may grow by a quarter. Any thread reads it.
/// <para>
/// Invariants: the quota is never below the configured one, is never extended beyond three quarters of the heap,
/// and never exceeds its settled value. A restart extends nothing under a NOSPACE alarm, and does not add to an
/// extension that the store still fits.
/// </para>
/// </summary>
internal sealed class MemoryQuota(long configuredBytes, ViewSource views, ReplicatedSource replicated)
{
    private const long NotCaughtUp = -1;

    private long _startRevision = NotCaughtUp;
    private long _settledBytes;
    private volatile Dictionary<Bytes, long>? _historyAtStart;

    /// <summary>The heap limit; with 0, the quota is never extended.</summary>
    public long HeapBytes { get; init; }

    /// <summary>Whether this member compacts near its quota.</summary>
    public bool MayCompact { get; init; }

    /// <summary>The latest <see cref="ExtendedBytes"/> of an earlier launch; 0 if there was none.</summary>
    public long EarlierBytes { get; init; }

    /// <summary>The enforced quota as it is saved: without the copies.</summary>
    public long ExtendedBytes => EnforcedBytes - CopyBytes;

    /// <summary>What one large delete may take.</summary>
    public long SpareBytes => HeapBytes == 0 ? long.MaxValue : Math.Max(HeapBytes / 64, CeilingBytes - UsedBytes);

    /// <summary>Whether a checkpoint that fills the quota can be loaded while the present store serves reads.</summary>
    public bool HasSpaceForSecondIndex => UsedBytes <= configuredBytes / 2;

    public long ConfiguredBytes => configuredBytes;

    public long UsedBytes => SpaceUse.MemoryBytes(views.Current, replicated);

    public long EnforcedBytes => Volatile.Read(ref _settledBytes) is > 0 and var settled
        ? Math.Max(configuredBytes, Math.Min(settled, CeilingBytes))
        : Settle();

    /// <summary>Whether the quota was extended, and the store is still large enough to need that.</summary>
    public bool NeedsOperator
        => EnforcedBytes > configuredBytes && IsSettled && WithGrowth(UsedBytes) > configuredBytes;

    /// <summary>Whether history from before the start should go, before the quota is extended for it.</summary>
    public bool NeedsCompaction => MayCompact
        && !IsSettled
        && views.Current is { Standby: not { IsActive: true } } view
        && view.CompactRevision < Volatile.Read(ref _startRevision)
        && UsedBytes > configuredBytes;

    /// <summary>
    /// The third of the cost of v2 keys, users and roles that allows for copies. The heap does not hold it, so it must
    /// not stop a store that fits there.
    /// </summary>
    private long CopyBytes => ((MemoryCost.V2Factor * replicated.V2.State.Sum.Bytes) + replicated.Auth.MemoryBytes) / 3;

    /// <summary>The use at which the state takes three quarters of the heap. Clients' buffers have the rest.</summary>
    private long CeilingBytes
        => HeapBytes == 0 ? 0 : MemoryPlan.StoreCeiling.Of(HeapBytes) + CopyBytes - views.Current.UncountedBytes;

    private bool IsSettled => Volatile.Read(ref _settledBytes) > 0;

    /// <summary>Whether the extension is final from now on.</summary>
    public bool TrySettle() => IsSettled || Settle() == Volatile.Read(ref _settledBytes);

    /// <summary>This member has applied everything that was committed before its start.</summary>
    public void CaughtUp()
    {
        var view = views.Current;
        if (Interlocked.CompareExchange(ref _startRevision, view.Revision, NotCaughtUp) == NotCaughtUp)
        {
            _historyAtStart = view.Quotas.Accounts.ToDictionary(
                static account => account.Quota.Prefix, static account => account.OwnHistoryMemory);
        }
    }

    /// <summary>The memory for the history under a prefix quota, which is extended by the same rule.</summary>
    public long ShareOf(QuotaAccount account)
    {
        var share = (long)(account.HistoryShare * configuredBytes);
        var atStart = _historyAtStart?.GetValueOrDefault(account.Quota.Prefix) ?? account.OwnHistoryMemory;
        return Extend(share, atStart);
    }

    private static long WithGrowth(long bytes) => bytes + (bytes / 4);

    private long Extend(long limit, long used) => Math.Max(limit, Math.Min(WithGrowth(used), CeilingBytes));

    private long Settle()
    {
        if (replicated.HasSpaceAlarm)
        {
            return configuredBytes;
        }

        // Decided first, so that a size from before the catch-up or the compaction is never kept.
        var isFinal = Volatile.Read(ref _startRevision) != NotCaughtUp
            && !NeedsCompaction
            && !views.Current.IsCompacting;
        var (used, saved) = (UsedBytes, EarlierBytes + CopyBytes);
        var bytesMax = used < saved ? Math.Max(configuredBytes, saved) : long.MaxValue;
        var bytes = Math.Min(Extend(configuredBytes, used), bytesMax);
        var earlier = isFinal ? Interlocked.CompareExchange(ref _settledBytes, bytes, 0) : 0;
        return earlier > 0 ? earlier : bytes;
    }
}
