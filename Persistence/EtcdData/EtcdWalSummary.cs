using ActorEtcd.Persistence.Serialization;
using ActorEtcd.Wire;

namespace ActorEtcd.Persistence.EtcdData;

/// <summary>The metadata, hard state and snapshot markers of etcd's WAL.</summary>
internal sealed record EtcdWalSummary(
    ulong ClusterId,
    MemberId MemberId,
    EtcdHardState State,
    IReadOnlyList<(long Index, long Term)> Snapshots,
    string? TornTail)
{
    /// <summary>Reads the whole log and verifies it.</summary>
    /// <exception cref="EtcdDataException">The log is corrupt or has no metadata record.</exception>
    public static EtcdWalSummary Read(string directory)
    {
        var reader = EtcdWalReader.Open(directory);
        var state = EtcdHardState.None;
        var snapshots = new List<(long Index, long Term)>();
        (ulong Cluster, ulong Member)? identity = null;
        foreach (var record in reader.Records())
        {
            switch (record.Type)
            {
                case EtcdWalRecordTypes.Metadata:
                    var metadata = Parse(record, StrictParser.Parse<Protos.WalMetadata>);
                    identity = SameIdentity(identity, (metadata.Cluster, metadata.Member), record);
                    break;
                case EtcdWalRecordTypes.State:
                    state = Parse(record, EtcdHardState.Parse);
                    break;
                case EtcdWalRecordTypes.Snapshot:
                    var snapshot = Parse(record, StrictParser.Parse<Protos.WalSnapshot>);
                    snapshots.Add((snapshot.Index, snapshot.Term));
                    break;
                case EtcdWalRecordTypes.Entry:
                    Parse(record, EtcdLogEntry.Parse);
                    break;
                default:
                    throw new EtcdFileCorruptedException(record.File, record.Offset, $"unknown record type {record.Type}");
            }
        }

        var (cluster, member) = identity ?? throw new EtcdDataException($"the write-ahead log in {directory} has no metadata record with the member id");
        return new EtcdWalSummary(cluster, new MemberId(member), state, snapshots, reader.TornTail);
    }

    /// <summary>Adds the file and offset to a decoding error.</summary>
    internal static T Parse<T>(EtcdWalRecord record, Func<ReadOnlyMemory<byte>, T> parse)
    {
        try
        {
            return parse(record.Data);
        }
        catch (MalformedMessageException malformed)
        {
            throw new EtcdFileCorruptedException(record.File, record.Offset, malformed.Message);
        }
    }

    private static (ulong Cluster, ulong Member) SameIdentity(
        (ulong Cluster, ulong Member)? known, (ulong Cluster, ulong Member) found, EtcdWalRecord record)
        => known is null || known == found
            ? found
            : throw new EtcdFileCorruptedException(record.File, record.Offset, "the file belongs to a different member than the preceding files");
}
