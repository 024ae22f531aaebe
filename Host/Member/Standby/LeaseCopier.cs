using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ActorEtcd.Apply;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Lease;
using ActorEtcd.Messages;
using static ActorEtcd.Host.Member.Standby.StandbyJobs;

namespace ActorEtcd.Host.Member.Standby;

/// <summary>Leases. The source has no events for them, so their ids are polled, and their TTLs looked up.</summary>
[SuppressMessage("Reliability", "CA1001", Justification = "A SemaphoreSlim whose wait handle is not used holds no resources.")]
internal sealed class LeaseCopier(IStandbyNode node, SourceCalls calls, StandbyJobs jobs, TimeProvider time)
{
    private const int LeasesPerCommand = 8192;
    private const int ConcurrentLookups = 64;

    /// <summary>The known leases that each poll looks up again, in turn. An id may have been revoked and granted with another TTL.</summary>
    private const int RefreshesPerPoll = 16;

    private readonly SemaphoreSlim _syncingLeases = new(1);

    /// <summary>Ended leases that were kept for their keys at a revision. Proposing them again is pointless until it changes.</summary>
    private (long Revision, HashSet<LeaseId> Ids) _ended = (0, []);

    private long _refreshedUpTo = long.MinValue;

    /// <summary>Gives the cluster the leases that the source has now.</summary>
    /// <param name="attempt">The promotion that has fenced the source, for which every TTL is looked up; 0 for a poll.</param>
    /// <returns>The leases that keys name, but whose TTL the source has not given.</returns>
    public async Task<IReadOnlyList<LeaseId>> SyncLeasesAsync(ulong attempt, CancellationToken cancellationToken)
    {
        await _syncingLeases.EnterAsync(time, cancellationToken).ConfigureAwait(false);
        try
        {
            // Read first, so that a lease that the source does not list afterwards has really ended.
            var (revision, own) = await OwnLeasesAsync(cancellationToken).ConfigureAwait(false);
            var (listed, isChanged) = await calls.OnSourceAsync(source => CopyTtlsAsync(source, own, attempt, cancellationToken), cancellationToken).ConfigureAwait(false);
            HashSet<LeaseId> ended = [.. own.Keys.Where(id => !listed.Contains(id))];
            foreach (var part in ended.Where(id => revision != _ended.Revision || !_ended.Ids.Contains(id)).Chunk(LeasesPerCommand))
            {
                await SubmitLeasesAsync(new StandbyRequest.Leases([], [.. part]), attempt, cancellationToken).ConfigureAwait(false);
                isChanged = true;
            }

            own = isChanged ? (await OwnLeasesAsync(cancellationToken).ConfigureAwait(false)).Leases : own;
            ended.RemoveWhere(id => !own.ContainsKey(id));
            _ended = (revision, ended);
            return [.. own.Values.Where(StandbyLeases.IsPlaceholder).Select(static lease => lease.Id)];
        }
        finally
        {
            _syncingLeases.Release();
        }
    }

    private static bool Lacks(Dictionary<LeaseId, LeaseRecord> own, SourceLease lease)
        => !own.TryGetValue(lease.Id, out var known) || known.TtlSeconds != lease.TtlSeconds || StandbyLeases.IsPlaceholder(known);

    public Task<IReadOnlyList<LeaseId>> FollowLeasesAsync(CancellationToken cancellationToken) => SyncLeasesAsync(attempt: 0, cancellationToken);

    // What was read before a fence must not replace what a promotion has read behind it.
    private async Task SubmitLeasesAsync(StandbyRequest.Leases request, ulong attempt, CancellationToken cancellationToken)
    {
        await node.LinearizeAsync(cancellationToken).ConfigureAwait(false);
        await (node.Standby?.Attempt == attempt ? node.SubmitAsync(request, cancellationToken) : throw new EtcdException(EtcdError.StandbyConflict)).ConfigureAwait(false);
    }

    private async Task<(long Revision, Dictionary<LeaseId, LeaseRecord> Leases)> OwnLeasesAsync(CancellationToken cancellationToken)
    {
        await node.LinearizeAsync(cancellationToken).ConfigureAwait(false);
        var own = await node.CaptureStateAsync(cancellationToken).ConfigureAwait(false);
        return (own.View.Revision, own.State.Leases.ToDictionary(static lease => lease.Id));
    }

    private async Task<(HashSet<LeaseId> Listed, bool IsChanged)> CopyTtlsAsync(
        SourceMember source, Dictionary<LeaseId, LeaseRecord> own, ulong attempt, CancellationToken cancellationToken)
    {
        var response = await source.CallAsync(EtcdMethods.LeaseLeases, new LeaseLeasesRequest(), CatchUpTimeout).ConfigureAwait(false);
        HashSet<LeaseId> listed = [.. response.Leases.Select(static lease => new LeaseId(lease.ID))];
        HashSet<long> refreshed = [.. listed.Select(static id => id.Value).Where(id => id > _refreshedUpTo).Order().Take(RefreshesPerPoll)];
        _refreshedUpTo = refreshed.Count < RefreshesPerPoll ? long.MinValue : refreshed.Max();
        var isChanged = false;
        foreach (var part in listed.Where(id => attempt != 0 || refreshed.Contains(id.Value) || !own.TryGetValue(id, out var known) || StandbyLeases.IsPlaceholder(known)).Chunk(LeasesPerCommand))
        {
            var granted = ImmutableArray.CreateBuilder<SourceLease>();
            foreach (var ids in part.Chunk(ConcurrentLookups))
            {
                var found = await Task.WhenAll(ids.Select(id => source.CallAsync(EtcdMethods.LeaseTimeToLive, new LeaseTimeToLiveRequest { ID = id.Value })))
                    .ConfigureAwait(false);

                // A lease that has expired but is not revoked yet still has its granted TTL, and its keys.
                granted.AddRange(ids.Zip(found, static (id, lease) => new SourceLease(id, lease.GrantedTTL)).Where(lease => StandbyLeases.IsValid(lease) && Lacks(own, lease)));
            }

            if (granted.Count > 0)
            {
                await SubmitLeasesAsync(new StandbyRequest.Leases(granted.DrainToImmutable(), []), attempt, cancellationToken).ConfigureAwait(false);
                isChanged = true;
            }
        }

        return (listed, isChanged);
    }

    /// <summary>Adds the leases of a snapshot, which saves a lookup for each. The next poll removes those that have ended.</summary>
    /// <remarks>Not during a promotion, because the snapshot may be older than the fence.</remarks>
    public async Task SetLeasesAsync(ImmutableArray<LeaseRecord> leases, CancellationToken cancellationToken)
    {
        var (_, own) = await OwnLeasesAsync(cancellationToken).ConfigureAwait(false);
        var changed = leases.Select(static lease => new SourceLease(lease.Id, lease.TtlSeconds)).Where(lease => Lacks(own, lease));
        foreach (var part in changed.Chunk(LeasesPerCommand).TakeWhile(_ => node.Standby is not { Phase: StandbyPhase.Promoting }))
        {
            await jobs.WriteAsync(new StandbyRequest.Leases([.. part], []), cancellationToken).ConfigureAwait(false);
        }
    }
}
