using ActorEtcd.Client;
using ActorEtcd.Messages;

namespace ActorEtcd.Host.Member.Hosting.Formation;

/// <summary>A copy of the entries, and the transactions on them. Single owner: the formation actor.</summary>
internal sealed class InstanceRecords(Etcd etcd, string prefix)
{
    private readonly Dictionary<string, InstanceEntry> _entries = [];

    public long Revision { get; private set; }

    public IEnumerable<InstanceEntry> Entries => _entries.Values;

    public void Apply(EtcdUpdate update)
    {
        Revision = update.Revision;
        if (update.IsListing)
        {
            _entries.Clear();
        }

        foreach (var (isDelete, stored, _) in update.Events)
        {
            var key = stored.Key.ToString();
            if (isDelete)
            {
                _entries.Remove(key);
            }
            else
            {
                _entries[key] = InstanceEntry.Parse(key, stored.ToString()) with
                {
                    CreateRevision = stored.CreateRevision,
                    ModRevision = stored.ModRevision,
                };
            }
        }
    }

    public EtcdTransaction TransactionOf(FormationStep step) => step switch
    {
        FormationStep.Write write => Put(etcd.Transaction(), write.Entry),
        FormationStep.Claim claim => Put(IfCurrent(), claim.Entry),
        FormationStep.Yield loss => Put(IfCurrent().IfExists(loss.Winner.Key), loss.Entry),
        FormationStep.Delete { Entry: var gone }
            => etcd.Transaction().IfUnchanged(gone.Key, gone.ModRevision).ThenDelete(gone.Key),
    };

    private static EtcdTransaction Put(EtcdTransaction guarded, InstanceEntry entry)
        => guarded.ThenPut(entry.Key, entry.ToText());

    private EtcdTransaction IfCurrent()
    {
        var all = EtcdRange.Prefix(prefix);
        return etcd.Transaction()
            .If(new Compare(CompareResult.Less, CompareTarget.Mod, all.Start, Revision + 1, RangeEnd: all.End));
    }
}
