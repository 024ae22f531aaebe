using System.Runtime.CompilerServices;
using ActorEtcd.Apply;
using ActorEtcd.Auth;
using ActorEtcd.Messages;
using ActorEtcd.Requests;
using ActorEtcd.Store;

namespace ActorEtcd.Client;

/// <summary>Prefix quotas: their commands, what a write is charged on admission, and whose turn a request waits for.</summary>
public sealed partial class EtcdNode
{
    private const long UnlimitedBytes = long.MaxValue / 4;

    private readonly ConditionalWeakTable<AuthUser, SemaphoreSlim> _userTurns = [];

    /// <inheritdoc cref="RequestCounters.QuotaRefusals"/>
    internal long QuotaRefusals => _running.Counters.QuotaRefusals;

    /// <summary>Null if the store has no quota, or compacts near it: a limit would keep it from getting there.</summary>
    internal HistoryLimits? HistoryLimits => field ??= Settings.AutoCompaction.CompactsNearQuota || Settings.QuotaBytes >= UnlimitedBytes
        ? null
        : new HistoryLimits(Settings.QuotaBytes, () => UsedBytesOf(View));

    /// <summary>The caller must have validated the quota and checked for root, because even a refused command ends the rollback window.</summary>
    internal ValueTask<OpResult> ChangeQuotaAsync(QuotaRequest request, Credentials credentials) => SubmitAsync(request, credentials);

    private PendingCommand PendingOf(ulong requestId, RaftCommand command, ReadOnlyMemory<byte> payload, Caller? caller)
    {
        var (view, isReserved) = (View, IsReserved(command));

        // Every user may list the alarms and revoke leases, so a client waits for its turn with those.
        if (view.Quotas.IsEmpty || (isReserved && (caller is null || command is not (AlarmRequest { Action: AlarmAction.Get } or LeaseRevokeRequest))))
        {
            return new PendingCommand(requestId, payload) { IsReserved = isReserved, Caller = caller };
        }

        // Apply will refuse a write without permission. It must neither use up another tenant's rate nor learn of its quota.
        var auth = Auth;
        var requester = auth.IsEnabled ? CommandCodec.RequesterOf(payload) : null;
        var charges = command is RequestOp op && AuthGuard.CheckRead(auth, requester, op) == EtcdError.None ? ChargesOf(view, op) : [];
        return new TenantCommand(requestId, payload, charges, HistoryLimits, Members.Members.Count)
        {
            User = auth.IsEnabled ? requester?.User ?? (command as AuthRequest.Authenticate)?.Name ?? string.Empty : null,
            Caller = caller,
        };
    }

    private QuotaCharge[] ChargesOf(StoreView view, RequestOp request)
    {
        if (request is PutRequest put && view.Quotas.Innermost(put.Key.Span) is var only && only?.Parent is null)
        {
            return only is null ? [] : [WithPut(new(only), put)];
        }

        Dictionary<QuotaAccount, QuotaCharge> charges = [];
        AddCharges(view, request, charges);
        return [.. charges.Values];
    }

    private void AddCharges(StoreView view, RequestOp request, Dictionary<QuotaAccount, QuotaCharge> charges)
    {
        if (request is TxnRequest txn)
        {
            foreach (var operation in txn.Success.Concat(txn.Failure))
            {
                AddCharges(view, operation, charges);
            }
        }
        else if (request is PutRequest put && view.Quotas.Innermost(put.Key.Span) is { } innermost)
        {
            charges[innermost] = WithPut(charges.GetValueOrDefault(innermost, new(innermost)), put);
            for (var outer = innermost.Parent; outer is not null; outer = outer.Parent)
            {
                charges.TryAdd(outer, new(outer));
            }
        }
    }

    // A tombstone stores the key again.
    private QuotaCharge WithPut(QuotaCharge charge, PutRequest put) => new(
        charge.Account,
        charge.Bytes + put.Key.Length + PrefixQuota.SizeOf(put.Key.Length, put.Value.Length) + (put.IgnoreValue ? View.NewestRecordBytesOf(put.Key) : 0),
        charge.KeptBytes + (put.IgnoreValue ? LargestValueOf(charge.Account) : 0));

    // A kept value may grow before its put is applied, also through another member.
    private long LargestValueOf(QuotaAccount account)
        => account.Quota.BytesMax == 0 ? Settings.RequestBytesMax : Math.Min(Settings.RequestBytesMax, Math.Max(account.Quota.BytesMax, account.Use.Bytes));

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

    private sealed record UserCaller(SemaphoreSlim? Turns, CancellationToken CancellationToken) : IRemoteCaller;
}
