using System.Globalization;
using ActorEtcd.Host.Tools.Output;
using ActorEtcd.Persistence.EtcdData;

namespace ActorEtcd.Host.Tools.Utl;

/// <summary>
/// The output of <c>snapshot status</c>. Up to etcd 3.5, the items of all buckets count as keys. Since 3.6 only live keys do, and the
/// storage version is reported.
/// </summary>
internal sealed record SnapshotStatus(uint Hash, long Revision, long TotalKeys, long TotalSize, string Version, bool IsVersioned)
{
    private static readonly Version VersionedSince = new(3, 6);

    /// <param name="asVersion">The etcd version to imitate; null for the file's own.</param>
    public static SnapshotStatus Of(EtcdDatabase database, Version? asVersion)
    {
        var buckets = database.Buckets;
        var hash = 0u;
        var items = 0L;
        foreach (var bucket in buckets.Buckets)
        {
            hash = Crc32C.Append(hash, System.Text.Encoding.UTF8.GetBytes(bucket));
            foreach (var item in buckets.Items(bucket, reusesMemory: true))
            {
                hash = Crc32C.Append(hash, item.Key.Span);
                hash = Crc32C.Append(hash, item.Value.Span);
                items++;
            }
        }

        var isVersioned = asVersion is null ? database.StorageVersion is not null : asVersion >= VersionedSince;
        var keys = new LiveKeys(database, long.MaxValue).Count;

        // After a bump or a compaction, no record may have the store's revision.
        var revision = Math.Max(database.LastRevision, database.CompactRevision);
        var version = database.StorageVersion ?? string.Empty;
        return new SnapshotStatus(hash, revision, isVersioned ? keys : items, buckets.Length, version, isVersioned);
    }

    public IReadOnlyList<UtlField> Fields()
    {
        UtlField[] fields =
        [
            new("hash", "Hash", "hash", Hash, Hash.ToString("x", CultureInfo.InvariantCulture)),
            new("revision", "Revision", "revision", Revision),
            new("total keys", "Keys", "totalKey", TotalKeys),
            new("total size", "Size", "totalSize", TotalSize, UtlOutput.Bytes(TotalSize)),
        ];
        return IsVersioned ? [.. fields, new UtlField("version", "Version", "version", Version)] : fields;
    }
}
