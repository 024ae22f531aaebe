using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using ActorEtcd.Apply;
using ActorEtcd.Auth;
using ActorEtcd.Lease;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Persistence.Bbolt;
using ActorEtcd.Persistence.Serialization;
using ActorEtcd.Store;
using ActorEtcd.Wire;

namespace ActorEtcd.Persistence.EtcdData;

/// <summary>
/// Reads and validates an etcd database (3.4 to 3.7, or our own export). Records are streamed; everything else is loaded into memory.
/// The counterpart of <see cref="EtcdExport"/>.
/// </summary>
internal sealed class EtcdDatabase : IDisposable
{
    private readonly BboltReader _reader;

    private EtcdDatabase(BboltReader reader)
    {
        _reader = reader;
        ConsistentIndex = (long)Number(EtcdSchema.Meta, EtcdSchema.ConsistentIndex);
        Term = (long)Number(EtcdSchema.Meta, EtcdSchema.Term);
        CompactRevision = Math.Max(RevisionOf(EtcdSchema.FinishedCompaction), RevisionOf(EtcdSchema.ScheduledCompaction));
        StorageVersion = Text(EtcdSchema.Meta, EtcdSchema.StorageVersion);
        Configuration = ReadConfiguration();
        Leases = [.. Each(EtcdSchema.Lease, ReadLease)];
        Alarms = [.. Each(EtcdSchema.Alarm, ReadAlarm)];
        Members = [.. Each(EtcdSchema.Members, static item => EtcdMemberJson.ParseMember(item.Value).Member)];
        if (MemberTable.HasDuplicates(Members))
        {
            throw Corrupted(default, $"two members in bucket {EtcdSchema.Members} have the same id");
        }

        RemovedMembers = [.. Each(EtcdSchema.MembersRemoved, static item => EtcdMemberJson.IdOf(Encoding.UTF8.GetString(item.Key.Span)))];
        Auth = ReadAuth();
    }

    public string Path => _reader.Path;

    /// <summary>Raw access to the buckets.</summary>
    public BboltReader Buckets => _reader;

    /// <summary>The index of the last applied Raft entry; 0 if the database does not record it.</summary>
    public long ConsistentIndex { get; }

    /// <summary>The term of that entry; 0 if the database does not record it, as before 3.5.</summary>
    public long Term { get; }

    /// <summary>The newest compaction, finished or under way; -1 when there was none.</summary>
    public long CompactRevision { get; }

    /// <summary>The storage version; null before 3.6.</summary>
    public string? StorageVersion { get; }

    /// <summary>The Raft configuration; null before etcd 3.5.</summary>
    public RaftConfiguration? Configuration { get; }

    public ImmutableArray<LeaseRecord> Leases { get; }

    public ImmutableSortedSet<AlarmMember> Alarms { get; }

    public ImmutableArray<Member> Members { get; }

    public ImmutableArray<MemberId> RemovedMembers { get; }

    /// <summary>Users and roles.</summary>
    public AuthState Auth { get; }

    /// <summary>The newest main revision among the records; known once <see cref="Records"/> was read to its end.</summary>
    public long LastRevision { get; private set; }

    /// <summary>The revision to which etcd's restore last bumped the store, or 0; known once <see cref="Records"/> was read to its end.</summary>
    public long BumpedRevision { get; private set; }

    /// <summary>
    /// The store's revision; known once <see cref="Records"/> was read to its end. A compaction may have removed the
    /// newest records themselves, when they were deletions.
    /// </summary>
    public long Revision => Math.Max(StoreManifest.Empty.Revision, Math.Max(LastRevision, CompactRevision));

    /// <exception cref="BboltCorruptedException">The file is not a valid database.</exception>
    /// <exception cref="EtcdDataException">A running etcd uses the file, or it cannot be read.</exception>
    public static EtcdDatabase Open(string path)
    {
        BboltReader? reader = null;
        try
        {
            reader = BboltReader.Open(path);
            return new EtcdDatabase(reader);
        }
        catch (Exception failure)
        {
            reader?.Dispose();
            throw failure switch
            {
                FileNotFoundException or DirectoryNotFoundException => new EtcdDataException($"stat {path}: no such file or directory", failure),
                UnauthorizedAccessException => new EtcdDataException($"open {path}: permission denied", failure),
                IOException => new EtcdDataException($"cannot read {path}; check that no running etcd uses it: {failure.Message}", failure),
                _ => failure,
            };
        }
    }

    /// <summary>
    /// The validated records in revision order, including those that a compaction has yet to remove. It skips the keyless
    /// marker that etcd's restore writes to bump the revision.
    /// </summary>
    /// <param name="reusesMemory">Whether the next record may overwrite the bytes of this one.</param>
    /// <exception cref="BboltCorruptedException">A page or a record is corrupt.</exception>
    public IEnumerable<StoreRecord> Records(bool reusesMemory = false)
    {
        Revision previous = default;
        foreach (var item in _reader.Items(EtcdSchema.Key, reusesMemory))
        {
            if (!EtcdSchema.TryParseRevision(item.Key.Span, out var revision, out var isTombstone) || revision.Sub > int.MaxValue)
            {
                throw Corrupted(item, $"invalid revision key \"{Convert.ToHexString(item.Key.Span)}\"");
            }

            // A put and a deletion under one revision have different keys, but cannot both have happened.
            if (revision <= previous)
            {
                throw Corrupted(item, $"duplicate revision {revision.Main}, {revision.Sub}");
            }

            previous = revision;
            LastRevision = revision.Main;
            if (item.Value.IsEmpty && !isTombstone)
            {
                BumpedRevision = revision.Main;
                continue;
            }

            if (Defect(item.Value.Span, revision, isTombstone) is { } defect)
            {
                throw Corrupted(item, $"the record of revision {revision.Main}, {revision.Sub} is invalid: {defect}");
            }

            yield return new StoreRecord(revision, item.Value, isTombstone);
        }
    }

    /// <summary>The prefix quotas of our own export. etcd keeps them without enforcing them, so they must not decide the entries of its log.</summary>
    /// <exception cref="BboltCorruptedException">They are malformed.</exception>
    public ImmutableArray<PrefixQuota> ReadQuotas() => Each(EtcdSchema.Quotas, static item => QuotaCodec.Decode(item.Value)).FirstOrDefault([]);

    /// <summary>The <see cref="AuthState.Declarations"/> of our own export, which <see cref="Auth"/> lacks.</summary>
    public Bytes ReadDeclarations()
        => Each(EtcdSchema.Declarations, static item => new Bytes(item.Value.ToArray())).FirstOrDefault();

    /// <summary>What our own export says of its cluster, or nulls. Read <see cref="Records"/> first.</summary>
    /// <exception cref="BboltCorruptedException">It is malformed.</exception>
    public (CheckpointManifest? Manifest, ReplicatedState? Head) ReadManifest()
    {
        return Each(EtcdSchema.Manifest, Read).FirstOrDefault();

        // An etcd that is restored from our file keeps the bucket, and its own writes would pass for that history's.
        (CheckpointManifest?, ReplicatedState?) Read(BboltItem item)
        {
            var manifest = CheckpointManifestCodec.Decode(item.Value);
            var isOwn = (manifest.Index, manifest.Term, manifest.Store.Revision) == (ConsistentIndex, Term, Revision);
            return isOwn ? (manifest, ReplicatedStateCodec.DecodeHead(manifest.State.Memory)) : default;
        }
    }

    public void Dispose() => _reader.Dispose();

    private static string? Defect(ReadOnlySpan<byte> record, Revision revision, bool isTombstone)
    {
        try
        {
            var kv = KeyValue.Parse(record);
            return kv.Key.IsEmpty ? "it has no key"
                : isTombstone ? null
                : kv.ModRevision != revision.Main ? $"its mod revision is {kv.ModRevision}"
                : kv.CreateRevision < 1 || kv.CreateRevision > kv.ModRevision ? $"its create revision is {kv.CreateRevision}"
                : kv.Version < 1 ? $"its version is {kv.Version}"
                : null;
        }
        catch (InvalidDataException wrong)
        {
            return wrong.Message;
        }
    }

    private IEnumerable<T> Each<T>(string bucket, Func<BboltItem, T> read)
    {
        foreach (var item in _reader.Items(bucket))
        {
            T result;
            try
            {
                result = read(item);
            }
            catch (Exception wrong) when (wrong is MalformedMessageException or JsonException)
            {
                throw Corrupted(item, $"an item of the bucket {bucket} cannot be read: {wrong.Message}");
            }

            yield return result;
        }
    }

    private ulong Number(string bucket, string key) => _reader.Find(bucket, key) switch
    {
        null => 0,
        { Length: sizeof(ulong) } value => BinaryPrimitives.ReadUInt64BigEndian(value.Span),
        { } value => throw Corrupted(default, $"{key} in bucket {bucket} has the invalid length {value.Length}"),
    };

    private string? Text(string bucket, string key)
        => _reader.Find(bucket, key) is { } value ? Encoding.UTF8.GetString(value.Span) : null;

    private long RevisionOf(string key)
    {
        if (_reader.Find(EtcdSchema.Meta, key) is not { } value)
        {
            return -1;
        }

        return EtcdSchema.TryParseRevision(value.Span, out var revision, out _)
            ? revision.Main
            : throw Corrupted(default, $"{key} in bucket {EtcdSchema.Meta} is not a valid revision");
    }

    private RaftConfiguration? ReadConfiguration()
    {
        try
        {
            return _reader.Find(EtcdSchema.Meta, EtcdSchema.ConfState) is { } value ? EtcdMemberJson.ParseConfiguration(value) : null;
        }
        catch (JsonException wrong)
        {
            throw Corrupted(default, $"{EtcdSchema.ConfState} cannot be read: {wrong.Message}");
        }
    }

    private AuthState ReadAuth()
    {
        var isEnabled = _reader.Find(EtcdSchema.Auth, EtcdSchema.AuthEnabled) is { Length: 1 } value && value.Span[0] == 1;
        var revision = Number(EtcdSchema.Auth, EtcdSchema.AuthRevision);
        var users = Each(EtcdSchema.AuthUsers, static item => AuthStateCodec.DecodeUser(item.Value)).ToArray();
        var roles = Each(EtcdSchema.AuthRoles, static item => AuthStateCodec.DecodeRole(item.Value)).ToArray();
        return users.Length == 0 && roles.Length == 0 && revision <= AuthState.Initial.Revision
            ? AuthState.Initial
            : AuthState.Of(isEnabled, revision, users, roles);
    }

    // etcd: leasepb.Lease {1 id, 2 ttl, 3 remaining ttl} below the id in big endian.
    private static LeaseRecord ReadLease(BboltItem item)
    {
        var lease = ReplicatedStateCodec.DecodeLease(item.Value);
        var (id, ttl, remaining) = (lease.Id.Value, lease.TtlSeconds, lease.RemainingTtlSeconds);
        if (id == 0 || item.Key.Length != sizeof(long) || BinaryPrimitives.ReadInt64BigEndian(item.Key.Span) != id)
        {
            throw new MalformedMessageException($"lease {id} is stored under the wrong key {Convert.ToHexString(item.Key.Span)}");
        }

        return ttl is > 0 and <= LeaseTable.TtlSecondsMax && remaining >= 0 && remaining <= LeaseTable.TtlSecondsMax
            ? lease
            : throw new MalformedMessageException($"lease {id} has an invalid TTL: {ttl} seconds, {remaining} remaining");
    }

    // etcd: etcdserverpb.AlarmMember {1 member, 2 alarm} as a key without a value.
    private static AlarmMember ReadAlarm(BboltItem item)
    {
        var alarm = ReplicatedStateCodec.DecodeAlarm(item.Key);
        return alarm.Alarm is AlarmType.NoSpace or AlarmType.Corrupt
            ? alarm
            : throw new MalformedMessageException($"unknown alarm type {(int)alarm.Alarm}");
    }

    private BboltCorruptedException Corrupted(BboltItem item, string reason) => new(_reader.Path, item.Offset, reason);
}
