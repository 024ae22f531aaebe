using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Protos.Actoretcdpb;
using ActorEtcd.Host.Protos.Etcdserverpb;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.Restore.Undo;

/// <summary>Refuses an undo that a quota or an alarm would stop halfway, or that would raise NOSPACE.</summary>
internal static class UndoQuotaCheck
{
    /// <exception cref="CtlException">The result would exceed a quota.</exception>
    public static async Task RunAsync(
        ClusterClient client, TimeSpan timeout, IReadOnlyList<KeyChange> changes, long revision)
    {
        var hasPuts = changes.Any(static change => change.Value is not null);
        var raised = hasPuts ? await ListAsync(client, timeout, EtcdMethods.Alarm) : new AlarmResponse();
        if (raised.Alarms.Any(static alarm => alarm.Alarm == AlarmType.Nospace))
        {
            throw new CtlException(
                CtlExit.Error,
                "the alarm NOSPACE is active, so no key can be put back. Nothing was changed; delete keys that you "
                + "do not need and run 'etcdctl compact --physical' with the current revision. Repeat this command "
                + "once 'etcdctl alarm list' is empty. If the alarm stays, see Alarms in the recovery manual");
        }

        var listed = await ListAsync(client, timeout, QuotaMethods.List);
        if (listed.HasFreeBytes && hasPuts)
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
    private static async Task<TResponse> ListAsync<TRequest, TResponse>(
        ClusterClient client, TimeSpan timeout, GrpcMethod<TRequest, TResponse> method)
        where TRequest : IMessage<TRequest>, new()
        where TResponse : new()
    {
        try
        {
            return await client.CallAsync(method, new TRequest(), timeout, isRead: true);
        }
        catch (ClientRpcException denial) when (denial.Code is StatusCode.PermissionDenied or StatusCode.Unimplemented)
        {
            return new TResponse();
        }
    }
}
