using ActorEtcd.Alarms;
using ActorEtcd.Apply;
using ActorEtcd.Dispatch;
using ActorEtcd.Messages;
using ActorEtcd.Nodes;
using ActorEtcd.Store;
using Akka.Actor;
using static ActorEtcd.Client.EtcdNode;

namespace ActorEtcd.Client;

/// <summary>
/// Keeps history from exhausting the quota, unless the node is configured to keep it. Near the quota the oldest
/// revisions are compacted in the background. A write that outruns this waits, and is refused only if it does not fit
/// without any history. The compactions are ordinary requests, so they work on a follower and with any leader.
/// </summary>
internal sealed class QuotaCompactor(EtcdNode node, NodeActors actors)
{
    /// <summary>The quota overhead of a key-value pair, as etcd counts it.</summary>
    private const long QuotaOverheadBytes = 512;

    /// <summary>Enough to halve any history down to nothing.</summary>
    private const int CompactionRoundsMax = 64;

    private const int LargeDeleteKeys = 1000;

    /// <summary>The first step of a compaction drops this fraction of the revisions, and the last step half.</summary>
    private const int FirstStepDivisor = 8;

    private readonly Lock _compactionGate = new();
    private Task<EtcdError>? _compaction;
    private int _lastKeyCount;
    private long _deletedAtRevision;
    private long _baselineBytes;
    private long _bytesAwaitingSpace;
    private long _earlyCompactions;

    /// <summary>How often this member has compacted near a quota.</summary>
    public long EarlyCompactions => Volatile.Read(ref _earlyCompactions);

    /// <summary>No compaction clears a fence, and the standby that set it still needs the newest history.</summary>
    private bool IsFenced => !node.Alarms.IsEmpty && node.Alarms.Any(static alarm => alarm.IsFence);

    /// <summary>Whether the store, with the waiting writes, is well below the use that starts a compaction.</summary>
    private bool HasRoom
        => node.UsedBytesOf(node.View) <= (node.Settings.QuotaBytes / 4 * 3) - Volatile.Read(ref _bytesAwaitingSpace);

    /// <summary>Starts a compaction if one is due, and returns whether it is. Does not wait for it.</summary>
    public bool CompactIfNearQuota()
    {
        lock (_compactionGate)
        {
            var view = node.View;
            var isDue = !IsFenced && (node.MemoryQuota.NeedsCompaction || IsDue(view));
            if (isDue)
            {
                _ = CompactOnceAsync(view);
            }

            return isDue;
        }
    }

    private bool IsDue(StoreView view)
    {
        var (used, quota) = (node.UsedBytesOf(view), node.Settings.QuotaBytes);
        var followsLargeDelete = _lastKeyCount - view.KeyCount >= LargeDeleteKeys;
        _lastKeyCount = view.KeyCount;
        if (used < quota / 5 * 4 || node.IsActiveStandby)
        {
            Volatile.Write(ref _baselineBytes, 0);
            return false;
        }

        // Otherwise its own tombstones would start the compaction after which a mistaken delete cannot be undone.
        if (followsLargeDelete)
        {
            Volatile.Write(ref _baselineBytes, used);
            _deletedAtRevision = view.Revision;
        }

        // Current values alone may exceed the threshold. Compacting at every write would then leave watchers no
        // history, so wait until half of the remaining space is used. An alarm stops that growth, and clears only when
        // space is freed.
        var baseline = Volatile.Read(ref _baselineBytes);
        var hasGrown = used >= baseline + ((quota - baseline) / 2) && view.Revision > _deletedAtRevision;
        var isFull = node.Alarms.Any(static alarm => alarm.Alarm == AlarmType.NoSpace);
        return (hasGrown || isFull) && view.CompactRevision < view.Revision;
    }

    /// <returns>False if the write must wait for <see cref="MakeRoomAsync"/>.</returns>
    /// <exception cref="EtcdException">It exceeds the quota, and no compaction will help.</exception>
    public bool Fits(int size)
    {
        // A restart repeats the last compaction, whose space was free before.
        if (node.View is { IsCompacting: true } view && ExceedsQuota(size, view))
        {
            return false;
        }

        if (!CompactsFor(size))
        {
            CheckQuota(size);
            return true;
        }

        CompactIfNearQuota();
        return !ExceedsQuota(size, node.View);
    }

    private bool CompactsFor(int size)
        => node.Settings.AutoCompaction.CompactsNearQuota && size + QuotaOverheadBytes <= node.Settings.QuotaBytes;

    // etcd: quotaAlarmer. The request is refused here; the alarm then refuses writes on all members.
    private void CheckQuota(int size)
    {
        if (ExceedsQuota(size, node.View))
        {
            actors.Space.Tell(QuotaExceeded.Instance);
            throw new EtcdException(EtcdError.NoSpace);
        }
    }

    private bool ExceedsQuota(int size, StoreView view) => node.UsedBytesOf(view) > node.Settings.QuotaBytes - size - QuotaOverheadBytes;

    public async ValueTask MakeRoomAsync(int size)
    {
        var cost = size + QuotaOverheadBytes;
        var waiting = Interlocked.Add(ref _bytesAwaitingSpace, cost);
        try
        {
            for (var round = 0; ExceedsQuota(size, node.View); round++)
            {
                Refuse(round == CompactionRoundsMax || waiting > node.Settings.Requests.PendingBytesMax ? EtcdError.TooManyRequests : EtcdError.None);
                if (!CompactsFor(size) || IsFenced)
                {
                    if (!await FitsDuringAsync(AwaitCompactionAsync().AsTask(), size).ConfigureAwait(false))
                    {
                        CheckQuota(size);
                    }

                    return;
                }

                var compaction = CompactUnlessItFitsAsync(node.View);
                if (await FitsDuringAsync(compaction, size).ConfigureAwait(false))
                {
                    return;
                }

                var error = await compaction.ConfigureAwait(false);
                if (error != EtcdError.NoSpace)
                {
                    Refuse(error);
                }
                else if (node.View.CompactRevision >= node.View.Revision || node.Settings.Apply.Space.IsFull)
                {
                    CheckQuota(size);
                }
            }
        }
        finally
        {
            Interlocked.Add(ref _bytesAwaitingSpace, -cost);
        }

        Task<EtcdError> CompactUnlessItFitsAsync(StoreView view)
            => ExceedsQuota(size, view) ? CompactOnceAsync(view) : Task.FromResult(EtcdError.None);
    }

    // A compaction frees space slice by slice, and on a busy member the next one may begin before it has ended.
    private async ValueTask<bool> FitsDuringAsync(Task compaction, int size)
    {
        while (!compaction.IsCompleted)
        {
            if (!ExceedsQuota(size, node.View))
            {
                return true;
            }

            var retry = new Pending<TimeSpan>();
            actors.Requests.Tell(new AwaitRetry(retry));
            await Task.WhenAny(compaction, retry.Completion.AsTask()).Unwrap().ConfigureAwait(false);
        }

        return false;
    }

    /// <summary>Joins the running compaction, or starts one.</summary>
    /// <param name="before">The view that was found too large. A compaction may have finished since, and must not be repeated.</param>
    public Task<EtcdError> CompactOnceAsync(StoreView before)
    {
        // A view would keep the old index alive while a checkpoint is installed, when both may not fit in memory.
        var found = (before.Size.LiveBytes, before.CompactRevision, before.Revision);
        lock (_compactionGate)
        {
            return _compaction is { IsCompleted: false } ? _compaction : _compaction = CompactOldestAsync(found);
        }
    }

    /// <returns><see cref="EtcdError.NoSpace"/> if no history is left.</returns>
    private async Task<EtcdError> CompactOldestAsync((long LiveBytes, long CompactRevision, long Revision) before)
    {
        // Leave the lock first: telling an actor can run it on this thread.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            // Another member's compaction may be freeing the space already.
            await AwaitCompactionAsync().ConfigureAwait(false);
            if (node.View.Size.LiveBytes >= before.LiveBytes)
            {
                var compacted = Math.Max(before.CompactRevision, 0);
                if (compacted >= before.Revision)
                {
                    return EtcdError.NoSpace;
                }

                await CompactInStepsAsync(compacted, before.Revision - compacted).ConfigureAwait(false);
            }

            Volatile.Write(ref _baselineBytes, node.UsedBytesOf(node.View));
            return EtcdError.None;
        }
        catch (EtcdException refusal)
        {
            return refusal.Error == EtcdError.Compacted ? EtcdError.None : refusal.Error;
        }
    }

    // The index has no sizes, so what a step frees shows only afterwards.
    private async Task CompactInStepsAsync(long compacted, long revisions)
    {
        // A small step at the start would end just below the memory quota, which is then extended for that history.
        var (reached, first) = (compacted, node.MemoryQuota.NeedsCompaction ? 2 : FirstStepDivisor);
        try
        {
            for (var divisor = first; divisor > 1; divisor /= 2)
            {
                var revision = compacted + ((revisions + divisor - 1) / divisor);
                if (revision > reached)
                {
                    await node.CompactAsync(new CompactionRequest(revision)).ConfigureAwait(false);
                    reached = revision;
                    await AwaitCompactionAsync().ConfigureAwait(false);
                }

                if (HasRoom || IsFenced)
                {
                    return;
                }
            }
        }
        finally
        {
            if (reached > compacted)
            {
                Interlocked.Increment(ref _earlyCompactions);
                actors.Space.Tell(new CompactedEarly(reached, node.Settings.AutoCompaction.HasRetention));
            }
        }
    }

    public ValueTask<bool> AwaitCompactionAsync()
    {
        var done = new Pending<bool>();
        actors.Apply.Tell(new AwaitCompaction(done));
        return done.Completion;
    }
}
