using System.Globalization;
using System.Text;
using ActorEtcd.Host.Server.Api.V2;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.Output;

/// <summary>
/// Writes JSON as Go's encoder does for etcd messages: no whitespace, fields in declaration order, zero values omitted by default and
/// bytes in base64.
/// </summary>
internal sealed class JsonText
{
    private readonly StringBuilder _text = new();
    private bool _needsComma;

    public JsonText Begin(string? name = null)
    {
        Name(name);
        _text.Append('{');
        _needsComma = false;
        return this;
    }

    public JsonText End()
    {
        _text.Append('}');
        _needsComma = true;
        return this;
    }

    public JsonText Field(string name, long value, bool always = false) => value == 0 && !always ? this : Raw(name, Number(value));

    public JsonText Field(string name, ulong value, bool always = false) => value == 0 && !always ? this : Raw(name, Number(value));

    public JsonText Field(string name, bool value, bool always = false)
        => !value && !always ? this : Raw(name, value ? "true" : "false");

    public JsonText Field(string name, string value, bool always = false)
        => value.Length == 0 && !always ? this : Raw(name, Quoted(value));

    public JsonText Field(string name, ByteString value) => value.IsEmpty ? this : Raw(name, $"\"{value.ToBase64()}\"");

    public JsonText Field(string name, IEnumerable<string> values)
    {
        string list = string.Join(',', values.Select(Quoted));
        return list.Length == 0 ? this : Raw(name, $"[{list}]");
    }

    /// <summary>Writes an array. An empty one is omitted, or written as null if <paramref name="always"/> is set.</summary>
    public JsonText List<T>(string name, IReadOnlyCollection<T> items, Action<JsonText, T> write, bool always = false)
    {
        return items.Count > 0 ? Array(name, items, write)
            : always ? Raw(name, "null")
            : this;
    }

    /// <summary>Writes an array, even if it is empty.</summary>
    public JsonText Array<T>(string name, IReadOnlyCollection<T> items, Action<JsonText, T> write)
    {
        Name(name);
        return Items(items, write);
    }

    public JsonText Items<T>(IReadOnlyCollection<T> items, Action<JsonText, T> write)
    {
        _text.Append('[');
        _needsComma = false;
        foreach (var item in items)
        {
            write(this, item);
        }

        _text.Append(']');
        _needsComma = true;
        return this;
    }

    public JsonText Raw(string? name, string json)
    {
        Name(name);
        _text.Append(json);
        _needsComma = true;
        return this;
    }

    public override string ToString() => _text.ToString();

    private void Name(string? name)
    {
        if (_needsComma)
        {
            _text.Append(',');
        }

        if (name != null)
        {
            _text.Append('"').Append(name).Append("\":");
        }

        _needsComma = false;
    }

    private static string Number(long value) => value.ToString(CultureInfo.InvariantCulture);

    private static string Number(ulong value) => value.ToString(CultureInfo.InvariantCulture);

    public static string Quoted(string value) => V2Json.Text(value);
}
