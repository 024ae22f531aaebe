using ActorEtcd.Messages;
using ActorEtcd.Store;

namespace ActorEtcd.Requests;

/// <summary>A client's command under auth or prefix quotas, for the request batcher to admit.</summary>
/// <param name="charge">Makes a charge for each quota that covers a put of any branch, by the present values.</param>
/// <param name="history">Null if history is not limited.</param>
/// <param name="members">The size of the cluster.</param>
internal sealed class TenantCommand(
    ulong requestId, ReadOnlyMemory<byte> payload, Func<QuotaCharge[]> charge, HistoryLimits? history, int members)
    : PendingCommand(requestId, payload)
{
    private QuotaCharge[] _charges = charge();
    private bool _isAdmitted;

    /// <summary>Whose turn it waits for; null while auth is disabled.</summary>
    public Tenant? User { get; init; }

    /// <summary>How many commands of all users the member may have in Raft.</summary>
    public long Window { get; init; }

    /// <summary>The meter whose pending puts must end before this command can be judged; null if none.</summary>
    public QuotaMeter? AwaitedMeter()
    {
        foreach (var one in _charges)
        {
            if (one.Bytes > 0 && history?.MustWait(one, members) == true)
            {
                return one.Account.Meter;
            }
        }

        return null;
    }

    /// <summary>A value that it keeps may have grown while it waited.</summary>
    public void UpdateCharges() => _charges = charge();

    /// <summary>Charges all quotas, or none.</summary>
    /// <returns>The refusal, or null.</returns>
    public EtcdException? Admit(TimeSpan now)
    {
        foreach (var one in _charges)
        {
            if (one.Bytes > 0 && history?.RefusalOf(one, members) is { } refusal)
            {
                return refusal;
            }

            var account = one.Account;
            if (!account.Meter.HasToken(account.RateMax, now))
            {
                return account.Quota.Refusal(EtcdError.TooManyRequests, $"{account.Quota.RateMax} writes per second");
            }
        }

        _isAdmitted = true;
        foreach (var (account, bytes, keptBytes) in _charges)
        {
            account.Meter.TakeToken();
            account.Meter.PendingBytes += bytes;
            account.Meter.PendingKeptBytes += keptBytes;
        }

        return null;
    }

    /// <summary>Call it once when the command is no longer pending.</summary>
    public void Release()
    {
        foreach (var (account, bytes, keptBytes) in _isAdmitted ? _charges : [])
        {
            account.Meter.PendingBytes -= bytes;
            account.Meter.PendingKeptBytes -= keptBytes;
        }
    }
}
