using ActorEtcd.Auth;
using ActorEtcd.Wire;

namespace ActorEtcd.Messages;

/// <summary>
/// Commands as the log holds them: etcd's <c>InternalRaftRequest</c>, with additions.
/// Schema: <c>Specs/Schema/Protos/commands.proto</c>.
/// </summary>
internal static class CommandCodec
{
    private const int HeaderField = 100;
    private const int PutField = 4;
    private const int DeleteField = 5;
    private const int TxnField = 6;
    private const int LeaseGrantField = 8;
    private const int BumpField = 5301;
    private const int FenceTermField = 100;
    private const int KnownIndexField = 101;
    private const int ServerVersionField = 100;

    /// <summary>The first bytes of every command.</summary>
    public static ReadOnlySpan<byte> HeaderTag => [0xa2, 0x06];

    /// <param name="requestId">Matches the result to the waiting request.</param>
    /// <param name="requester">The user, if auth is enabled.</param>
    public static byte[] Encode(ulong requestId, RaftCommand command, AuthInfo? requester = null)
    {
        if (command is not RequestOp op)
        {
            var (field, body) = command switch
            {
                AuthRequest auth => (AuthCommandCodec.FieldOf(auth), AuthCommandCodec.Encode(auth)),
                V2Request v2 => (V2RequestCodec.Field, V2RequestCodec.Encode(requestId, v2)),
                StandbyRequest standby => StandbyCodec.Encode(standby),
                QuotaRequest quota => QuotaCodec.Encode(quota),
                DeclareUsersRequest declare => (DeclareUsersCodec.Field, DeclareUsersCodec.Encode(declare)),
                _ => (FieldOf(command), ProtoBuffer.Encode(command, WriteBody)),
            };
            return Encode(requestId, requester, field, body);
        }

        var bodySize = KvCodec.Size(op);
        var payload = NewPayload(requestId, requester, FieldOf(command), bodySize, out var position);
        var writer = new ProtoWriter(payload.AsSpan(position));
        KvCodec.Write(ref writer, op);
        Invariant.Check(writer.Position == bodySize, $"wrote {writer.Position} bytes of a {command.GetType()}, expected {bodySize}");
        return payload;
    }

    /// <summary>
    /// Wraps a client's encoded <c>PutRequest</c> without decoding it. <paramref name="body"/> is the part of the
    /// result that the caller fills with exactly <paramref name="size"/> bytes.
    /// </summary>
    public static byte[] WrapPut(ulong requestId, int size, out Memory<byte> body)
    {
        var payload = NewPayload(requestId, requester: null, PutField, size, out var position);
        body = payload.AsMemory(position);
        return payload;
    }

    /// <exception cref="MalformedMessageException">The bytes are not a command that this version knows.</exception>
    public static DecodedCommand Decode(ReadOnlyMemory<byte> payload)
    {
        var reader = new ProtoReader(payload);
        Header? header = null;
        RaftCommand? command = null;
        var otherField = 0;
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case HeaderField: header = ReadHeader(reader.Bytes()); break;
                case V2RequestCodec.Field: command = V2RequestCodec.Read(reader.Bytes()); break;
                case 3: command = KvCodec.ReadRange(reader.Bytes()); break;
                case PutField: command = KvCodec.ReadPut(reader.Bytes()); break;
                case DeleteField: command = KvCodec.ReadDeleteRange(reader.Bytes()); break;
                case TxnField: command = KvCodec.ReadTxn(reader.Bytes()); break;
                case 7: command = ReadCompaction(reader.Bytes()); break;
                case LeaseGrantField: command = ReadLeaseGrant(reader.Bytes()); break;
                case 9: command = ReadLeaseRevoke(reader.Bytes()); break;
                case 10: command = ReadAlarm(reader.Bytes()); break;
                case 11: command = ReadLeaseCheckpoint(reader.Bytes()); break;
                case 1301: command = ReadMemberAttributes(reader.Bytes()); break;
                case 1302: command = ReadDowngrade(reader.Bytes()); break;
                case QuotaCodec.SetField or QuotaCodec.DeleteField: command = QuotaCodec.Decode(reader.Field, reader.Bytes()); break;
                case DeclareUsersCodec.Field: command = DeclareUsersCodec.Decode(reader.Bytes()); break;
                case BumpField: command = ReadBump(reader.Bytes()); break;
                case var field when StandbyCodec.IsCommandField(field): command = StandbyCodec.Decode(field, reader.Bytes()); break;
                default:
                    otherField = reader.Type == WireType.Bytes ? reader.Field : otherField;
                    command = ReadOther(ref reader) ?? command;
                    break;
            }
        }

        if (command is not null)
        {
            return new DecodedCommand(header?.RequestId ?? 0, command, header?.Requester);
        }

        // Every release writes a header and one message field.
        throw header is not null && otherField != 0
            ? new MalformedMessageException($"command field {otherField} is unknown") { IsUnknownCommand = true }
            : new MalformedMessageException("the log entry holds no command");
    }

    public static bool IsPut(ReadOnlyMemory<byte> payload)
    {
        try
        {
            return Decode(payload).Command is PutRequest;
        }
        catch (MalformedMessageException)
        {
            return false;
        }
    }

    /// <summary>
    /// Whether it is any command but a write of v3 keys or a lease grant. Cheap enough for every proposal: all releases
    /// write the header, and then the command.
    /// </summary>
    public static bool IsControl(ReadOnlyMemory<byte> payload)
    {
        if (!payload.Span.StartsWith(HeaderTag))
        {
            return false;
        }

        try
        {
            var reader = new ProtoReader(payload);
            _ = reader.Next();
            reader.Skip();
            return reader.Next() && reader.Field is not (PutField or DeleteField or TxnField or LeaseGrantField);
        }
        catch (MalformedMessageException)
        {
            return false;
        }
    }

    /// <summary>The request id alone; 0 when there is none.</summary>
    public static ulong RequestIdOf(ReadOnlyMemory<byte> payload) => HeaderOf(payload).RequestId;

    /// <summary>The user alone; null if it is anonymous.</summary>
    public static AuthInfo? RequesterOf(ReadOnlyMemory<byte> payload) => HeaderOf(payload).Requester;

    /// <summary>The key of a put whose first field is the key, as all common clients encode it; otherwise empty.</summary>
    public static Bytes PutKeyOf(ReadOnlyMemory<byte> payload)
    {
        try
        {
            var reader = new ProtoReader(payload);
            if (reader.Seek(PutField))
            {
                var put = new ProtoReader(reader.Bytes());
                return put.Next() && put.Field == 1 ? put.Bytes() : default;
            }
        }
        catch (MalformedMessageException)
        {
            // The full decoding reports the error.
        }

        return default;
    }

    /// <summary>The amount of a <see cref="BumpRequest"/>; 0 for any other payload.</summary>
    public static long BumpOf(ReadOnlyMemory<byte> payload)
    {
        try
        {
            var reader = new ProtoReader(payload);
            return reader.Seek(BumpField) ? Math.Max(0, ReadBump(reader.Bytes()).Amount) : 0;
        }
        catch (MalformedMessageException)
        {
            return 0;
        }
    }

    private static byte[] Encode(ulong requestId, AuthInfo? requester, int field, byte[] body)
    {
        var payload = NewPayload(requestId, requester, field, body.Length, out var position);
        body.CopyTo(payload, position);
        return payload;
    }

    private static byte[] NewPayload(ulong requestId, AuthInfo? requester, int field, int bodySize, out int position)
    {
        var headerSize = ProtoSize.UInt64(1, requestId);
        if (requester is not null)
        {
            headerSize += ProtoSize.String(2, requester.User) + ProtoSize.UInt64(3, requester.Revision);
        }

        var payload = new byte[ProtoSize.Message(HeaderField, headerSize) + ProtoSize.Message(field, bodySize)];
        var writer = new ProtoWriter(payload);
        writer.MessageHeader(HeaderField, headerSize);
        writer.UInt64(1, requestId);
        if (requester is not null)
        {
            writer.String(2, requester.User);
            writer.UInt64(3, requester.Revision);
        }

        writer.MessageHeader(field, bodySize);
        position = writer.Position;
        return payload;
    }

    private static AuthRequest? ReadOther(ref ProtoReader reader)
    {
        if (reader.Type == WireType.Bytes)
        {
            return AuthCommandCodec.Decode(reader.Field, reader.Bytes());
        }

        reader.Skip();
        return null;
    }

    private static Header HeaderOf(ReadOnlyMemory<byte> payload)
    {
        var reader = new ProtoReader(payload);
        return reader.Seek(HeaderField) ? ReadHeader(reader.Bytes()) : default;
    }

    private static Header ReadHeader(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ProtoReader(bytes);
        ulong id = 0, revision = 0;
        string? user = null;
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case 1: id = reader.UInt64(); break;
                case 2: user = reader.String(); break;
                case 3: revision = reader.UInt64(); break;
                default: reader.Skip(); break;
            }
        }

        return new Header(id, user is null ? null : new AuthInfo(user, revision));
    }

    private static int FieldOf(RaftCommand command) => command switch
    {
        RangeRequest => 3,
        PutRequest => PutField,
        DeleteRangeRequest => 5,
        TxnRequest => 6,
        CompactionRequest => 7,
        LeaseGrantRequest => 8,
        LeaseRevokeRequest => 9,
        AlarmRequest => 10,
        LeaseCheckpointRequest => 11,
        MemberAttributesRequest => 1301,
        DowngradeRequest => 1302,
        BumpRequest => BumpField,
        _ => throw new InvalidOperationException($"cannot encode {command.GetType()}"),
    };

    private static void WriteBody(ProtoBuffer writer, RaftCommand command)
    {
        switch (command)
        {
            case CompactionRequest c:
                writer.Int64(1, c.Revision);
                writer.Bool(2, c.Physical);
                break;
            case LeaseGrantRequest g:
                writer.Int64(1, g.TtlSeconds);
                writer.Int64(2, g.Id.Value);
                break;
            case LeaseRevokeRequest r:
                writer.Int64(1, r.Id.Value);
                writer.Int64(FenceTermField, r.FenceTerm);
                break;
            case AlarmRequest a:
                writer.Int64(1, (long)a.Action);
                writer.UInt64(2, a.Member.Value);
                writer.Int64(3, (long)a.Alarm);
                break;
            case LeaseCheckpointRequest c:
                writer.Messages(1, c.Checkpoints, static (nested, checkpoint) =>
                {
                    nested.Int64(1, checkpoint.Id.Value);
                    nested.Int64(2, checkpoint.RemainingTtlSeconds);
                });
                writer.Int64(FenceTermField, c.FenceTerm);
                writer.Int64(KnownIndexField, c.KnownIndex);
                break;
            case MemberAttributesRequest m:
                writer.UInt64(1, m.Member.Value);
                writer.Message(2, m, static (nested, attributes) =>
                {
                    nested.String(1, attributes.Name);
                    nested.Strings(2, attributes.ClientUrls);
                });
                writer.String(ServerVersionField, TextOf(m.ServerVersion));
                break;
            case DowngradeRequest d:
                writer.Bool(1, d.Target is not null);
                writer.String(2, TextOf(d.Target));
                break;
            case BumpRequest b:
                writer.Int64(1, b.Amount);
                writer.Bool(2, b.RaisesV2);
                break;
            default:
                throw new InvalidOperationException($"cannot encode {command.GetType()}");
        }
    }

    private static string TextOf(Version? version) => version?.ToString(2) ?? string.Empty;

    private static Version VersionOf(string text)
        => Version.TryParse(text, out var version)
            ? new Version(version.Major, version.Minor)
            : throw new MalformedMessageException($"invalid version \"{text}\"");

    private static CompactionRequest ReadCompaction(ProtoFields fields) => new(fields.Int64(1), fields.Bool(2));

    private static BumpRequest ReadBump(ProtoFields fields) => new(fields.Int64(1), fields.Bool(2));

    private static LeaseGrantRequest ReadLeaseGrant(ProtoFields fields)
        => new(new LeaseId(fields.Int64(2)), fields.Int64(1));

    private static LeaseRevokeRequest ReadLeaseRevoke(ProtoFields fields)
        => new(new LeaseId(fields.Int64(1)), fields.Int64(FenceTermField));

    private static AlarmRequest ReadAlarm(ProtoFields fields)
        => new((AlarmAction)fields.Int32(1), new MemberId(fields.UInt64(2)), (AlarmType)fields.Int32(3));

    private static LeaseCheckpointRequest ReadLeaseCheckpoint(ProtoFields fields)
        => new(fields.Messages(1, ReadCheckpoint))
        {
            FenceTerm = fields.Int64(FenceTermField),
            KnownIndex = fields.Int64(KnownIndexField),
        };

    private static LeaseCheckpoint ReadCheckpoint(ProtoFields fields)
        => new(new LeaseId(fields.Int64(1)), fields.Int64(2));

    private static MemberAttributesRequest ReadMemberAttributes(ProtoFields fields)
    {
        ProtoFields attributes = fields.Bytes(2);
        return new(new MemberId(fields.UInt64(1)), attributes.String(1), attributes.Strings(2))
        {
            ServerVersion = fields.Has(ServerVersionField) ? VersionOf(fields.String(ServerVersionField)) : null,
        };
    }

    private static DowngradeRequest ReadDowngrade(ProtoFields fields)
    {
        var target = fields.String(2);
        return new DowngradeRequest(fields.Bool(1) ? VersionOf(target) : null);
    }

    private readonly record struct Header(ulong RequestId, AuthInfo? Requester);
}

/// <summary>A decoded log entry: the request id, the command, and the user (null if anonymous).</summary>
internal readonly record struct DecodedCommand(ulong RequestId, RaftCommand Command, AuthInfo? Requester = null);
