using System.Collections.Immutable;
using ActorEtcd.Messages;
using ActorEtcd.Store;

namespace ActorEtcd.Specs.Actors.Apply;

/// <summary>The reference for prefix quotas. It keeps no accounts: it runs a write on a copy of all keys, and counts both copies.</summary>
internal sealed class QuotaModel
{
    public SortedDictionary<Bytes, PrefixQuota> Quotas { get; } = [];

    public ImmutableSortedDictionary<Bytes, (int Length, LeaseId Lease)> Keys { get; private set; } = ImmutableSortedDictionary<Bytes, (int, LeaseId)>.Empty;

    /// <summary>The first account that differs from a recount of the newest view, or null.</summary>
    public static string? Miscounted(StoreView view)
    {
        List<(Bytes Key, long History)> all = [];
        view.MeasureKeys(KeyBounds.All, (key, size) => all.Add((key, size.HistoryBytes)));
        foreach (var account in view.Quotas.Accounts)
        {
            var (use, own) = (default(QuotaUse), 0L);
            foreach (var (key, history) in all.Where(found => Covers(account.Quota, found.Key)))
            {
                use += view.TryGet(key, 0, out var record) ? new QuotaUse(key.Length + KeyValue.Parse(record.Span).Value.Length + 64, 1, history) : new QuotaUse(0, 0, history);
                own += view.Quotas.Limits.Last(quota => Covers(quota, key)) == account.Quota ? history : 0;
            }

            // The memory is an estimate, which must come and go with the history.
            if ((use, own) != (account.Use with { HistoryMemory = 0 }, account.OwnHistoryBytes)
                || Math.Sign(own) != Math.Sign(account.OwnHistoryMemory))
            {
                return $"{account.Quota} has {account.Use} and {account.OwnHistoryBytes} instead of {use} and {own}";
            }
        }

        return null;
    }

    /// <returns>The limits that the command would exceed. If there are none, it has been applied.</returns>
    public List<string> Apply(RaftCommand command)
    {
        var after = Keys.ToBuilder();
        Run(command, after);
        List<string> exceeded = [];
        foreach (var quota in Quotas.Values)
        {
            Judge(quota, quota.BytesMax, "bytes", static (key, length) => key.Length + length + 64);
            Judge(quota, quota.KeysMax, "keys", static (_, _) => 1);
        }

        Keys = exceeded.Count == 0 ? after.ToImmutable() : Keys;
        return exceeded;

        void Judge(PrefixQuota quota, long limit, string unit, Func<Bytes, int, int> size)
        {
            if (limit > 0 && Sum(after) > Math.Max(limit, Sum(Keys)))
            {
                exceeded.Add($"prefix \"{quota.Prefix}\" is limited to {limit} {unit}");
            }

            int Sum(IDictionary<Bytes, (int Length, LeaseId Lease)> keys) => keys.Where(key => Covers(quota, key.Key)).Sum(key => size(key.Key, key.Value.Length));
        }
    }

    /// <summary>What the prefix would hold if the command were not refused.</summary>
    public int BytesAfter(RaftCommand command, Bytes prefix)
    {
        var after = Keys.ToBuilder();
        Run(command, after);
        return after.Where(key => key.Key.Span.StartsWith(prefix.Span)).Sum(static key => key.Key.Length + key.Value.Length + 64);
    }

    private static bool Covers(PrefixQuota quota, Bytes key) => key.Span.StartsWith(quota.Prefix.Span);

    private void Run(RaftCommand command, ImmutableSortedDictionary<Bytes, (int Length, LeaseId Lease)>.Builder keys)
    {
        switch (command)
        {
            case PutRequest put:
                keys[put.Key] = (put.IgnoreValue ? keys.GetValueOrDefault(put.Key).Length : put.Value.Length, put.Lease);
                break;
            case DeleteRangeRequest(var start, var end, _):
                keys.RemoveRange([.. keys.Keys.Where(key => end.IsEmpty ? key == start : key >= start && (end == "\0" || key < end))]);
                break;
            case TxnRequest txn:
                // The histories compare only for existence.
                foreach (var operation in txn.Compares.All(compare => Keys.ContainsKey(compare.Key)) ? txn.Success : txn.Failure)
                {
                    Run(operation, keys);
                }

                break;
            case LeaseRevokeRequest revoke:
                keys.RemoveRange([.. keys.Where(key => key.Value.Lease == revoke.Id).Select(static key => key.Key)]);
                break;
            case QuotaRequest.SetQuota set:
                Quotas[set.Quota.Prefix] = set.Quota;
                break;
            case QuotaRequest.DeleteQuota delete:
                Quotas.Remove(delete.Prefix);
                break;
        }
    }
}
