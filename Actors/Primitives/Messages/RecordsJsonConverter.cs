using System.Collections.Immutable;
using Newtonsoft.Json;

namespace ActorEtcd.Messages;

/// <summary>Writes a result's encoded key-values for Akka's default serializer, which skips their content.</summary>
internal sealed class RecordsJsonConverter : JsonConverter
{
    public override bool CanConvert(Type objectType) => true;

    public override void WriteJson(JsonWriter writer, object? value, JsonSerializer serializer)
    {
        if (value is ImmutableArray<ReadOnlyMemory<byte>> records)
        {
            writer.WriteStartArray();
            foreach (var record in records)
            {
                writer.WriteValue(record.ToArray());
            }

            writer.WriteEndArray();
        }
        else
        {
            writer.WriteValue(((ReadOnlyMemory<byte>?)value)?.ToArray());
        }
    }

    public override object? ReadJson(
        JsonReader reader, Type objectType, object? existingValue, JsonSerializer serializer)
    {
        if (reader.Value is string base64)
        {
            return new ReadOnlyMemory<byte>(Convert.FromBase64String(base64));
        }

        var records = ImmutableArray.CreateBuilder<ReadOnlyMemory<byte>>();
        if (reader.TokenType == JsonToken.StartArray)
        {
            while (reader.ReadAsString() is { } record)
            {
                records.Add(Convert.FromBase64String(record));
            }
        }
        else
        {
            // Releases up to 0.3.0 wrote an object without the content.
            reader.Skip();
        }

        return objectType == typeof(ReadOnlyMemory<byte>?) ? null : records.DrainToImmutable();
    }
}
