using System.Buffers;
using System.Text;
using ActorEtcd.Watch;

namespace ActorEtcd.Host.Server.Api.Grpc.Wire;

/// <summary>etcd: <c>WatchResponse</c>.</summary>
internal readonly struct WatchResponse : IGrpcPieces
{
    private const int EventsField = 11;

    public required ResponseHeaderFields Header { get; init; }

    public required long WatchId { get; init; }

    public bool Created { get; init; }

    public bool Canceled { get; init; }

    public long CompactRevision { get; init; }

    public string? CancelReason { get; init; }

    public bool Fragment { get; init; }

    public EventList Events { get => field ?? EventList.Empty; init; }

    public long ComputeSize()
    {
        long size = WireSize.Delimited(Header.ComputeSize())
            + WireSize.Field(WatchId)
            + WireSize.Field(Created)
            + WireSize.Field(Canceled)
            + WireSize.Field(CompactRevision)
            + WireSize.Field(Fragment);
        if (!string.IsNullOrEmpty(CancelReason))
        {
            size += WireSize.Delimited(Encoding.UTF8.GetByteCount(CancelReason));
        }

        return size + Events.EncodedBytes;
    }

    public void WriteTo(ref WireWriter writer)
    {
        ResponseWriter.WriteHeader(ref writer, Header);
        writer.WriteField(2, WatchId);
        writer.WriteField(3, Created);
        writer.WriteField(4, Canceled);
        writer.WriteField(5, CompactRevision);
        if (!string.IsNullOrEmpty(CancelReason))
        {
            writer.WriteField(6, Encoding.UTF8.GetBytes(CancelReason));
        }

        writer.WriteField(7, Fragment);
        foreach (WatchEvent happened in Events)
        {
            EncodedEvent e = Encoded(happened);
            writer.WriteDelimiter(EventsField, e.ComputeSize());
            e.WriteTo(ref writer);
        }
    }

    public IEnumerable<ReadOnlyMemory<byte>> Pieces()
    {
        var scratch = new ArrayBufferWriter<byte>();
        yield return ResponseWriter.Encode(scratch, (this with { Events = EventList.Empty }).WriteTo);
        foreach (WatchEvent happened in Events)
        {
            EncodedEvent e = Encoded(happened);
            yield return ResponseWriter.Encode(scratch, (ref writer) =>
            {
                writer.WriteDelimiter(EventsField, e.ComputeSize());
                writer.WriteField(1, e.IsDelete);
                writer.WriteDelimiter(2, e.Kv.Length);
            });
            yield return e.Kv;
            if (!e.PrevKv.IsEmpty)
            {
                yield return ResponseWriter.Encode(scratch, (ref writer) => writer.WriteDelimiter(3, e.PrevKv.Length));
                yield return e.PrevKv;
            }
        }
    }

    private static EncodedEvent Encoded(WatchEvent happened) => new(happened.IsDelete, happened.Kv, happened.PrevKv);
}
