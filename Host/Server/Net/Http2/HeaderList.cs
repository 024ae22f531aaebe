using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace ActorEtcd.Host.Server.Net.Http2;

/// <summary>An ordered list of headers. A call has few, so a linear search is faster and smaller than a hash table.</summary>
internal sealed class HeaderList : IHeaderDictionary
{
    private const int CapacityMin = 4;

    private KeyValuePair<string, StringValues>[] _fields;

    public HeaderList(int capacity = 0) => _fields = capacity == 0 ? [] : new KeyValuePair<string, StringValues>[capacity];

    public int Count { get; private set; }

    /// <summary>Whether the list is shared and must not be changed.</summary>
    public bool IsReadOnly { get; init; }

    public ReadOnlySpan<KeyValuePair<string, StringValues>> Fields => _fields.AsSpan(0, Count);

    public ICollection<string> Keys => [.. this.Select(static header => header.Key)];

    public ICollection<StringValues> Values => [.. this.Select(static header => header.Value)];

    public long? ContentLength
    {
        get => long.TryParse(this[HeaderNames.ContentLength].ToString(), CultureInfo.InvariantCulture, out long length) ? length : null;
        set => this[HeaderNames.ContentLength] = value?.ToString(CultureInfo.InvariantCulture);
    }

    public StringValues this[string key]
    {
        get => TryGetValue(key, out StringValues value) ? value : StringValues.Empty;
        set
        {
            RequireOwn();
            int at = IndexOf(key);
            if (value.Count == 0)
            {
                RemoveAt(at);
            }
            else if (at >= 0)
            {
                _fields[at] = new KeyValuePair<string, StringValues>(key, value);
            }
            else
            {
                Append(key, value);
            }
        }
    }

    /// <summary>Appends a value to a header, keeping its existing values.</summary>
    public void Join(string key, string value)
    {
        int at = IndexOf(key);
        if (at < 0)
        {
            Append(key, value);
            return;
        }

        _fields[at] = new KeyValuePair<string, StringValues>(key, StringValues.Concat(_fields[at].Value, value));
    }

    public bool TryGetValue(string key, [MaybeNullWhen(false)] out StringValues value)
    {
        int at = IndexOf(key);
        value = at < 0 ? StringValues.Empty : _fields[at].Value;
        return at >= 0;
    }

    public bool ContainsKey(string key) => IndexOf(key) >= 0;

    public void Add(string key, StringValues value)
    {
        RequireOwn();
        if (ContainsKey(key))
        {
            throw new ArgumentException($"The header {key} already exists.", nameof(key));
        }

        Append(key, value);
    }

    public bool Remove(string key)
    {
        RequireOwn();
        int at = IndexOf(key);
        RemoveAt(at);
        return at >= 0;
    }

    public void Clear()
    {
        RequireOwn();
        _fields.AsSpan(0, Count).Clear();
        Count = 0;
    }

    /// <summary>Returns a mutable copy.</summary>
    public HeaderList Copy()
    {
        var copy = new HeaderList(Count + 1) { Count = Count };
        Fields.CopyTo(copy._fields);
        return copy;
    }

    public void Add(KeyValuePair<string, StringValues> item) => Add(item.Key, item.Value);

    public bool Contains(KeyValuePair<string, StringValues> item) => TryGetValue(item.Key, out StringValues value) && value == item.Value;

    public bool Remove(KeyValuePair<string, StringValues> item) => Contains(item) && Remove(item.Key);

    public void CopyTo(KeyValuePair<string, StringValues>[] array, int arrayIndex) => Fields.CopyTo(array.AsSpan(arrayIndex));

    public IEnumerator<KeyValuePair<string, StringValues>> GetEnumerator() => _fields.Take(Count).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private int IndexOf(string key)
    {
        for (int at = 0; at < Count; at++)
        {
            string name = _fields[at].Key;
            if (name.Length == key.Length && (ReferenceEquals(name, key) || name.Equals(key, StringComparison.OrdinalIgnoreCase)))
            {
                return at;
            }
        }

        return -1;
    }

    private void Append(string key, StringValues value)
    {
        if (Count == _fields.Length)
        {
            Array.Resize(ref _fields, Math.Max(CapacityMin, Count * 2));
        }

        _fields[Count++] = new KeyValuePair<string, StringValues>(key, value);
    }

    private void RemoveAt(int at)
    {
        if (at >= 0)
        {
            _fields.AsSpan((at + 1)..Count).CopyTo(_fields.AsSpan(at));
            _fields[--Count] = default;
        }
    }

    private void RequireOwn()
    {
        if (IsReadOnly)
        {
            throw new InvalidOperationException("The headers of a gRPC call are shared and cannot be changed.");
        }
    }
}
