using ActorEtcd.Alarms;
using ActorEtcd.Apply;
using ActorEtcd.Dispatch;
using ActorEtcd.Messages;
using ActorEtcd.Store;
using Akka.Actor;

namespace ActorEtcd.Client;

/// <summary>
/// Keeps history from exhausting the quota, on a node that is configured to. Near the quota the older half of the revisions is
/// compacted in the background. A write that outruns this waits, and is refused only if it does not fit without any history. The
/// compactions are ordinary requests, so they work on a follower and with any leader.
/// </summary>
public sealed partial class EtcdNode
{
    /// <summary>Enough to halve any history down to nothing.</summary>
    private const int CompactionRoundsMax = 64;

    private readonly Lock _compactionGate = new();
    private Task<EtcdError>? _compaction;
    private long _bytesAfterCompaction;
    private long _bytesAwaitingSpace;

    /// <summary>Starts a compaction if one is due. Does not wait for it.</summary>
    internal void CompactIfNearQuota()
    {
        var view = View;
        var (live, quota) = (UsedBytesOf(view), Settings.QuotaBytes);
        if (live < quota / 5 * 4 || IsActiveStandby)
        {
            Volatile.Write(ref _bytesAfterCompaction, 0);
            return;
        }

        // Current values alone may exceed the threshold. Compacting at every write would then leave watchers no history, so wait until
        // half of the remaining space is used. An alarm stops that growth, and clears only when space is freed.
        var after = Volatile.Read(ref _bytesAfterCompaction);
        var isDue = live >= after + ((quota - after) / 2) || Alarms.Any(static alarm => alarm.Alarm == AlarmType.NoSpace);
        if (isDue && view.CompactRevision < view.Revision)
        {
            _ = CompactOnceAsync(view);
        }
    }

    /// <inheritdoc cref="SpaceUse.UsedBytes"/>
    internal long UsedBytesOf(StoreView view)
        => SpaceUse.UsedBytes(view, _running.Replicated, Settings.QuotaBytes, Settings.MemoryQuotaBytes);

    private bool ExceedsQuota(int size) => ExceedsQuota(size, View);

    private bool ExceedsQuota(int size, StoreView view) => UsedBytesOf(view) > Settings.QuotaBytes - size - QuotaOverheadBytes;

    private async ValueTask<OpResult> SubmitAfterCompactionAsync(ulong requestId, RaftCommand command, ReadOnlyMemory<byte> payload, Caller? caller)
    {
        var cost = payload.Length + QuotaOverheadBytes;
        var waiting = Interlocked.Add(ref _bytesAwaitingSpace, cost);
        try
        {
            for (var round = 0; View is var view && ExceedsQuota(payload.Length, view); round++)
            {
                Refuse(round == CompactionRoundsMax || waiting > Settings.Requests.PendingBytesMax ? EtcdError.TooManyRequests : EtcdError.None);
                var error = await CompactOnceAsync(view).ConfigureAwait(false);
                if (error != EtcdError.NoSpace)
                {
                    Refuse(error);
                }
                else if (View.CompactRevision >= View.Revision || Settings.Apply.Space.IsFull)
                {
                    CheckQuota(payload.Length);
                }
            }
        }
        finally
        {
            Interlocked.Add(ref _bytesAwaitingSpace, -cost);
        }

        return await EnqueueAsync(requestId, command, payload, caller).ConfigureAwait(false);
    }

    /// <summary>Joins the running compaction, or starts one.</summary>
    /// <param name="before">The view that was found too large. A compaction may have finished since, and must not be repeated.</param>
    internal Task<EtcdError> CompactOnceAsync(StoreView before)
    {
        lock (_compactionGate)
        {
            return _compaction is { IsCompleted: false } ? _compaction : _compaction = CompactOlderHalfAsync(before);
        }
    }

    /// <returns><see cref="EtcdError.NoSpace"/> if no history is left.</returns>
    private async Task<EtcdError> CompactOlderHalfAsync(StoreView before)
    {
        // Leave the lock first: telling an actor can run it on this thread.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            // Another member's compaction may be freeing the space already.
            await AwaitCompactionAsync().ConfigureAwait(false);
            if (View.Size.LiveBytes >= before.Size.LiveBytes)
            {
                var compacted = Math.Max(before.CompactRevision, 0);
                if (compacted >= before.Revision)
                {
                    return EtcdError.NoSpace;
                }

                await SubmitAsync(new CompactionRequest(compacted + ((before.Revision - compacted + 1) / 2))).ConfigureAwait(false);
                await AwaitCompactionAsync().ConfigureAwait(false);
            }

            Volatile.Write(ref _bytesAfterCompaction, UsedBytesOf(View));
            return EtcdError.None;
        }
        catch (EtcdException refusal)
        {
            return refusal.Error == EtcdError.Compacted ? EtcdError.None : refusal.Error;
        }
    }

    private ValueTask<bool> AwaitCompactionAsync()
    {
        var done = new Pending<bool>();
        _running.Actors.Apply.Tell(new AwaitCompaction(done));
        return done.Completion;
    }
}
