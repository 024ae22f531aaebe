using ActorEtcd.Auth;
using ActorEtcd.Client;
using ActorEtcd.Concurrency;
using ActorEtcd.Messages;
using ActorEtcd.Watch;

namespace ActorEtcd.Host.Member.Api;

/// <summary>Runs sessions, locks and elections on a node in this process.</summary>
/// <param name="node">The running node.</param>
/// <param name="credentials">On whose behalf the requests are made. Their grant, if any, must cover all watched keys.</param>
internal sealed class NodeStore(EtcdNode node, Credentials credentials) : ILeaseStore, IKeyStore
{
    public async Task<LeaseGrantResult> GrantAsync(long ttlSeconds, CancellationToken cancellationToken)
        => (LeaseGrantResult)await CallAsync(client => node.LeaseGrantAsync(new LeaseGrantRequest(LeaseId.None, ttlSeconds), client), cancellationToken)
            .ConfigureAwait(false);

    public async Task<long> RenewAsync(LeaseId lease, TimeSpan timeout, CancellationToken cancellationToken)
    {
        // The node retries internally too, but a new attempt gets a later deadline.
        var renewal = CallAsync(client => node.LeaseRenewAsync(lease, client), cancellationToken);
        return (await renewal.Observed().WaitAsync(timeout, cancellationToken).ConfigureAwait(false)).RemainingSeconds;
    }

    public async Task RevokeAsync(LeaseId lease, CancellationToken cancellationToken)
    {
        try
        {
            await CallAsync(client => node.LeaseRevokeAsync(lease, client), cancellationToken).ConfigureAwait(false);
        }
        catch (EtcdException failure) when (failure.Error == EtcdError.LeaseNotFound)
        {
            // Already expired or revoked.
        }
    }

    public Task<RangeResult> RangeAsync(RangeRequest request, CancellationToken cancellationToken)
        => CallAsync(client => node.RangeAsync(request, client), cancellationToken);

    public async Task<TxnResult> TxnAsync(TxnRequest request, CancellationToken cancellationToken)
        => (TxnResult)await CallAsync(client => node.TxnAsync(request, client), cancellationToken).ConfigureAwait(false);

    public async Task WatchUntilAsync(
        WatchRange range, long fromRevision, Func<WatchEvent, ValueTask<bool>> handler, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var grant = credentials.Grant ?? await node.GrantReadAsync(range.Start, range.End, credentials).ConfigureAwait(false);
        using var updates = await WatchQueue.OpenAsync(node, new CreateWatch(range) { StartRevision = fromRevision, Grant = grant }).ConfigureAwait(false);
        while (updates is not null && await updates.NextAsync(cancellationToken).ConfigureAwait(false) is { Canceled: false } update)
        {
            foreach (var change in update.Events)
            {
                if (await handler(change).ConfigureAwait(false))
                {
                    return;
                }
            }
        }

        grant.Require();
    }

    private async Task<T> CallAsync<T>(Func<Credentials, ValueTask<T>> call, CancellationToken cancellationToken)
    {
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                return await call(credentials.Until(cancellationToken)).WaitAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (EtcdException refusal) when (refusal.Error == EtcdError.AuthOldRevision && credentials.Grant is not null)
            {
                // Users or roles changed during the request, which had no effect. The grant follows them.
            }
        }
    }
}
