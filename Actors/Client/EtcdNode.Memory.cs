using System.Collections.Concurrent;
using ActorEtcd.Alarms;
using ActorEtcd.Apply;
using ActorEtcd.Auth;
using ActorEtcd.Messages;
using ActorEtcd.Store;
using Akka.Actor;

namespace ActorEtcd.Client;

/// <summary>What counts towards the quotas, and the users' shares of the leases.</summary>
public sealed partial class EtcdNode
{
    /// <summary>This fraction of the leases is kept for root.</summary>
    private const int RootLeasesDivisor = 16;

    private readonly ConcurrentDictionary<string, int> _pendingGrants = new(StringComparer.Ordinal);

    /// <inheritdoc cref="SpaceUse.MemoryBytes(StoreView, Apply.ReplicatedSource)"/>
    internal long MemoryBytes => SpaceUse.MemoryBytes(View, _running.Replicated);

    /// <inheritdoc cref="SpaceUse.UsedBytes"/>
    internal long UsedBytesOf(StoreView view)
        => SpaceUse.UsedBytes(view, _running.Replicated, Settings.QuotaBytes, Settings.MemoryQuotaBytes);

    private async ValueTask<OpResult> GrantWithinShareAsync(LeaseGrantRequest grant, Credentials credentials)
    {
        var requester = await IdentifyAsync(credentials).ConfigureAwait(false);
        var user = requester?.User ?? string.Empty;
        var others = _pendingGrants.AddOrUpdate(user, 1, static (_, count) => count + 1) - 1;
        try
        {
            CheckLeaseShare(user, isRoot: Auth.CheckAdmin(requester) == EtcdError.None, others);
            return await SubmitAsync(grant, credentials).ConfigureAwait(false);
        }
        finally
        {
            _pendingGrants.AddOrUpdate(user, 0, static (_, count) => count - 1);
            _pendingGrants.TryRemove(KeyValuePair.Create(user, 0));
        }
    }

    // As in the queue of writes, a user may have as many as remain free. So a leak stops before it raises the alarm.
    private void CheckLeaseShare(string user, bool isRoot, int pending)
    {
        var (leases, limit) = (_running.Replicated.Leases, Settings.LeasesMax);
        var fitting = (Settings.MemoryQuotaBytes - MemoryBytes) / MemoryCost.Lease;
        if (!isRoot && fitting > 0)
        {
            limit = Math.Min(limit - (limit / RootLeasesDivisor), leases.Count + fitting);
        }

        var held = isRoot ? 0 : leases.CountOf(user) + pending;
        if (held >= limit - leases.Count - pending)
        {
            _running.Actors.Space.Tell(new LeaseRefused(user, limit));
            throw new EtcdException(EtcdError.TooManyRequests);
        }
    }
}
