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
/// <param name="output">Receives a long text in pieces, and the rest at <see cref="EndLine"/>; null to keep it.</param>
internal sealed class JsonText(CtlWriter? output = null)
{
    private const int PieceBytes = 64 << 10;

    private readonly ArrayBufferWriter<byte> _bytes = new();

    // A directory of v2 can be nested to any depth.
    private Utf8JsonWriter Json => field ??= new(_bytes, new JsonWriterOptions { MaxDepth = int.MaxValue });

    public JsonText Begin(string? name = null) => Write(name, static json => json.WriteStartObject());

    public JsonText End() => Write(null, static json => json.WriteEndObject());

    public JsonText Field(string name, long value, bool always = false)
        => value == 0 && !always ? this : Write(name, value, static (json, value) => json.WriteNumberValue(value));

    public JsonText Field(string name, ulong value, bool always = false)
        => value == 0 && !always ? this : Write(name, value, static (json, value) => json.WriteNumberValue(value));

    public JsonText Field(string name, bool value, bool always = false)
        => !value && !always ? this : Write(name, value, static (json, value) => json.WriteBooleanValue(value));

    public JsonText Field(string name, string value, bool always = false)
        => value.Length == 0 && !always ? this : Raw(name, Quoted(value));

    public JsonText Field(string name, ByteString value)
        => value.IsEmpty ? this : Write(name, value, static (json, value) => json.WriteBase64StringValue(value.Span));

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
            if (_bytes.WrittenCount + Json.BytesPending >= PieceBytes)
            {
                PassOn();
            }
        }

        return Write(null, static json => json.WriteEndArray());
    }

    public JsonText Raw(string? name, string text)
        => Write(name, json => json.WriteRawValue(Encoding.UTF8.GetBytes(text), skipInputValidation: true));

    public void EndLine()
    {
        PassOn();
        output?.Write("\n"u8);
    }

    public override string ToString()
    {
        Json.Flush();
        return Encoding.UTF8.GetString(_bytes.WrittenSpan);
    }

    /// <summary>No encoder of .NET escapes the same characters as Go.</summary>
    public static string Quoted(string value) => V2Json.Text(value);

    private void PassOn()
    {
        if (output is not null)
        {
            Json.Flush();
            output.Write(_bytes.WrittenSpan);
            _bytes.ResetWrittenCount();
        }
    }

    private JsonText Write(string? name, Action<Utf8JsonWriter> write)
        => Write(name, write, static (json, write) => write(json));

    private JsonText Write<T>(string? name, T value, Action<Utf8JsonWriter, T> write)
    {
        if (name is not null)
        {
            Json.WritePropertyName(name);
        }

        write(Json, value);
        return this;
    }
}
