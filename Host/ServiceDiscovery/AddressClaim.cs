using ActorEtcd.Client;

namespace ActorEtcd.Host.ServiceDiscovery;

/// <summary>
/// An entry that this process has written. Callers take its owner for crashed once a later one has the address. But
/// both may run, with <c>SO_REUSEPORT</c> or on two machines, and only the earlier one can prove that.
/// </summary>
internal sealed record AddressClaim(EndpointRecord Own, string Key, long Revision, LeaseId Lease)
{
    public bool IsContestedBy(EtcdEvent change) => !change.IsDelete && change.Revision > Revision
        && EndpointRecord.FromEntry(instance: "", change.Value) is { Owner: not null } other
        && other.Address == Own.Address && other.Owner != Own.Owner;

    /// <summary>Waits for a later owner, and then writes the entry without one, so that callers use both.</summary>
    /// <param name="folder">The prefix of all services.</param>
    public async Task ShareWhenContestedAsync(IEtcd etcd, string folder, CancellationToken held)
    {
        // With a listing, every instance would read the entries of all others as the store returns from an outage.
        // If the watch fails, as after a compaction, the instance registers again and so is the latest owner.
        var later = new EtcdWatchOptions { FromRevision = Revision + 1 };
        var isContested = Own.Owner is not null && await etcd.WatchAsync(EtcdRange.Prefix(folder), later, held)
            .AnyAsync(IsContestedBy, held).ConfigureAwait(false);
        if (isContested)
        {
            // A successor with the same name has taken over the key, which must not vanish with this lease.
            await etcd.Transaction().IfUnchanged(Key, Revision)
                .ThenPut(Key, (Own with { Owner = null }).ToJson(), Lease).CommitAsync(held).ConfigureAwait(false);
        }
    }
}
