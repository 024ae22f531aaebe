using System.Collections.Immutable;
using System.IO.Compression;
using ActorEtcd.Auth;
using ActorEtcd.Lease;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.V2;
using ActorEtcd.Wire;

namespace ActorEtcd.Apply;

/// <summary>The wire form of <see cref="ReplicatedState"/>. Schema: <c>Specs/Schema/Protos/state.proto</c>.</summary>
internal static class ReplicatedStateCodec
{
    /// <summary>A v2 store of more bytes is deflated, since it travels between members in one message.</summary>
    private const int DeflatedFrom = 64 * 1024;

    /// <summary>The maximum encoded size of a lease, without its user.</summary>
    private const long LeaseBytes = 36;

    /// <summary>The whole state in one message.</summary>
    public static byte[] Encode(ReplicatedState state)
    {
        var v2 = ReferenceEquals(state.V2, V2State.Initial) ? [] : V2StateCodec.Encode(state.V2);
        var buffer = new ProtoBuffer();
        AddRest(buffer, state, state.Leases);
        if (v2.Length >= DeflatedFrom)
        {
            Add(buffer, 9, Deflated(v2));
        }
        else if (v2.Length > 0)
        {
            Add(buffer, 8, v2);
        }

        return buffer.Take();
    }

    /// <summary>
    /// Encodes everything except leases and v2 keys, which <see cref="Parts"/> encodes. A reader that expects the whole state fails on
    /// an incomplete v2 store.
    /// </summary>
    public static byte[] EncodeHead(ReplicatedState state)
    {
        var buffer = new ProtoBuffer();
        AddRest(buffer, state, []);
        Add(buffer, 8, V2StateCodec.EncodeHead(state.V2));
        return buffer.Take();
    }

    /// <summary>
    /// Encodes leases and v2 keys as messages of roughly the given size, which follow the <see cref="EncodeHead"/> message.
    /// </summary>
    public static IEnumerable<byte[]> Parts(ReplicatedState state, int bytesMax)
    {
        var buffer = new ProtoBuffer();
        foreach (var lease in state.Leases)
        {
            buffer.AddMessage(3, Size(lease), lease, Write);
            if (buffer.Length >= bytesMax)
            {
                yield return buffer.Take();
            }
        }

        foreach (var part in V2StateCodec.Parts(state.V2, bytesMax))
        {
            Add(buffer, 8, part);
            yield return buffer.Take();
        }
    }

    /// <summary>Estimates the encoded size of leases and v2 keys.</summary>
    public static long EstimatePartBytes(ReplicatedState state) =>
        state.Leases.Sum(static lease => LeaseBytes + lease.User.Length) + state.V2.Sum.Bytes + state.V2.History.Bytes;

    /// <exception cref="MalformedMessageException">The bytes are not a replicated state.</exception>
    public static ReplicatedState Decode(ReadOnlyMemory<byte> bytes) => Decode(bytes, []);

    /// <param name="head">The output of <see cref="Encode"/> or <see cref="EncodeHead"/>.</param>
    /// <param name="parts">The output of <see cref="Parts"/>.</param>
    /// <exception cref="MalformedMessageException">The bytes are not a replicated state.</exception>
    public static ReplicatedState Decode(ReadOnlyMemory<byte> head, IEnumerable<ReadOnlyMemory<byte>> parts) => Decode(head, parts, hasV2: true);

    /// <summary>The state without leases and v2 keys, for when the parts are lost.</summary>
    public static ReplicatedState DecodeHead(ReadOnlyMemory<byte> head) => Decode(head, [], hasV2: false);

    private static ReplicatedState Decode(ReadOnlyMemory<byte> head, IEnumerable<ReadOnlyMemory<byte>> parts, bool hasV2)
    {
        ulong clusterId = 0;
        var members = new List<Member>();
        var leases = ImmutableArray.CreateBuilder<LeaseRecord>();
        var users = new Dictionary<string, string>(StringComparer.Ordinal);
        var alarms = ImmutableSortedSet.CreateBuilder<AlarmMember>();
        var auth = AuthState.Initial;
        var versions = ClusterVersions.Unknown;
        V2StateReader? v2 = null;
        StandbyState? standby = null;
        ImmutableArray<PrefixQuota> quotas = [];
        var removed = ImmutableSortedSet.CreateBuilder<MemberId>();
        foreach (var bytes in parts.Prepend(head))
        {
            var reader = new ProtoReader(bytes);
            while (reader.Next())
            {
                switch (reader.Field)
                {
                    case 1 when reader.Type == WireType.Bytes: quotas = QuotaCodec.Decode(reader.Bytes()); break;
                    case 1: clusterId = reader.UInt64(); break;
                    case 2: members.Add(MemberCodec.Read(reader.Bytes())); break;
                    case 3: leases.Add(DecodeLease(reader.Bytes(), users)); break;
                    case 4: alarms.Add(DecodeAlarm(reader.Bytes())); break;
                    case 5: auth = AuthStateCodec.Decode(reader.Bytes()); break;
                    case 6: versions = ClusterVersionsCodec.Decode(reader.Bytes()); break;
                    case 7: removed.Add(new MemberId(reader.UInt64())); break;
                    case 8 when hasV2: (v2 ??= new V2StateReader()).Read(reader.Bytes()); break;
                    case 9: (v2 ??= new V2StateReader()).Read(Inflated(reader.Bytes())); break;
                    case 10: standby = StandbyCodec.DecodeState(reader.Bytes()); break;
                    default: reader.Skip(); break;
                }
            }
        }

        if (MemberTable.HasDuplicates(members))
        {
            throw new MalformedMessageException("two members have the same id");
        }

        var table = MemberTable.Of(clusterId, members) with { Removed = removed.ToImmutable() };
        return new ReplicatedState(table, leases.DrainToImmutable(), alarms.ToImmutable())
        {
            Auth = auth,
            Versions = versions,
            V2 = v2?.Complete() ?? V2State.Initial,
            Standby = standby,
            Quotas = quotas,
        };
    }

    /// <summary>Decodes a lease without validating it. The format is etcd's <c>leasepb.Lease</c>.</summary>
    /// <param name="users">The names so far, so that a user's leases share one string. Null for etcd's leases.</param>
    /// <exception cref="MalformedMessageException">The bytes are malformed.</exception>
    public static LeaseRecord DecodeLease(ReadOnlyMemory<byte> bytes, Dictionary<string, string>? users = null)
    {
        var reader = new ProtoReader(bytes);
        long id = 0, ttl = 0, remaining = 0;
        var user = string.Empty;
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case 1: id = reader.Int64(); break;
                case 2: ttl = reader.Int64(); break;
                case 3: remaining = reader.Int64(); break;
                case 4 when users is not null:
                    user = reader.String();
                    user = users.TryAdd(user, user) ? user : users[user];
                    break;
                default: reader.Skip(); break;
            }
        }

        return new LeaseRecord(new LeaseId(id), ttl, remaining) { User = user };
    }

    /// <summary>Decodes an alarm without validating it. The format is etcd's <c>AlarmMember</c>.</summary>
    /// <exception cref="MalformedMessageException">The bytes are malformed.</exception>
    public static AlarmMember DecodeAlarm(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ProtoReader(bytes);
        ulong member = 0;
        var type = 0;
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case 1: member = reader.UInt64(); break;
                case 2: type = reader.Int32(); break;
                default: reader.Skip(); break;
            }
        }

        return new AlarmMember(new MemberId(member), (AlarmType)type);
    }

    private static void AddRest(ProtoBuffer buffer, ReplicatedState state, ImmutableArray<LeaseRecord> leases)
    {
        // The initial auth state is omitted, as in older checkpoints.
        var auth = ReferenceEquals(state.Auth, AuthState.Initial) ? [] : AuthStateCodec.Encode(state.Auth);
        var clusterId = state.Members.ClusterId;
        buffer.Add(ProtoSize.UInt64(1, clusterId), clusterId, static (ref writer, id) => writer.UInt64(1, id));
        foreach (var member in state.Members.Members.Values)
        {
            buffer.AddMessage(2, MemberCodec.Size(member), member, MemberCodec.Write);
        }

        foreach (var lease in leases)
        {
            buffer.AddMessage(3, Size(lease), lease, Write);
        }

        foreach (var alarm in state.Alarms)
        {
            buffer.AddMessage(4, Size(alarm), alarm, Write);
        }

        AddUnlessEmpty(buffer, 5, auth);
        AddUnlessEmpty(buffer, 6, ClusterVersionsCodec.Encode(state.Versions));
        AddUnlessEmpty(buffer, 10, state.Standby is { } standby ? StandbyCodec.EncodeState(standby) : []);
        AddUnlessEmpty(buffer, 1, QuotaCodec.Encode(state.Quotas));
        foreach (var id in state.Members.Removed)
        {
            buffer.Add(ProtoSize.UInt64(7, id.Value), id.Value, static (ref writer, removed) => writer.UInt64(7, removed));
        }
    }

    private static void AddUnlessEmpty(ProtoBuffer buffer, int field, byte[] bytes)
    {
        if (bytes.Length > 0)
        {
            Add(buffer, field, bytes);
        }
    }

    private static void Add(ProtoBuffer buffer, int field, byte[] bytes)
        => buffer.AddMessage(field, bytes.Length, bytes, static (ref writer, content) => writer.Raw(content));

    private static void Write(ref ProtoWriter writer, LeaseRecord lease)
    {
        writer.Int64(1, lease.Id.Value);
        writer.Int64(2, lease.TtlSeconds);
        writer.Int64(3, lease.RemainingTtlSeconds);
        writer.String(4, lease.User);
    }

    private static void Write(ref ProtoWriter writer, AlarmMember alarm)
    {
        writer.UInt64(1, alarm.Member.Value);
        writer.Int64(2, (long)alarm.Alarm);
    }

    private static byte[] Deflated(byte[] bytes)
    {
        using var deflated = new MemoryStream();
        using (var deflate = new DeflateStream(deflated, CompressionLevel.Fastest))
        {
            deflate.Write(bytes);
        }

        return deflated.ToArray();
    }

    private static byte[] Inflated(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            using var input = new CompressedInput(new(bytes));
            using var deflate = new DeflateStream(input, CompressionMode.Decompress);
            using var inflated = new MemoryStream();
            Span<byte> chunk = stackalloc byte[4096];
            while (deflate.Read(chunk) is > 0 and var count)
            {
                inflated.Write(chunk[..count]);
            }

            return input.IsCompleteDeflate ? inflated.ToArray() : throw new InvalidDataException("the data is truncated");
        }
        catch (InvalidDataException corruption)
        {
            throw new MalformedMessageException($"cannot decompress the v2 store: {corruption.Message}");
        }
    }

    private static int Size(LeaseRecord lease)
        => ProtoSize.Int64(1, lease.Id.Value)
            + ProtoSize.Int64(2, lease.TtlSeconds)
            + ProtoSize.Int64(3, lease.RemainingTtlSeconds)
            + ProtoSize.String(4, lease.User);

    private static int Size(AlarmMember alarm)
        => ProtoSize.UInt64(1, alarm.Member.Value) + ProtoSize.Int64(2, (long)alarm.Alarm);
}
