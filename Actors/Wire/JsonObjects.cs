using System.Buffers;
using System.Text.Json;

namespace ActorEtcd.Wire;

/// <summary>Writes a JSON object as UTF-8.</summary>
internal static class JsonObjects
{
    public static ReadOnlyMemory<byte> Encode(Action<Utf8JsonWriter> writeFields, JsonWriterOptions options = default)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(buffer, options);
        json.WriteStartObject();
        writeFields(json);
        json.WriteEndObject();
        json.Flush();
        return buffer.WrittenMemory;
    }
}
