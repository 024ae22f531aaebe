using ActorEtcd.Messages;
using ActorEtcd.Store;

namespace ActorEtcd.Requests;

/// <summary>A client's command in a cluster with prefix quotas. The request batcher admits it against their rates and their history.</summary>
/// <param name="charges">Each quota that covers a put of any branch, with the bytes of the puts whose innermost quota it is.</param>
/// <param name="historyLimit">The bytes of history that a quota may have at this moment.</param>
/// <param name="members">The size of the cluster.</param>
internal sealed class TenantCommand(ulong requestId, ReadOnlyMemory<byte> payload, KeyValuePair<QuotaAccount, long>[] charges, Func<long> historyLimit, int members)
    : PendingCommand(requestId, payload)
{
    /// <summary>Whose turn it waits for; null while auth is disabled.</summary>
    public string? User { get; init; }

    /// <summary>Charges all quotas, or none.</summary>
    /// <returns>The refusal, or null.</returns>
    public EtcdException? Admit(TimeSpan now)
    {
        foreach (var (account, bytes) in charges)
        {
            // Every member may admit as much at the same time, and one more share stays free.
            if (bytes > 0 && account.OwnHistoryBytes + ((members + 1) * (account.Meter.PendingBytes + bytes)) > historyLimit())
            {
                return account.Quota.Refusal(EtcdError.PrefixQuotaExceeded, $"the store's free space for its history and pending writes; compaction frees history");
            }

            if (!account.Meter.HasToken(account.Quota.RateMax, now))
            {
                return account.Quota.Refusal(EtcdError.TooManyRequests, $"{account.Quota.RateMax} writes per second");
            }
        }

        foreach (var (account, bytes) in charges)
        {
            account.Meter.TakeToken();
            account.Meter.PendingBytes += bytes;
        }

        return null;
    }

    /// <summary>Call it once when an admitted command is no longer pending.</summary>
    public void Release()
    {
        foreach (var (account, bytes) in charges)
        {
            account.Meter.PendingBytes -= bytes;
        }
    }
}
