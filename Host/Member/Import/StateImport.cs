using ActorEtcd.Apply;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Store;
using ActorEtcd.V2;

namespace ActorEtcd.Host.Member.Import;

/// <summary>Builds the state of an imported member: copies records into new segments, and applies log entries to them.</summary>
internal sealed class StateImport(ISegmentStorage storage, Action<string> progress)
{
    /// <summary>Entries that are applied before they are published, which bounds their memory.</summary>
    private const int BatchEntries = 1000;

    private const long ProgressBytes = 256L << 20;

    public ISegmentStorage Storage => storage;

    public StoreSettings Settings { get; init; } = new();

    public Applier Load(EtcdDatabase database, MemberTable members, V2State v2)
    {
        var store = Copy(database.Records(reusesMemory: true)).Complete(database.Revision, database.CompactRevision);
        var state = new ReplicatedState(members, database.Leases, database.Alarms) { Auth = database.Auth, V2 = v2 };
        return Open(store, state, RaftConfiguration.Empty);
    }

    public StoreImport Copy(IEnumerable<StoreRecord> records)
    {
        var import = new StoreImport(storage, Settings);
        var (bytes, reported) = (0L, 0L);
        foreach (var record in records)
        {
            import.Add(record);
            bytes += record.Record.Length;
            if (bytes - reported >= ProgressBytes)
            {
                reported = bytes;
                progress($"copied {bytes >> 20} MiB, up to revision {record.Revision.Main}");
            }
        }

        return import;
    }

    /// <summary>Verifies and stores a whole segment.</summary>
    public SegmentInfo Receive(SegmentInfo info, byte[] content)
    {
        var receiver = storage.Receive(info);
        try
        {
            receiver.Append(content);
            return receiver.Complete();
        }
        catch
        {
            receiver.Abandon();
            throw;
        }
    }

    public Applier Open(StoreManifest store, ReplicatedState state, RaftConfiguration configuration) => new(
        leases => MvccStore.Recover(
            storage, leases, Settings with { Progress = progress }, store, appliedIndex: 0, appliedTerm: 0),
        state,
        configuration,
        isOwnRequest: static _ => false);

    /// <exception cref="EtcdDataException">An entry is not a command of this release.</exception>
    public static void Apply(Applier applier, IReadOnlyList<LogEntry> entries)
    {
        foreach (var entry in entries)
        {
            if (TryApply(applier, entry) is { } reason)
            {
                throw new EtcdDataException($"entry {entry.Index} of the write-ahead log cannot be applied: {reason}");
            }

            if (entry.Index % BatchEntries == 0 || entry.Index == entries[^1].Index)
            {
                applier.Publish(entry.Index, entry.Term);
            }
        }
    }

    private static string? TryApply(Applier applier, LogEntry entry)
    {
        try
        {
            return applier.Apply(entry);
        }
        catch (UnknownCommandException)
        {
            return "it holds a command of a newer release; use a newer actor-etcd";
        }
    }
}
