using ActorEtcd.Host.Tools.Output;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Store;

namespace ActorEtcd.Host.Tools.Utl;

/// <summary>The HashKV that a server would report for a database file. It holds the keys, but no values.</summary>
internal static class KvHashOfFile
{
    /// <exception cref="EtcdException">The revision is compacted or in the future.</exception>
    public static KvHash Of(EtcdDatabase database, long revision)
    {
        var kept = new LiveKeys(database, revision <= 0 ? long.MaxValue : revision);
        var (compacted, hashed) = (database.CompactRevision, revision <= 0 ? database.Revision : revision);
        if (hashed > database.Revision || hashed < compacted)
        {
            throw new EtcdException(hashed < compacted ? EtcdError.Compacted : EtcdError.FutureRev);
        }

        // etcd skips compacted revisions only if the set of revisions to keep is not empty.
        kept = kept.Count > 0 ? kept : new LiveKeys(database, compacted);
        var hash = KvHasher.OfNoRecords;
        foreach (var record in database.Records(reusesMemory: true).TakeWhile(record => record.Revision.Main <= hashed))
        {
            if (record.Revision.Main > compacted || kept.PutOf(record.Key) == record.Revision)
            {
                hash = KvHasher.Append(hash, record.Revision, record.IsTombstone, record.Record.Span);
            }
        }

        return new KvHash(hash, compacted, hashed);
    }

    public static IReadOnlyList<UtlField> Fields(KvHash hash) =>
    [
        new("hash", "Hash", "hash", hash.Hash),
        new("hash revision", "Hash revision", "hashRevision", hash.HashRevision),
        new("compact revision", "Compact revision", "compactRevision", hash.CompactRevision),
    ];
}
