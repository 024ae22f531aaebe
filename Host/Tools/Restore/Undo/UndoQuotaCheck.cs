using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Protos.Actoretcdpb;
using ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Host.Tools.Restore.Undo;

/// <summary>Refuses an undo that a quota would stop halfway, or that would raise NOSPACE.</summary>
internal static class UndoQuotaCheck
{
    /// <exception cref="CtlException">The result would exceed a quota.</exception>
    public static async Task RunAsync(
        ClusterClient client, TimeSpan timeout, IReadOnlyList<KeyChange> changes, long revision)
    {
        var listed = await ListAsync(client, timeout);
        if (listed.HasFreeBytes && changes.Any(static change => change.Value is not null))
        {
            var bytes = changes.Sum(
                static each => Messages.PrefixQuota.SizeOf(each.Key.Length, each.Value?.Length ?? 0));
            CheckSpace("--quota-backend-bytes", bytes, listed.FreeBytes);

            // A deleted key stays in the index until it is compacted.
            var created = changes.Where(static change => change.ModRevision == 0);
            var probe = new RangeRequest { Key = changes[0].Key, Revision = revision, CountOnly = true };
            var keys = await IsKeptAsync(client, timeout, probe)
                ? 0
                : created.Sum(static change => (long)MemoryCost.Key + change.Key.Length);
            CheckSpace("the memory quota", keys + ((long)changes.Count * MemoryCost.Change), listed.FreeMemoryBytes);
        }

        foreach (var quota in listed.Quotas)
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

    private static void CheckSpace(string limit, long needed, long free)
    {
        if (needed > free)
        {
            throw new CtlException(
                CtlExit.Error,
                $"the undo needs up to {needed} bytes of {limit}, and {free} are free. Nothing was changed; "
                + "write any key and run 'etcdctl compact --physical' with its revision. If that is not enough, "
                + "raise the limit, or undo longer prefixes and compact after each");
        }
    }

    private static async Task<bool> IsKeptAsync(ClusterClient client, TimeSpan timeout, RangeRequest probe)
    {
        try
        {
            await client.CallAsync(EtcdMethods.Range, probe, timeout, isRead: true);
            return true;
        }
        catch (ClientRpcException refusal) when (refusal.Code == StatusCode.OutOfRange)
        {
            return false;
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
