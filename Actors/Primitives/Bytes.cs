using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using Newtonsoft.Json;

namespace ActorEtcd;

/// <summary>
/// An immutable byte string with value equality and etcd's key order (unsigned, lexicographic). It does not copy, so the wrapped memory
/// must not be modified.
/// </summary>
/// <remarks>JSON serializers write it as Base64.</remarks>
[System.Text.Json.Serialization.JsonConverter(typeof(BytesJsonConverter))]
[JsonObject(MemberSerialization.OptIn)]
[TypeConverter(typeof(BytesTextConverter))]
public readonly struct Bytes : IEquatable<Bytes>, IComparable<Bytes>
{
    // C# converts a null string or array to a Bytes? that has a value. An empty slice of this array remembers the null.
    private static readonly Bytes Null = new(new byte[1].AsMemory(0, 0));

    // Hyperion stores this field in applications' events, so its name and type are a stored format.
    private readonly ReadOnlyMemory<byte> _memory;

    public Bytes(ReadOnlyMemory<byte> memory) => _memory = memory;

    // Releases up to 0.3.0 wrote no content.
    [JsonConstructor]
    private Bytes(string? base64) => _memory = base64 is null ? default : Convert.FromBase64String(base64);

    public static Bytes Empty => default;

    public ReadOnlyMemory<byte> Memory => _memory;

    public ReadOnlySpan<byte> Span => _memory.Span;

    public int Length => _memory.Length;

    public bool IsEmpty => _memory.IsEmpty;

    /// <summary>Whether this was converted from a null string or array. In every other respect it equals <see cref="Empty"/>.</summary>
    internal bool IsNull => _memory.Equals(Null._memory);

    // For Akka's default serializer. A converter would omit the type name, which a message of its own needs.
    [JsonProperty]
    private string Base64 => Convert.ToBase64String(_memory.Span);

    /// <summary>Wraps the array. Null is stored as an empty value; as an expected value it means that the key is missing.</summary>
    public static implicit operator Bytes([AllowNull] byte[] bytes) => bytes is null ? Null : new(bytes);

    public static implicit operator Bytes(ReadOnlyMemory<byte> memory) => new(memory);

    /// <summary>Encodes the text as UTF-8. Null is stored as an empty value; as an expected value it means that the key is missing.</summary>
    public static implicit operator Bytes(string? text) => text is null ? Null : FromUtf8(text);

    public static bool operator ==(Bytes left, Bytes right) => left.Equals(right);

    public static bool operator !=(Bytes left, Bytes right) => !left.Equals(right);

    public static bool operator <(Bytes left, Bytes right) => left.CompareTo(right) < 0;

    public static bool operator <=(Bytes left, Bytes right) => left.CompareTo(right) <= 0;

    public static bool operator >(Bytes left, Bytes right) => left.CompareTo(right) > 0;

    public static bool operator >=(Bytes left, Bytes right) => left.CompareTo(right) >= 0;

    public static Bytes FromUtf8(string text) => Encoding.UTF8.GetBytes(text);

    public bool Equals(Bytes other) => _memory.Span.SequenceEqual(other._memory.Span);

    public override bool Equals(object? obj) => obj is Bytes other && Equals(other);

    public override int GetHashCode()
    {
        var hash = new HashCode();
        hash.AddBytes(_memory.Span);
        return hash.ToHashCode();
    }

    public int CompareTo(Bytes other) => _memory.Span.SequenceCompareTo(other._memory.Span);

    public byte[] ToArray() => _memory.ToArray();

    public override string ToString() => Encoding.UTF8.GetString(_memory.Span);

    /// <summary>For messages: the beginning in quotes, with escapes for control characters.</summary>
    internal string Quoted()
    {
        const int BytesMax = 200;
        var text = Problems.PrintableText.Line(Encoding.UTF8.GetString(Span[..Math.Min(Length, BytesMax)]));
        return Length > BytesMax ? $"\"{text}\"..." : $"\"{text}\"";
    }

    /// <summary>Rejects a null where treating it as empty would select other keys than the caller meant.</summary>
    internal Bytes NotNull(string parameter) => IsNull ? throw new ArgumentNullException(parameter) : this;
}
