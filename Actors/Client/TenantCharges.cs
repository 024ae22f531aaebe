using ActorEtcd.Apply;
using ActorEtcd.Messages;
using ActorEtcd.Requests;
using ActorEtcd.Store;

namespace ActorEtcd.Client;

/// <summary>What a write is charged under prefix quotas, and whose turn it waits for.</summary>
internal sealed class TenantCharges(EtcdNode node)
{
    /// <summary>Bounds the delay that a flood causes to a neighbour, at the price of some throughput.</summary>
    public const int WindowWithQuotas = 512;

    public PendingCommand PendingOf(EncodedWrite write, bool isReserved)
    {
        var (requestId, command, payload, caller) = write;
        var (view, auth, members) = (node.View, node.Auth, node.Members.Members.Count);
        var hasQuotas = !view.Quotas.IsEmpty;

        // Every user may list the alarms and revoke leases, so a client waits for its turn with those.
        var isOpenToAll = command is AlarmRequest { Action: AlarmAction.Get }
            || (hasQuotas && command is LeaseRevokeRequest);
        if (!(hasQuotas || auth.IsEnabled) || (isReserved && (caller is null || !isOpenToAll)))
        {
            return new PendingCommand(requestId, payload) { IsReserved = isReserved, Caller = caller };
        }

        // Apply will refuse a write without permission. It must neither use up another tenant's rate nor learn of its quota.
        var requester = auth.IsEnabled ? CommandCodec.RequesterOf(payload) : null;
        var charges = hasQuotas && command is RequestOp op && AuthGuard.CheckRead(auth, requester, op) == EtcdError.None
            ? ChargerOf(op)
            : static () => [];

        // The windows of all members stay below the limit of unapplied entries, at which everybody is refused.
        var widest = node.Settings.UnappliedEntriesMax / 10 * 9 / Math.Max(1, members);
        var name = requester?.User ?? (command as AuthRequest.Authenticate)?.Name;
        return new TenantCommand(requestId, payload, charges, node.HistoryLimits, members)
        {
            User = auth.IsEnabled ? node.TenantOf(name) : null,
            Window = hasQuotas ? WindowWithQuotas : Math.Max(WindowWithQuotas, widest),
            Caller = caller,
        };
    }

    private Func<QuotaCharge[]> ChargerOf(RequestOp request) => () => ChargesOf(node.View, request);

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
        charge.Bytes + put.Key.Length + PrefixQuota.SizeOf(put.Key.Length, put.Value.Length) + (put.IgnoreValue ? node.View.NewestRecordBytesOf(put.Key) : 0),
        charge.KeptBytes + (put.IgnoreValue ? LargestValueOf(charge.Account) : 0));

    // A kept value may grow before its put is applied, also through another member.
    private long LargestValueOf(QuotaAccount account)
        => account.Quota.BytesMax == 0 ? node.Settings.RequestBytesMax : Math.Min(node.Settings.RequestBytesMax, Math.Max(account.Quota.BytesMax, account.Use.Bytes));
}
