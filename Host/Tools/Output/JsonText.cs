using System.Buffers;
using System.Text;
using System.Text.Json;
using ActorEtcd.Host.Server.Api.V2;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.Output;

/// <summary>
/// Writes JSON as Go's encoder does for etcd messages: no whitespace, fields in declaration order, zero values omitted by default and
/// bytes in base64.
/// </summary>
internal sealed class JsonText
{
    private readonly ArrayBufferWriter<byte> _bytes = new();

    // A directory of v2 can be nested to any depth.
    private Utf8JsonWriter Json => field ??= new(_bytes, new JsonWriterOptions { MaxDepth = int.MaxValue });

    public JsonText Begin(string? name = null) => Write(name, static json => json.WriteStartObject());

    public JsonText End() => Write(null, static json => json.WriteEndObject());

    public JsonText Field(string name, long value, bool always = false)
        => value == 0 && !always ? this : Write(name, json => json.WriteNumberValue(value));

    public JsonText Field(string name, ulong value, bool always = false)
        => value == 0 && !always ? this : Write(name, json => json.WriteNumberValue(value));

    public JsonText Field(string name, bool value, bool always = false)
        => !value && !always ? this : Write(name, json => json.WriteBooleanValue(value));

    public JsonText Field(string name, string value, bool always = false)
        => value.Length == 0 && !always ? this : Raw(name, Quoted(value));

    public JsonText Field(string name, ByteString value)
        => value.IsEmpty ? this : Write(name, json => json.WriteBase64StringValue(value.Span));

    public JsonText Field(string name, IEnumerable<string> values)
        => List(name, [.. values], static (JsonText json, string value) => json.Raw(null, Quoted(value)));

    /// <summary>Writes an array. An empty one is omitted, or written as null if <paramref name="always"/> is set.</summary>
    public JsonText List<T>(string name, IReadOnlyCollection<T> items, Action<JsonText, T> write, bool always = false)
    {
        return items.Count > 0 ? Array(name, items, write)
            : always ? Raw(name, "null")
            : this;
    }

    /// <summary>Writes an array, even if it is empty.</summary>
    public JsonText Array<T>(string? name, IReadOnlyCollection<T> items, Action<JsonText, T> write)
    {
        Write(name, static json => json.WriteStartArray());
        foreach (var item in items)
        {
            write(this, item);
        }

        return Write(null, static json => json.WriteEndArray());
    }

    public JsonText Raw(string? name, string text)
        => Write(name, json => json.WriteRawValue(Encoding.UTF8.GetBytes(text), skipInputValidation: true));

    public override string ToString()
    {
        Json.Flush();
        return Encoding.UTF8.GetString(_bytes.WrittenSpan);
    }

    /// <summary>No encoder of .NET escapes the same characters as Go.</summary>
    public static string Quoted(string value) => V2Json.Text(value);

    private JsonText Write(string? name, Action<Utf8JsonWriter> value)
    {
        if (name is not null)
        {
            Json.WritePropertyName(name);
        }

        value(Json);
        return this;
    }
}
