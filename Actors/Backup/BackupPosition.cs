using ActorEtcd.Log;

namespace ActorEtcd.Backup;

/// <summary>Identifies the replicated state after a log entry. Members with the same history have the same positions.</summary>
/// <param name="StoreHash">The running hash of all records that were ever written.</param>
/// <param name="StateDigest">The digest of users, roles, leases and v2 keys.</param>
internal readonly record struct BackupPosition(long Index, long Term, long Revision, ulong StoreHash, ulong StateDigest);

/// <summary>A position and a time of day that is not before the commit of its entry.</summary>
internal readonly record struct BackupPoint(BackupPosition Position, DateTimeOffset Time)
{
    public long Index => Position.Index;

    public long Revision => Position.Revision;

    public BackupPoint NotBefore(DateTimeOffset floor) => Time >= floor ? this : this with { Time = floor };
}

/// <summary>An applied entry and the state after it.</summary>
internal readonly record struct BackupEntry(LogEntry Entry, BackupPoint Point)
{
    /// <summary>False if nothing is lost without the entry.</summary>
    public bool IsWrite { get; init; }

    /// <summary>The entry was committed between this time and that of its point. Null if release 0.2.0 archived it.</summary>
    public DateTimeOffset? Earliest { get; init; }
}
