using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using ActorEtcd.Host.Client.Grpc;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ActorEtcd.Host.Server.Api.Gateway;

/// <summary>
/// Transcodes a protobuf message to JSON field by field, with backpressure. Large nested messages are streamed recursively, and large
/// values in pieces, so about <see cref="PieceBytes"/> is buffered. The output matches <see cref="ProtoJsonWriter"/> because fields arrive in
/// declaration order.
/// </summary>
internal sealed class ProtoJsonStream : IDisposable
{
    /// <summary>The size above which a nested message is streamed, and at which buffered JSON is flushed.</summary>
    public const int PieceBytes = 64 * 1024;

    private readonly PipeReader _input;
    private readonly PipeWriter _output;
    private readonly Utf8JsonWriter _json;
    private long _flushed;

    public ProtoJsonStream(PipeReader input, PipeWriter output)
    {
        _input = input;
        _output = output;
        _json = new Utf8JsonWriter(output, GatewayJson.Options);
    }

    /// <summary>Transcodes the message in the next <paramref name="length"/> bytes of the input.</summary>
    /// <exception cref="OperationCanceledException">The client stopped reading the response.</exception>
    public async ValueTask WriteAsync(MessageDescriptor message, long length)
    {
        await WriteMessageAsync(message, length);
        _json.Flush();
    }

    public void Dispose() => _json.Dispose();

    private async ValueTask WriteMessageAsync(MessageDescriptor message, long length)
    {
        FieldDescriptor? list = null;
        _json.WriteStartObject();
        while (length > 0)
        {
            var head = await ReadHeadAsync(length);
            length -= head.Bytes + head.BodyBytes;
            var field = message.FindFieldByNumber(head.Field);
            if (list is not null && field != list)
            {
                _json.WriteEndArray();
                list = null;
            }

            if (field is { IsRepeated: true } && field != list)
            {
                list = field;
                WriteName(message, field);
                _json.WriteStartArray();
            }

            await WriteFieldAsync(message, field, head);
            await FlushIfFullAsync();
        }

        if (list is not null)
        {
            _json.WriteEndArray();
        }

        _json.WriteEndObject();
    }

    private async ValueTask WriteFieldAsync(MessageDescriptor message, FieldDescriptor? field, Head head)
    {
        if (field is { FieldType: FieldType.Message, IsMap: false } && head.BodyBytes > PieceBytes)
        {
            await SkipAsync(head.Bytes);
            if (!field.IsRepeated)
            {
                WriteName(message, field);
            }

            await WriteMessageAsync(field.MessageType, head.BodyBytes);
            return;
        }

        if (field is { FieldType: FieldType.Bytes, IsRepeated: false } && head.BodyBytes > PieceBytes)
        {
            await SkipAsync(head.Bytes);
            WriteName(message, field);
            await WriteBytesAsync(head.BodyBytes);
            return;
        }

        // A single encoded field is itself a valid message, so the generated parser can decode it.
        var buffer = await ReadAsync(head.Bytes + head.BodyBytes);
        if (field is not null)
        {
            var part = ResponseParser.Parse(message, buffer);
            if (field.IsRepeated)
            {
                ProtoJsonWriter.WriteItems(_json, field, field.Accessor.GetValue(part));
            }
            else
            {
                ProtoJsonWriter.WriteField(_json, field, NameOf(message, field), part);
            }
        }

        _input.AdvanceTo(buffer.End);
    }

    private async ValueTask WriteBytesAsync(long count)
    {
        while (count > 0)
        {
            var buffer = await ReadAsync(Math.Min(count, PieceBytes / 2));
            count -= buffer.Length;
            foreach (var part in buffer)
            {
                _json.WriteBase64StringSegment(part.Span, isFinalSegment: false);
            }

            _input.AdvanceTo(buffer.End);
            await FlushIfFullAsync();
        }

        _json.WriteBase64StringSegment([], isFinalSegment: true);
    }

    private void WriteName(MessageDescriptor message, FieldDescriptor field) => _json.WritePropertyName(NameOf(message, field));

    private static JsonEncodedText NameOf(MessageDescriptor message, FieldDescriptor field)
        => ProtoJsonFields.Of(message).InOrder[field.Index].Name;

    private async ValueTask FlushIfFullAsync()
    {
        if (_json.BytesCommitted + _json.BytesPending - _flushed < PieceBytes)
        {
            return;
        }

        _json.Flush();
        _flushed = _json.BytesCommitted;
        if ((await _output.FlushAsync()).IsCompleted)
        {
            throw new OperationCanceledException("the client stopped reading the response");
        }
    }

    private async ValueTask<Head> ReadHeadAsync(long length)
    {
        while (true)
        {
            var result = await _input.ReadAsync();
            if (TryReadHead(result.Buffer, out var head))
            {
                _input.AdvanceTo(result.Buffer.Start);
                return head.Bytes + head.BodyBytes <= length ? head : throw Malformed();
            }

            _input.AdvanceTo(result.Buffer.Start, result.Buffer.End);
            if (result.IsCompleted)
            {
                throw Malformed();
            }
        }
    }

    /// <summary>Reads the next bytes. They remain valid until the input is advanced.</summary>
    private async ValueTask<ReadOnlySequence<byte>> ReadAsync(long count)
    {
        while (true)
        {
            var result = await _input.ReadAsync();
            if (result.Buffer.Length >= count)
            {
                return result.Buffer.Slice(0, count);
            }

            _input.AdvanceTo(result.Buffer.Start, result.Buffer.End);
            if (result.IsCompleted)
            {
                throw Malformed();
            }
        }
    }

    private async ValueTask SkipAsync(long count)
    {
        var buffer = await ReadAsync(count);
        _input.AdvanceTo(buffer.End);
    }

    private static bool TryReadHead(in ReadOnlySequence<byte> buffer, out Head head)
    {
        var reader = new SequenceReader<byte>(buffer);
        head = default;
        if (!TryReadVarint(ref reader, out var tag))
        {
            return false;
        }

        var headBytes = reader.Consumed;
        long body;
        switch (WireFormat.GetTagWireType((uint)tag))
        {
            case WireFormat.WireType.Varint:
                if (!TryReadVarint(ref reader, out _))
                {
                    return false;
                }

                body = reader.Consumed - headBytes;
                break;
            case WireFormat.WireType.Fixed64:
                body = sizeof(ulong);
                break;
            case WireFormat.WireType.Fixed32:
                body = sizeof(uint);
                break;
            case WireFormat.WireType.LengthDelimited:
                if (!TryReadVarint(ref reader, out var length))
                {
                    return false;
                }

                headBytes = reader.Consumed;
                body = length <= int.MaxValue ? (long)length : throw Malformed();
                break;
            default:
                throw Malformed();
        }

        head = new Head(WireFormat.GetTagFieldNumber((uint)tag), headBytes, body);
        return true;
    }

    private static bool TryReadVarint(ref SequenceReader<byte> reader, out ulong value)
    {
        const int BitsMax = 64;
        value = 0;
        for (var shift = 0; shift < BitsMax; shift += 7)
        {
            if (!reader.TryRead(out var next))
            {
                return false;
            }

            value |= (ulong)(next & 0x7f) << shift;
            if (next < 0x80)
            {
                return true;
            }
        }

        throw Malformed();
    }

    private static GrpcStatusException Malformed() => new(StatusCode.Internal, "grpc: malformed response message");

    /// <summary>A field header: the field number, the header length and the payload length.</summary>
    private readonly record struct Head(int Field, long Bytes, long BodyBytes);
}
