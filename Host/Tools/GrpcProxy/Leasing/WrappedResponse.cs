using System.Runtime.InteropServices;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Wire;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.GrpcProxy.Leasing;

/// <summary>The response to a <see cref="GuardedWrite"/>. The client's part stays encoded.</summary>
/// <param name="Guard">The proxy's part. If it has succeeded, its first response is left empty.</param>
/// <param name="Own">That first response, with the header of the whole.</param>
internal readonly record struct WrappedResponse(TxnResponse Guard, ReadOnlyMemory<byte> Own)
{
    /// <summary>Overwrites a part of the bytes.</summary>
    public static WrappedResponse Parse(ReadOnlyMemory<byte> encoded)
    {
        var fields = new ProtoFields(encoded);
        var reader = new ProtoReader(encoded);
        if (!fields.Bool(TxnResponse.SucceededFieldNumber) || !reader.Seek(TxnResponse.ResponsesFieldNumber))
        {
            return new(TxnResponse.Parser.ParseFrom(encoded.Span), default);
        }

        var operation = new ProtoReader(reader.Bytes());
        var (own, end) = (operation.Next() ? operation.Bytes() : default, reader.Position);
        var guard = TxnResponse.Parser.ParseFrom(encoded.Span[end..]);
        guard.Header = ResponseHeader.Parser.ParseFrom(fields.Bytes(TxnResponse.HeaderFieldNumber).Span);
        var header = new TxnResponse { Header = guard.Header }.ToByteArray();
        guard.Succeeded = true;
        guard.Responses.Insert(0, new());

        // Every response begins with its header. The outer one fits, because it stood further ahead.
        var inner = new ProtoReader(own);
        var skipped = inner.Next() && inner.Field == TxnResponse.HeaderFieldNumber ? Skipped(ref inner) : 0;
        var whole = encoded[(end - own.Length + skipped - header.Length)..end];
        header.CopyTo(MemoryMarshal.AsMemory(whole));
        return new(guard, whole);
    }

    private static int Skipped(ref ProtoReader reader)
    {
        reader.Skip();
        return reader.Position;
    }
}
