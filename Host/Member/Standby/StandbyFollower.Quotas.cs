using System.Collections.Immutable;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Messages;

namespace ActorEtcd.Host.Member.Standby;

/// <content>Prefix quotas. They are polled, and limit nothing before the promotion, so their order among the keys does not matter.</content>
internal sealed partial class StandbyFollower
{
    /// <summary>Gives the cluster the quotas that the source has now. Equal ones need no command, so none raises the feature level without quotas.</summary>
    /// <param name="attempt">The promotion that has fenced the source; 0 for a poll.</param>
    public async Task SyncQuotasAsync(ulong attempt, CancellationToken cancellationToken)
    {
        if (await _calls.OnSourceAsync(ListQuotasAsync, cancellationToken).ConfigureAwait(false) is not { } quotas || quotas.SequenceEqual(_node.View.Quotas.Limits))
        {
            return;
        }

        await _node.SubmitAsync(new StandbyRequest.Quotas(attempt, quotas), cancellationToken).ConfigureAwait(false);
    }

    /// <returns>Null if the source does not say: it is etcd, or a proxy refuses the call.</returns>
    private static async Task<ImmutableArray<PrefixQuota>?> ListQuotasAsync(SourceMember source)
    {
        try
        {
            var listed = await source.CallAsync(QuotaMethods.List, new()).ConfigureAwait(false);
            return listed.Quotas.Select(static quota => new PrefixQuota(quota.Prefix.Memory, quota.MaxBytes, quota.MaxKeys, quota.MaxRate)).ToImmutableArray();
        }
        catch (GrpcCallException refusal) when (refusal.Code == StatusCode.Unimplemented
            || (refusal.Code == StatusCode.PermissionDenied && EtcdErrors.ErrorOf(refusal.Detail) == EtcdError.None))
        {
            return null;
        }
    }
}
