using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Protos.Actoretcdpb;

namespace ActorEtcd.Host.Tools.Restore.Undo;

/// <summary>Refuses an undo that a prefix quota would stop halfway.</summary>
internal static class UndoQuotaCheck
{
    /// <exception cref="CtlException">The result would exceed a quota.</exception>
    public static async Task RunAsync(ClusterClient client, TimeSpan timeout, IReadOnlyList<KeyChange> changes)
    {
        foreach (var quota in (await ListAsync(client, timeout)).Quotas)
        {
            var covered = changes.Where(change => change.Key.Span.StartsWith(quota.Prefix.Span)).ToArray();
            Check("keys", quota.Keys, quota.MaxKeys, static change => change.AddedKeys);
            Check("bytes", quota.Bytes, quota.MaxBytes, static change => change.AddedBytes);

            // Only puts are refused, by the history of the transactions before theirs.
            var history = covered.Where(static change => change.ModRevision != 0)
                .Sum(static change => (long)change.Key.Length + change.LiveBytes);
            var mayStop = covered.Length > UndoWriter.OpsMax && covered.Any(static change => change.Value is not null);
            if (mayStop && history < quota.MaxHistoryBytes && quota.HistoryBytes + history > quota.MaxHistoryBytes)
            {
                throw new CtlException(
                    CtlExit.Error,
                    $"prefix {GoText.Quote(quota.Prefix.Span)} would exceed its limit of history. Nothing was changed; "
                    + "run 'etcdctl compact' with the current revision, and then this command again");
            }

            void Check(string unit, long used, long limit, Func<KeyChange, long> added)
            {
                var needed = used + covered.Sum(added);
                if (limit > 0 && needed > limit && covered.Any(change => added(change) > 0))
                {
                    throw new CtlException(
                        CtlExit.Error,
                        $"prefix {GoText.Quote(quota.Prefix.Span)} would have {needed} {unit}, and is limited to "
                        + $"{limit}. Nothing was changed; raise the limit with 'etcdctl quota set'");
                }
            }
        }
    }

    // Only root may list quotas, and etcd has none.
    private static async Task<QuotaListResponse> ListAsync(ClusterClient client, TimeSpan timeout)
    {
        try
        {
            return await client.CallAsync(QuotaMethods.List, new QuotaListRequest(), timeout, isRead: true);
        }
        catch (ClientRpcException denial) when (denial.Code is StatusCode.PermissionDenied or StatusCode.Unimplemented)
        {
            return new QuotaListResponse();
        }
    }
}
