using ActorEtcd.Apply;
using ActorEtcd.Auth;
using ActorEtcd.Messages;
using ActorEtcd.Requests;
using ActorEtcd.Store;

namespace ActorEtcd.Client;

/// <summary>Prefix quotas: their commands, and whose turn a request waits for.</summary>
public sealed partial class EtcdNode
{
    internal const int RenewalWindow = 4096;

    private const long UnlimitedBytes = long.MaxValue / 4;

    private readonly UserShares _reads;

    /// <summary>Separate, so that a user's reads do not delay its own renewals.</summary>
    private readonly UserShares _renewals = new("renewals in progress", RenewalWindow);

    /// <inheritdoc cref="RequestCounters.QuotaRefusals"/>
    internal long QuotaRefusals => _running.Counters.QuotaRefusals;

    /// <summary>Null if the store has no quota, or compacts only near it, which a limit would prevent.</summary>
    internal HistoryLimits? HistoryLimits
        => field ??= Settings.AutoCompaction.CompactsOnlyNearQuota || Settings.QuotaBytes >= UnlimitedBytes
            ? null
            : new HistoryLimits(Settings.QuotaBytes, MemoryQuota.ShareOf, () => UsedBytesOf(View));

    /// <summary>The caller must have validated the quota and checked for root, because even a refused command ends the rollback window.</summary>
    internal ValueTask<OpResult> ChangeQuotaAsync(QuotaRequest request, Credentials credentials) => SubmitAsync(request, credentials);

    /// <summary>The name only chooses the share. A full identification may need a read index itself.</summary>
    internal Tenant TenantOf(Credentials credentials) => TenantOf(
        !Auth.IsEnabled ? null
        : credentials.IsInternal ? AuthUser.Root
        : credentials.Token is { } token ? Settings.AuthTokens.Find(token, Auth.Revision)?.User
        : credentials.CommonName);

    internal Tenant TenantOf(string? name) => name is not null && Auth.FindUser(name) is { } user
        ? new(name, user.Roles.Contains(AuthUser.Root), ReportShare)
        : new(string.Empty, IsRoot: !Auth.IsEnabled, ReportShare);

    /// <summary>Waits for the read index on behalf of a client.</summary>
    internal ValueTask<bool> LinearizeForAsync(Credentials credentials) => _running.Counters.HasReadBacklog
        ? InWindowAsync(_reads, credentials, () => LinearizeAsync(isReserved: false))
        : LinearizeAsync(isReserved: false);

    private ValueTask<T> InWindowAsync<T>(UserShares shares, Credentials credentials, Func<ValueTask<T>> request)
        => IsGuarded(credentials)
            ? shares.RunAsync(TenantOf(credentials), Settings.Requests.RequestTimeout, request, CancellationToken.None)
            : request();
}
