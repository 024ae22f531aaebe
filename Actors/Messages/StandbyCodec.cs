using System.Collections.Immutable;
using System.Text;
using ActorEtcd.Wire;

namespace ActorEtcd.Messages;

/// <summary>
/// The wire form of the standby commands, whose fields all fit one layout, and of the standby state.
/// Schema: <c>Specs/Schema/Protos/commands.proto</c>.
/// </summary>
internal static class StandbyCodec
{
    private const int FirstField = 5001;
    private const int LastField = 5015;

    public static bool IsCommandField(int field) => field is >= FirstField and <= LastField;

    public static (int Field, byte[] Body) Encode(StandbyRequest request)
    {
        var (field, body) = request switch
        {
            StandbyRequest.Source r => (5001, new Body(r.ClusterId, r.Term, r.Nonce)),
            StandbyRequest.Append r => (5002, new Body { Records = r.Records }),
            StandbyRequest.Stage r => (5003, new Body(r.Copy, r.BaseRevision, r.Offset) { Records = r.Records }),
            StandbyRequest.Commit r => (5004, new Body(r.Copy, r.Count, r.Revision, r.CompactRevision)),
            StandbyRequest.Compact r => (5005, new Body(First: r.Revision)),
            StandbyRequest.Leases r => (5006, new Body { Granted = r.Granted, Ended = r.Ended }),
            StandbyRequest.Users r => (5007, new Body(r.RevisionBefore, r.WasEnabled ? 1 : 0) { Data = r.State }),
            StandbyRequest.Diverge r => (5008, new Body { Data = r.Reason }),
            StandbyRequest.Resume r => (5009, new Body(First: r.Revision)),
            StandbyRequest.BeginPromotion r => (5010, new Body(r.Attempt) { Data = r.Note }),
            StandbyRequest.NotePromotion r => (5011, new Body(r.Attempt) { Data = r.Note }),
            StandbyRequest.AbortPromotion r => (5012, new Body(r.Attempt)),
            StandbyRequest.CompletePromotion r => (5013, new Body(r.Attempt, r.Revision)),
            StandbyRequest.ForcePromotion r => (5014, new Body(r.Attempt, r.BumpRevision)),
            StandbyRequest.Quotas r => (5015, new Body(r.Attempt) { Data = QuotaCodec.Encode(r.All) }),
            _ => throw new InvalidOperationException($"cannot encode {request.GetType()}"),
        };
        return (field, Encode(body));
    }

    /// <exception cref="MalformedMessageException">The bytes are malformed.</exception>
    public static StandbyRequest Decode(int field, ReadOnlyMemory<byte> bytes)
    {
        var body = ReadBody(bytes);
        return field switch
        {
            5001 => new StandbyRequest.Source(body.Id, body.First, body.Second),
            5002 => new StandbyRequest.Append(body.Records),
            5003 => new StandbyRequest.Stage(body.Id, body.First, body.Second, body.Records),
            5004 => new StandbyRequest.Commit(body.Id, body.First, body.Second, body.Third),
            5005 => new StandbyRequest.Compact(body.First),
            5006 => new StandbyRequest.Leases(body.Granted, body.Ended),
            5007 => new StandbyRequest.Users(body.Id, body.First != 0, body.Data),
            5008 => new StandbyRequest.Diverge(Encoding.UTF8.GetString(body.Data.Span)),
            5009 => new StandbyRequest.Resume(body.First),
            5010 => new StandbyRequest.BeginPromotion(body.Id, Encoding.UTF8.GetString(body.Data.Span)),
            5011 => new StandbyRequest.NotePromotion(body.Id, Encoding.UTF8.GetString(body.Data.Span)),
            5012 => new StandbyRequest.AbortPromotion(body.Id),
            5013 => new StandbyRequest.CompletePromotion(body.Id, body.First),
            5014 => new StandbyRequest.ForcePromotion(body.Id, body.First),
            5015 => new StandbyRequest.Quotas(body.Id, QuotaCodec.Decode(body.Data.Memory)),
            _ => throw new InvalidOperationException($"field {field} is not a standby command"),
        };
    }

    /// <summary>Schema: <c>Specs/Schema/Protos/state.proto</c>.</summary>
    public static byte[] EncodeState(StandbyState state)
    {
        ulong[] numbers =
        [
            (ulong)state.Phase, state.SourceClusterId, (ulong)state.SourceTerm, (ulong)state.TermOffset, state.Attempt,
            state.Copy, (ulong)state.LastStaged.Main, (ulong)state.LastStaged.Sub,
        ];
        var bytes = new byte[numbers.Select(static (number, at) => ProtoSize.UInt64(at + 1, number)).Sum()
            + ProtoSize.String(9, state.Note)
            + ProtoSize.String(10, state.Divergence)
            + ProtoSize.UInt64(11, (ulong)state.Nonce)];
        var writer = new ProtoWriter(bytes);
        for (var at = 0; at < numbers.Length; at++)
        {
            writer.UInt64(at + 1, numbers[at]);
        }

        writer.String(9, state.Note);
        writer.String(10, state.Divergence);
        writer.UInt64(11, (ulong)state.Nonce);
        return bytes;
    }

    /// <exception cref="MalformedMessageException">The bytes are not a standby's state.</exception>
    public static StandbyState DecodeState(ReadOnlyMemory<byte> bytes)
    {
        var numbers = new ulong[12];
        string note = string.Empty, divergence = string.Empty;
        var reader = new ProtoReader(bytes);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case ((>= 1 and <= 8) or 11) and var field: numbers[field] = reader.UInt64(); break;
                case 9: note = reader.String(); break;
                case 10: divergence = reader.String(); break;
                default: reader.Skip(); break;
            }
        }

        if (numbers[1] is < (ulong)StandbyPhase.Loading or > (ulong)StandbyPhase.Promoted)
        {
            throw new MalformedMessageException($"unknown standby phase {numbers[1]}");
        }

        return new StandbyState((StandbyPhase)numbers[1], numbers[2])
        {
            SourceTerm = (long)numbers[3],
            TermOffset = (long)numbers[4],
            Attempt = numbers[5],
            Nonce = (long)numbers[11],
            Copy = numbers[6],
            LastStaged = new Revision((long)numbers[7], (long)numbers[8]),
            Note = note,
            Divergence = divergence,
        };
    }

    private static byte[] Encode(Body body)
    {
        var bytes = new byte[ProtoSize.UInt64(1, body.Id)
            + ProtoSize.Int64(2, body.First)
            + ProtoSize.Int64(3, body.Second)
            + ProtoSize.Int64(4, body.Third)
            + ProtoSize.Bytes(5, body.Data.Span)
            + body.Records.Sum(static record => ProtoSize.Message(6, Size(record)))
            + body.Granted.Sum(static lease => ProtoSize.Message(7, Size(lease)))
            + body.Ended.Sum(static id => ProtoSize.Message(8, ProtoSize.Int64(1, id.Value)))];
        var writer = new ProtoWriter(bytes);
        writer.UInt64(1, body.Id);
        writer.Int64(2, body.First);
        writer.Int64(3, body.Second);
        writer.Int64(4, body.Third);
        writer.Bytes(5, body.Data.Span);
        foreach (var record in body.Records)
        {
            writer.MessageHeader(6, Size(record));
            writer.Int64(1, record.Revision.Main);
            writer.Int64(2, record.Revision.Sub);
            writer.Bool(3, record.IsTombstone);
            writer.Bytes(4, record.Record.Span);
        }

        foreach (var lease in body.Granted)
        {
            writer.MessageHeader(7, Size(lease));
            writer.Int64(1, lease.Id.Value);
            writer.Int64(2, lease.TtlSeconds);
        }

        foreach (var id in body.Ended)
        {
            writer.MessageHeader(8, ProtoSize.Int64(1, id.Value));
            writer.Int64(1, id.Value);
        }

        return bytes;
    }

    private static int Size(SourceRecord record) => ProtoSize.Int64(1, record.Revision.Main)
        + ProtoSize.Int64(2, record.Revision.Sub)
        + ProtoSize.Bool(3, record.IsTombstone)
        + ProtoSize.Bytes(4, record.Record.Span);

    private static int Size(SourceLease lease) => ProtoSize.Int64(1, lease.Id.Value) + ProtoSize.Int64(2, lease.TtlSeconds);

    private static Body ReadBody(ReadOnlyMemory<byte> bytes)
    {
        ulong id = 0;
        long first = 0, second = 0, third = 0;
        Bytes data = default;
        var records = ImmutableArray.CreateBuilder<SourceRecord>();
        var granted = ImmutableArray.CreateBuilder<SourceLease>();
        var ended = ImmutableArray.CreateBuilder<LeaseId>();
        var reader = new ProtoReader(bytes);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case 1: id = reader.UInt64(); break;
                case 2: first = reader.Int64(); break;
                case 3: second = reader.Int64(); break;
                case 4: third = reader.Int64(); break;
                case 5: data = reader.Bytes(); break;
                case 6: records.Add(ReadRecord(reader.Bytes())); break;
                case 7: granted.Add(ReadLease(reader.Bytes())); break;
                case 8: ended.Add(ReadLease(reader.Bytes()).Id); break;
                default: reader.Skip(); break;
            }
        }

        return new Body(id, first, second, third)
        {
            Data = data,
            Records = records.DrainToImmutable(),
            Granted = granted.DrainToImmutable(),
            Ended = ended.DrainToImmutable(),
        };
    }

    private static SourceRecord ReadRecord(ReadOnlyMemory<byte> bytes)
    {
        long main = 0, sub = 0;
        var isTombstone = false;
        Bytes record = default;
        var reader = new ProtoReader(bytes);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case 1: main = reader.Int64(); break;
                case 2: sub = reader.Int64(); break;
                case 3: isTombstone = reader.Bool(); break;
                case 4: record = reader.Bytes(); break;
                default: reader.Skip(); break;
            }
        }

        return new SourceRecord(new Revision(main, sub), isTombstone, record);
    }

    private static SourceLease ReadLease(ReadOnlyMemory<byte> bytes)
    {
        long id = 0, ttl = 0;
        var reader = new ProtoReader(bytes);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case 1: id = reader.Int64(); break;
                case 2: ttl = reader.Int64(); break;
                default: reader.Skip(); break;
            }
        }

        return new SourceLease(new LeaseId(id), ttl);
    }

    private sealed record Body(ulong Id = 0, long First = 0, long Second = 0, long Third = 0)
    {
        public Bytes Data { get; init; }

        public ImmutableArray<SourceRecord> Records { get; init; } = [];

        public ImmutableArray<SourceLease> Granted { get; init; } = [];

        public ImmutableArray<LeaseId> Ended { get; init; } = [];
    }
}
