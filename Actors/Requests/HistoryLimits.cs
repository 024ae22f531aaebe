using ActorEtcd.Messages;
using ActorEtcd.Store;

namespace ActorEtcd.Requests;

/// <summary>
/// Limits the history under a quota to its share of the store, and to twice the free space. Shares add up to half of the store at most,
/// so the second limit applies only if more than a quarter holds something else.
/// History has the same share of the memory quota, which small records fill first.
/// </summary>
internal sealed class HistoryLimits(long storeBytes, Func<QuotaAccount, long> memoryShareOf, Func<long> usedBytes)
{
    private const int FreeSpaceFactor = 2;

    /// <summary>In stored bytes. The memory's share is converted once a tenth of it shows the records' size.</summary>
    public long Of(QuotaAccount account)
    {
        var limit = Math.Min(ShareOf(account), FreeSpaceFactor * (storeBytes - usedBytes()));
        var memoryRatio = (double)account.OwnHistoryMemory / Math.Max(1, memoryShareOf(account));
        return Math.Max(1, memoryRatio < 0.1 ? limit : Math.Min(limit, (long)(account.OwnHistoryBytes / memoryRatio)));
    }

    /// <param name="members">Each of them may admit as much at the same time.</param>
    public EtcdException? RefusalOf(QuotaCharge charge, int members)
    {
        var (account, meter, history) = (charge.Account, charge.Account.Meter, charge.Account.OwnHistoryBytes);

        // Without this request, which may be larger than the share. Without the bound for kept values, which would refuse a few concurrent locks.
        if (history + (members * meter.PendingBytes) > ShareOf(account))
        {
            var remedy = history > ShareOf(account) ? "compaction frees history" : "retry with fewer writes at once";
            return account.Quota.Refusal(EtcdError.PrefixQuotaExceeded, $"{ShareOf(account)} bytes for its history and pending writes; {remedy}");
        }

        if (account.OwnHistoryMemory > memoryShareOf(account))
        {
            return account.Quota.Refusal(
                EtcdError.PrefixQuotaExceeded,
                $"{memoryShareOf(account)} bytes of memory for its history; compaction frees history");
        }

        return ExceedsFreeSpace(charge, members)
            ? account.Quota.Refusal(EtcdError.PrefixQuotaExceeded, $"a part of the store's free space for its history and pending writes; compaction frees history")
            : null;
    }

    /// <summary>
    /// The bound for a kept value is far above the usual size, which for a lock is 0. It therefore limits how many such
    /// puts are in progress, and is no reason to refuse the next write.
    /// </summary>
    public bool MustWait(QuotaCharge charge, int members) => charge.Account.Meter is { PendingKeptBytes: > 0 } meter
        && (meter.IsDraining || ExceedsFreeSpace(charge, members));

    // As much as one member admits stays free.
    private bool ExceedsFreeSpace(QuotaCharge charge, int members)
    {
        var (meter, history) = (charge.Account.Meter, charge.Account.OwnHistoryBytes);
        var pending = meter.PendingBytes + meter.PendingKeptBytes + charge.Bytes + charge.KeptBytes;
        return (history / FreeSpaceFactor) + ((members + 1) * pending) > storeBytes - usedBytes();
    }

    private long ShareOf(QuotaAccount account) => (long)(account.HistoryShare * storeBytes);
}
