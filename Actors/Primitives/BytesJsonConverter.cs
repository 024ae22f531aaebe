using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorEtcd;

/// <summary>Writes <see cref="Bytes"/> as Base64. Public for the source generator of System.Text.Json.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BytesJsonConverter : JsonConverter<Bytes>
{
    public override Bytes Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        => reader.GetBytesFromBase64();

    public override void Write(Utf8JsonWriter writer, Bytes value, JsonSerializerOptions options)
        => writer.WriteBase64StringValue(value.Span);

    public override Bytes ReadAsPropertyName(
        ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        => Convert.FromBase64String(reader.GetString()!);

    public override void WriteAsPropertyName(Utf8JsonWriter writer, Bytes value, JsonSerializerOptions options)
        => writer.WritePropertyName(Convert.ToBase64String(value.Span));
}
