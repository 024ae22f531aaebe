using System.ComponentModel;
using System.Text.Json.Serialization;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>A single key, a prefix or an interval of keys.</summary>
public readonly record struct EtcdRange
{
    /// <summary>For serializers. Use <see cref="Key"/>, <see cref="Prefix"/> or <see cref="Between"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [JsonConstructor]
    public EtcdRange(Bytes start, Bytes end)
    {
        Start = start;
        End = end;
    }

    /// <summary>All keys. etcd writes the end of the key space as one zero byte, and its beginning likewise.</summary>
    public static EtcdRange All { get; } = new(new byte[1], new byte[1]);

    /// <summary>The first key.</summary>
    public Bytes Start { get; }

    /// <summary>The exclusive end: empty for a single key, one zero byte for no upper bound.</summary>
    public Bytes End { get; }

    public static implicit operator EtcdRange(string key) => Key(key);

    public static implicit operator EtcdRange(Bytes key) => Key(key);

    /// <summary>A single key.</summary>
    public static EtcdRange Key(Bytes key) => new(key, default);

    /// <summary>The keys from <paramref name="start"/>, inclusive, to <paramref name="end"/>, exclusive.</summary>
    /// <exception cref="ArgumentNullException">A bound is a null string or array.</exception>
    public static EtcdRange Between(Bytes start, Bytes end) => new(start.NotNull(nameof(start)), end.NotNull(nameof(end)));

    /// <summary>The keys that start with the prefix. An empty prefix selects all keys.</summary>
    /// <exception cref="ArgumentNullException">The prefix is a null string or array.</exception>
    public static EtcdRange Prefix(Bytes prefix)
    {
        if (prefix.NotNull(nameof(prefix)).IsEmpty)
        {
            return All;
        }

        // The prefix with its last byte raised by one; bytes that cannot be raised are left out.
        var length = prefix.Length;
        while (length > 0 && prefix.Span[length - 1] == byte.MaxValue)
        {
            length--;
        }

        if (length == 0)
        {
            return new EtcdRange(prefix, new byte[1]);
        }

        var end = prefix.Span[..length].ToArray();
        end[^1]++;
        return new EtcdRange(prefix, end);
    }
}
