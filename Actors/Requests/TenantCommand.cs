using ActorEtcd.Messages;

namespace ActorEtcd.Requests;

/// <summary>A client's command under auth or prefix quotas, for the request batcher to admit.</summary>
/// <param name="charges">One for each quota that covers a put of any branch.</param>
/// <param name="history">Null if history is not limited.</param>
/// <param name="members">The size of the cluster.</param>
internal sealed class TenantCommand(ulong requestId, ReadOnlyMemory<byte> payload, QuotaCharge[] charges, HistoryLimits? history, int members)
    : PendingCommand(requestId, payload)
{
    /// <summary>Whose turn it waits for; null while auth is disabled.</summary>
    public Tenant? User { get; init; }

    /// <summary>How many commands of all users the member may have in Raft.</summary>
    public long Window { get; init; }

    /// <summary>Charges all quotas, or none.</summary>
    /// <returns>The refusal, or null.</returns>
    public EtcdException? Admit(TimeSpan now)
    {
        foreach (var charge in charges)
        {
            if (charge.Bytes > 0 && history?.RefusalOf(charge, members) is { } refusal)
            {
                return refusal;
            }

            var account = charge.Account;
            if (!account.Meter.HasToken(account.RateMax, now))
            {
                return account.Quota.Refusal(EtcdError.TooManyRequests, $"{account.Quota.RateMax} writes per second");
            }
        }

        foreach (var (account, bytes, keptBytes) in charges)
        {
            account.Meter.TakeToken();
            account.Meter.PendingBytes += bytes;
            account.Meter.PendingKeptBytes += keptBytes;
        }

        return null;
    }

    /// <summary>Call it once when an admitted command is no longer pending.</summary>
    public void Release()
    {
        foreach (var (account, bytes, keptBytes) in charges)
        {
            account.Meter.PendingBytes -= bytes;
            account.Meter.PendingKeptBytes -= keptBytes;
        }
    }
}
