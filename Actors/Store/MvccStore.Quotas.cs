using ActorEtcd.Messages;

namespace ActorEtcd.Store;

// Prefix quotas. Invariant: between requests, each account equals a recount of the index. Use is never stored, so it cannot be stale.
internal sealed partial class MvccStore
{
    // Held back until the request ends, because it may be taken back.
    private readonly List<(QuotaAccount Account, QuotaUse Change)> _quotaChanges = [];

    public QuotaTable Quotas { get; private set; } = QuotaTable.Empty;

    /// <summary>Replaces all quotas. It reads every key under each new prefix.</summary>
    /// <exception cref="SegmentCorruptedException">Nothing has changed.</exception>
    public void SetQuotas(IEnumerable<PrefixQuota> quotas) => Quotas = Quotas.Successor(quotas, _index.Tree);

    public AppliedResult ChangeQuota(QuotaRequest request)
    {
        PrefixQuota[] quotas = request switch
        {
            QuotaRequest.SetQuota set => [.. Quotas.Limits.Where(quota => quota.Prefix != set.Quota.Prefix), set.Quota],
            QuotaRequest.DeleteQuota delete => [.. Quotas.Limits.Where(quota => quota.Prefix != delete.Prefix)],
        };
        if (quotas.Length > PrefixQuota.CountMax)
        {
            throw EtcdException.WithReason(EtcdError.PrefixQuotaExceeded, $"a cluster is limited to {PrefixQuota.CountMax} quotas");
        }

        SetQuotas(quotas);
        return new AppliedResult(_revision);
    }

    private void CheckQuotas(TxnRequest request, TxnPath path)
    {
        if (!Quotas.IsEmpty && new TxnGrowth(_index.Tree, Quotas).RefusalOf(request, path) is { } refusal)
        {
            throw refusal;
        }

        path.Rewind();
    }

    /// <summary>Counts the record that is about to supersede the sought key's newest.</summary>
    /// <param name="mayRefuse">Whether this is the whole request, which is then refused if it does not fit.</param>
    private void CountForQuotas(ReadOnlySpan<byte> key, QuotaUse added, bool mayRefuse = false)
    {
        if (Quotas.Innermost(key) is not { } innermost)
        {
            return;
        }

        var change = QuotaUse.OfSuperseding(_index.Head) + added;
        for (var account = innermost; mayRefuse && account is not null; account = account.Parent)
        {
            if (account.RefusalOf(change) is { } refusal)
            {
                throw refusal;
            }
        }

        if (_quotaChanges is [.., var last] && last.Account == innermost)
        {
            _quotaChanges[^1] = (innermost, last.Change + change);
        }
        else
        {
            _quotaChanges.Add((innermost, change));
        }
    }

    private void CountForQuotas(KeyValue copied, int recordLength, bool isTombstone)
        => CountForQuotas(copied.Key, isTombstone ? QuotaUse.OfTombstone(recordLength) : QuotaUse.OfPut(copied.Key.Length, copied.Value.Length));

    /// <summary>Reads what counting a change of the key will read, for work that must not fail halfway.</summary>
    private void VerifyForQuotas(ReadOnlySpan<byte> key)
    {
        if (Quotas.Innermost(key) is not null)
        {
            _ = QuotaUse.OfSuperseding(_index.Tree.Find(key));
        }
    }

    private void SettleQuotas()
    {
        foreach (var (account, change) in _quotaChanges)
        {
            account.Add(change);
        }

        _quotaChanges.Clear();
    }
}
