using System.Runtime.CompilerServices;
using ActorEtcd.Apply;
using ActorEtcd.Auth;
using ActorEtcd.Messages;
using ActorEtcd.Requests;
using ActorEtcd.Store;

namespace ActorEtcd.Client;

/// <summary>Prefix quotas: their commands, and whose turn a request waits for.</summary>
public sealed partial class EtcdNode
{
    private const long UnlimitedBytes = long.MaxValue / 4;

    private readonly ConditionalWeakTable<AuthUser, SemaphoreSlim> _userTurns = [];
    private readonly UserWindows _readWindows = new();

    /// <summary>Separate, so that a user's reads do not delay its own renewals.</summary>
    private readonly UserWindows _leaseWindows = new();

    /// <inheritdoc cref="RequestCounters.QuotaRefusals"/>
    internal long QuotaRefusals => _running.Counters.QuotaRefusals;

    /// <summary>Null if the store has no quota, or compacts near it: a limit would keep it from getting there.</summary>
    internal HistoryLimits? HistoryLimits => field ??= Settings.AutoCompaction.CompactsNearQuota || Settings.QuotaBytes >= UnlimitedBytes
        ? null
        : new HistoryLimits(Settings.QuotaBytes, Settings.MemoryQuotaBytes, () => UsedBytesOf(View));

    /// <summary>The caller must have validated the quota and checked for root, because even a refused command ends the rollback window.</summary>
    internal ValueTask<OpResult> ChangeQuotaAsync(QuotaRequest request, Credentials credentials) => SubmitAsync(request, credentials);

    /// <summary>Queues expensive work by user in a cluster with quotas, and otherwise by connection.</summary>
    private async ValueTask<T> RunInTurnAsync<T>(SemaphoreSlim slots, Credentials credentials, IRemoteCaller? caller, Func<ValueTask<T>> work)
    {
        if (caller is not null && !View.Quotas.IsEmpty
            && await IdentifyAsync(credentials).ConfigureAwait(false) is { } requester && Auth.FindUser(requester.User) is { } user)
        {
            caller = new UserCaller(_userTurns.GetValue(user, static _ => new SemaphoreSlim(LargeReadsMax)), caller.CancellationToken);
        }

        return await slots.RunInTurnAsync(caller, work).ConfigureAwait(false);
    }

    /// <summary>Waits for the read index on behalf of a client.</summary>
    internal ValueTask<bool> LinearizeForAsync(Credentials credentials)
        => IsTenant(credentials) ? InWindowAsync(_readWindows, credentials, LinearizeAsync) : LinearizeAsync();

    private bool IsTenant(Credentials credentials) => IsGuarded(credentials) && !View.Quotas.IsEmpty;

    // The name only chooses the window. A full identification may need a read index itself.
    private ValueTask<T> InWindowAsync<T>(UserWindows windows, Credentials credentials, Func<ValueTask<T>> request)
    {
        if (!IsTenant(credentials))
        {
            return request();
        }

        var auth = Auth;
        var name = credentials.Token is { } token
            ? Settings.AuthTokens.Find(token, auth.Revision)?.User
            : credentials.CommonName;
        return windows.RunAsync(name is null ? null : auth.FindUser(name), Settings.Requests.RequestTimeout, request);
    }

    private sealed record UserCaller(SemaphoreSlim? Turns, CancellationToken CancellationToken) : IRemoteCaller;
}
