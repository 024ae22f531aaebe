using System.Collections.Immutable;
using ActorEtcd.Apply;
using ActorEtcd.Host.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Lease;
using ActorEtcd.Messages;

namespace ActorEtcd.Host.Standby;

/// <content>Leases. The source has no events for them, so their ids are polled, and the TTL of each is read once.</content>
internal sealed partial class StandbyFollower
{
    private const int LeasesPerCommand = 8192;
    private const int ConcurrentLookups = 64;

    private readonly SemaphoreSlim _syncingLeases = new(1);

    /// <summary>Ended leases that were kept for their keys at a revision. Proposing them again is pointless until it changes.</summary>
    private (long Revision, HashSet<LeaseId> Ids) _ended = (0, []);

    /// <summary>Gives the cluster the leases that the source has now.</summary>
    public async Task<LeaseSummary> SyncLeasesAsync(CancellationToken cancellationToken)
    {
        await _syncingLeases.EnterAsync(time, cancellationToken).ConfigureAwait(false);
        try
        {
            // Read first, so that a lease that the source does not list afterwards has really ended.
            var (revision, own) = await OwnLeasesAsync(cancellationToken).ConfigureAwait(false);
            var (listed, isChanged) = await OnSourceAsync(_client, source => CopyNewLeasesAsync(source, own, cancellationToken), cancellationToken).ConfigureAwait(false);
            HashSet<LeaseId> ended = [.. own.Keys.Where(id => !listed.Contains(id))];
            foreach (var part in ended.Where(id => revision != _ended.Revision || !_ended.Ids.Contains(id)).Chunk(LeasesPerCommand))
            {
                await node.SubmitAsync(new StandbyRequest.Leases([], [.. part]), cancellationToken).ConfigureAwait(false);
                isChanged = true;
            }

            own = isChanged ? (await OwnLeasesAsync(cancellationToken).ConfigureAwait(false)).Leases : own;
            ended.RemoveWhere(id => !own.ContainsKey(id));
            _ended = (revision, ended);
            return new LeaseSummary(own.Count, own.Values.Count(StandbyLeases.IsPlaceholder));
        }
        finally
        {
            _syncingLeases.Release();
        }
    }

    private async Task<(long Revision, Dictionary<LeaseId, LeaseRecord> Leases)> OwnLeasesAsync(CancellationToken cancellationToken)
    {
        await node.LinearizeAsync(cancellationToken).ConfigureAwait(false);
        var own = await node.CaptureStateAsync(cancellationToken).ConfigureAwait(false);
        return (own.View.Revision, own.State.Leases.ToDictionary(static lease => lease.Id));
    }

    private async Task<(HashSet<LeaseId> Listed, bool IsChanged)> CopyNewLeasesAsync(
        SourceMember source, Dictionary<LeaseId, LeaseRecord> own, CancellationToken cancellationToken)
    {
        var response = await source.CallAsync(EtcdMethods.LeaseLeases, new LeaseLeasesRequest(), CatchUpTimeout).ConfigureAwait(false);
        HashSet<LeaseId> listed = [.. response.Leases.Select(static lease => new LeaseId(lease.ID))];
        var isChanged = false;
        foreach (var part in listed.Where(id => !own.TryGetValue(id, out var known) || StandbyLeases.IsPlaceholder(known)).Chunk(LeasesPerCommand))
        {
            var granted = ImmutableArray.CreateBuilder<SourceLease>();
            foreach (var ids in part.Chunk(ConcurrentLookups))
            {
                var found = await Task.WhenAll(ids.Select(id => source.CallAsync(EtcdMethods.LeaseTimeToLive, new LeaseTimeToLiveRequest { ID = id.Value })))
                    .ConfigureAwait(false);

                // A lease that has expired but is not revoked yet still has its granted TTL, and its keys.
                granted.AddRange(ids.Zip(found, static (id, lease) => new SourceLease(id, lease.GrantedTTL)).Where(StandbyLeases.IsValid));
            }

            if (granted.Count > 0)
            {
                await node.SubmitAsync(new StandbyRequest.Leases(granted.DrainToImmutable(), []), cancellationToken).ConfigureAwait(false);
                isChanged = true;
            }
        }

        return (listed, isChanged);
    }

    /// <summary>Adds the leases of a snapshot, which saves a lookup for each. The next poll removes those that have ended.</summary>
    private async Task SetLeasesAsync(ImmutableArray<LeaseRecord> leases, CancellationToken cancellationToken)
    {
        var (_, own) = await OwnLeasesAsync(cancellationToken).ConfigureAwait(false);
        var changed = leases.Where(lease => !own.TryGetValue(lease.Id, out var known) || known.TtlSeconds != lease.TtlSeconds || StandbyLeases.IsPlaceholder(known));
        foreach (var part in changed.Select(static lease => new SourceLease(lease.Id, lease.TtlSeconds)).Chunk(LeasesPerCommand))
        {
            await WriteAsync(new StandbyRequest.Leases([.. part], []), cancellationToken).ConfigureAwait(false);
        }
    }
}
