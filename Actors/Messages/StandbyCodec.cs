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
        var writer = new ProtoBuffer();
        writer.Int64(1, (long)state.Phase);
        writer.UInt64(2, state.SourceClusterId);
        writer.Int64(3, state.SourceTerm);
        writer.Int64(4, state.TermOffset);
        writer.UInt64(5, state.Attempt);
        writer.UInt64(6, state.Copy);
        writer.Int64(7, state.LastStaged.Main);
        writer.Int64(8, state.LastStaged.Sub);
        writer.String(9, state.Note);
        writer.String(10, state.Divergence);
        writer.Int64(11, state.Nonce);
        return writer.Take();
    }

    /// <exception cref="MalformedMessageException">The bytes are not a standby's state.</exception>
    public static StandbyState DecodeState(ReadOnlyMemory<byte> bytes)
    {
        ProtoFields fields = bytes;
        var phase = fields.UInt64(1);
        if (phase is < (ulong)StandbyPhase.Loading or > (ulong)StandbyPhase.Promoted)
        {
            throw new MalformedMessageException($"unknown standby phase {phase}");
        }

        return new StandbyState((StandbyPhase)phase, fields.UInt64(2))
        {
            SourceTerm = fields.Int64(3),
            TermOffset = fields.Int64(4),
            Attempt = fields.UInt64(5),
            Nonce = fields.Int64(11),
            Copy = fields.UInt64(6),
            LastStaged = new Revision(fields.Int64(7), fields.Int64(8)),
            Note = fields.String(9),
            Divergence = fields.String(10),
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

    private static Body ReadBody(ProtoFields fields)
        => new(fields.UInt64(1), fields.Int64(2), fields.Int64(3), fields.Int64(4))
        {
            Data = fields.Bytes(5),
            Records = fields.Messages(6, ReadRecord),
            Granted = fields.Messages(7, ReadLease),
            Ended = fields.Messages(8, static lease => ReadLease(lease).Id),
        };

    private static SourceRecord ReadRecord(ProtoFields fields)
        => new(new Revision(fields.Int64(1), fields.Int64(2)), fields.Bool(3), fields.Bytes(4));

    private static SourceLease ReadLease(ProtoFields fields)
        => new(new LeaseId(fields.Int64(1)), fields.Int64(2));

    private sealed record Body(ulong Id = 0, long First = 0, long Second = 0, long Third = 0)
    {
        public Bytes Data { get; init; }

        public ImmutableArray<SourceRecord> Records { get; init; } = [];

        public ImmutableArray<SourceLease> Granted { get; init; } = [];

        public ImmutableArray<LeaseId> Ended { get; init; } = [];
    }
}
