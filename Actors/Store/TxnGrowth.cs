using ActorEtcd.Messages;

namespace ActorEtcd.Store;

/// <summary>Judges a validated transaction by its net effect on each prefix quota, before it changes anything.</summary>
internal sealed class TxnGrowth(KeyTree keys, QuotaTable quotas)
{
    /// <summary>The keys under a quota that are put and not deleted afterwards.</summary>
    private readonly SortedSet<Bytes> _puts = [];
    private readonly Dictionary<Bytes, int> _valueLengths = [];
    private readonly List<(Bytes Start, Bytes End)> _deletes = [];
    private readonly Dictionary<QuotaAccount, QuotaUse> _changes = [];

    /// <summary>The start of the widest delete without an end. Validation lets only such a delete precede a put of one of its keys.</summary>
    private Bytes? _deletedFrom;

    /// <exception cref="SegmentCorruptedException">A record is corrupt.</exception>
    public EtcdException? RefusalOf(TxnRequest request, TxnPath path)
    {
        Walk(request, path);
        foreach (var key in _puts)
        {
            Count(key, keys.Find(key.Span), QuotaUse.OfPut(key.Length, _valueLengths[key]));
        }

        // Deletes only help, so their keys are read only if the puts alone do not fit.
        if (FirstRefusal() is null)
        {
            return null;
        }

        CountDeletes();
        return FirstRefusal();
    }

    private EtcdException? FirstRefusal()
        => _changes.Select(static change => change.Key.RefusalOf(change.Value)).FirstOrDefault(static refusal => refusal is not null);

    private void Walk(TxnRequest request, TxnPath path)
    {
        foreach (var operation in TxnPath.OperationsOf(request, path.Next()))
        {
            switch (operation)
            {
                case PutRequest put when quotas.Innermost(put.Key.Span) is not null:
                    _puts.Add(put.Key);
                    _valueLengths[put.Key] = !put.IgnoreValue ? put.Value.Length
                        : put.Key >= _deletedFrom ? 0
                        : KeyValue.Parse(keys.Find(put.Key.Span)!.Value.Record().Span).Value.Length;
                    break;
                case DeleteRangeRequest delete:
                    Delete(delete);
                    break;
                case TxnRequest nested:
                    Walk(nested, path);
                    break;
            }
        }
    }

    private void Delete(DeleteRangeRequest delete)
    {
        var range = new KeyBounds(delete.Key, delete.RangeEnd);
        if (range.IsEmpty)
        {
            return;
        }

        _deletes.Add((delete.Key, range.IsSingle ? (byte[])[.. range.Start, 0] : delete.RangeEnd));
        if (range.IsUnbounded && !(delete.Key >= _deletedFrom))
        {
            _deletedFrom = delete.Key;
        }

        while (_puts.Count > 0 && delete.Key <= _puts.Max && _puts.GetViewBetween(delete.Key, _puts.Max).Min is var next && range.Contains(next.Span))
        {
            _puts.Remove(next);
        }
    }

    // Ranges may overlap, so each starts where those before it have ended.
    private void CountDeletes()
    {
        var visitor = new DeletedKeys(this);
        var counted = Bytes.Empty;
        foreach (var (start, end) in _deletes.OrderBy(static delete => delete.Start))
        {
            var range = new KeyBounds(start > counted ? start : counted, end);
            if (!range.IsEmpty)
            {
                keys.Visit(range, ref visitor, skipsDeleted: true);
                counted = end;
            }

            if (range.IsUnbounded)
            {
                return;
            }
        }
    }

    private void Count(Bytes key, RevisionNode? head, QuotaUse added)
    {
        var account = quotas.Innermost(key.Span);
        var change = account is null ? default : QuotaUse.OfSuperseding(head) + added;
        for (; account is not null; account = account.Parent)
        {
            _changes[account] = _changes.GetValueOrDefault(account) + change;
        }
    }

    private readonly struct DeletedKeys(TxnGrowth growth) : IKeyVisitor
    {
        public bool Visit(Bytes key, RevisionNode head)
        {
            if (!growth._puts.Contains(key))
            {
                growth.Count(key, head, added: default);
            }

            return true;
        }
    }
}
