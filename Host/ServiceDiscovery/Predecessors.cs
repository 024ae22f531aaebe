using ActorEtcd.Client;
using ActorEtcd.Host.Member.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorEtcd.Host.ServiceDiscovery;

/// <summary>
/// Deletes what crashed processes have left registered at the addresses that this one has bound. Only this process
/// knows that they are gone: to a caller, they look like services that share a proxy.
/// </summary>
/// <param name="folder">The prefix of all services.</param>
/// <param name="target">This service's prefix, without the final slash.</param>
internal sealed class Predecessors(IEtcd etcd, string folder, string target, ILogger log)
{
    public async Task DeleteAsync(IEnumerable<EndpointRecord> addresses, CancellationToken stop)
    {
        EndpointRecord[] bound = [.. addresses.Where(static address => address.Owner is not null)];
        if (bound is [])
        {
            return;
        }

        try
        {
            var all = await new PagedListing(etcd, EtcdRange.Prefix(folder), CancellationToken.None).ReadAsync(stop)
                .ConfigureAwait(false);
            foreach (var entry in all.Events.Select(static listed => listed.Entry))
            {
                if (Array.Find(bound, own => IsPredecessor(entry, own)) is { } address)
                {
                    await DeleteAsync(entry, address, stop).ConfigureAwait(false);
                }
            }
        }
        catch (EtcdException failure) when (failure.Error == EtcdError.PermissionDenied)
        {
            log.LogWarning(
                "grant read and write permission on {Prefix}, or a crashed service at this instance's address stays "
                + "registered until its lease expires",
                folder);
        }
    }

    private bool IsPredecessor(EtcdEntry entry, EndpointRecord own)
    {
        // A key without a lease is an operator's alias, which no process would write again.
        var isOfProcess = entry.Lease != default;
        var willBeOverwritten = entry.Key.ToString() == own.KeyBelow(target);
        return isOfProcess && !willBeOverwritten
            && entry.Key.ToString()[folder.Length..].Split('/', 2) is [_, var instance]
            && EndpointRecord.FromEntry(instance, entry.Value) is { } other
            && other.Address == own.Address && other.Owner != own.Owner;
    }

    private async Task DeleteAsync(EtcdEntry entry, EndpointRecord address, CancellationToken stop)
    {
        // Its service may have restarted elsewhere since the listing, under the same key.
        var deletion = await etcd.Transaction().IfUnchanged(entry.Key, entry.ModRevision).ThenDelete(entry.Key)
            .CommitAsync(stop).ConfigureAwait(false);
        if (deletion.Succeeded)
        {
            var key = EndpointRecord.Printable(entry.Key.ToString());
            log.LogWarning("deleted '{Key}', because this instance now listens at {Address}", key, address.Address);
        }
    }
}
