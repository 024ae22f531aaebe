using ActorEtcd.Apply;
using ActorEtcd.Host.Member.Import;
using ActorEtcd.Host.Tools.Recovery.Planning;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Members;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.V2;

namespace ActorEtcd.Host.Tools.Recovery.Sources;

/// <summary>A snapshot file of ActorEtcd or etcd. Since release 0.6.0, ours has the outline of its log.</summary>
internal sealed class SnapshotSource(string path, RestoreTarget wanted) : RecoverySource(Describe(path, wanted))
{
    public override Task<Applier> ReplayAsync(
        Func<StateImport> newStore, RestoreTarget target, CancellationToken cancellation)
    {
        Facts = Facts with { Damage = HashDefect() is { } defect ? [defect] : [] };
        using var database = EtcdDatabase.Open(Facts.Name);
        var members = MemberTable.Of(0, database.Members.DistinctBy(static member => member.Id));
        var applier = newStore().Load(database, members, V2State.Initial);
        applier.Store.SetQuotas(database.ReadQuotas());
        applier.RestoreDeclarations(database.ReadDeclarations());
        Facts = Facts with { StateFrom = (MemberId.None, database.ConsistentIndex), Alarms = [.. applier.Alarms] };
        return Task.FromResult(applier);
    }

    private static SourceFacts Describe(string path, RestoreTarget target)
    {
        using var database = EtcdDatabase.Open(path);

        // The revision is known only after the last record.
        _ = database.Records().Count();
        var hasTarget = target.Revision is null || target.Revision == database.Revision;
        var (manifest, head) = database.ReadManifest();
        var (index, members) = (database.ConsistentIndex, database.Members);
        return new SourceFacts(path, SourceKind.Snapshot)
        {
            Log = new SourceLog(head?.Members.ClusterId ?? 0, manifest?.Terms, database.Term, index, index),
            FirstIndex = manifest?.Terms?.At(index)?.Index ?? index,
            Voters = [.. members.Where(static one => !one.IsLearner).Select(static one => one.Id).Order()],
            Addresses = [.. members.SelectMany(static one => one.PeerUrls.Concat(one.ClientUrls))],
            Record = manifest?.Configuration.Epoch.Record ?? 0,
            Origin = head?.Members.Origin,
            Standby = head?.Standby,
            Revision = database.Revision,
            Time = File.GetLastWriteTimeUtc(path),
            Unusable = hasTarget ? RefusalOfTime(target) : $"it gives only revision {database.Revision}",
        };
    }

    private string? HashDefect()
    {
        if (!SnapshotHash.IsPresent(Facts.Name))
        {
            return "the snapshot has no hash, so it may be incomplete or corrupt";
        }

        try
        {
            SnapshotHash.Verify(Facts.Name);
            return null;
        }
        catch (EtcdDataException mismatch)
        {
            return $"the snapshot is corrupt: {mismatch.Message}";
        }
    }
}
