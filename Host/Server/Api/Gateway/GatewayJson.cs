using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using Google.Protobuf;

namespace ActorEtcd.Host.Server.Api.Gateway;

/// <summary>Serializes response messages as UTF-8 JSON.</summary>
internal static class GatewayJson
{
    public static readonly JavaScriptEncoder Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping;

    public static readonly JsonWriterOptions Options = new() { Encoder = Encoder, SkipValidation = true };

    public static ReadOnlyMemory<byte> Body(IMessage message)
    {
        var buffer = new ArrayBufferWriter<byte>(256);
        Write(buffer, message);
        return buffer.WrittenMemory;
    }

    /// <summary>One message of a response stream.</summary>
    public static ReadOnlyMemory<byte> Line(IMessage message)
    {
        // Base64 takes four bytes for three, so a large value fits without the buffer doubling.
        var line = new ArrayBufferWriter<byte>(512 + (message.CalculateSize() / 2 * 3));
        line.Write("{\"result\":"u8);
        Write(line, message);
        line.Write("}\n"u8);
        return line.WrittenMemory;
    }

    private static void Write(IBufferWriter<byte> output, IMessage message)
    {
        using var json = new Utf8JsonWriter(output, Options);
        ProtoJsonWriter.Write(json, message);
    }
}
