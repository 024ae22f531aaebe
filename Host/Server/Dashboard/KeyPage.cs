using System.Text.Json;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Protos.Mvccpb;
using Google.Protobuf;

namespace ActorEtcd.Host.Server.Dashboard;

/// <summary>Builds one page of the key browser from a series of range requests.</summary>
internal sealed class KeyPage
{
    private const byte Slash = (byte)'/';

    private readonly byte[] _prefix;
    private readonly byte[] _end;
    private readonly bool _isList;
    private byte[] _from;
    private byte[] _last = [];
    private int _width = short.MaxValue;
    private int _written;
    private long? _count;
    private long _revision;

    public KeyPage(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> from, bool isList = false)
    {
        _isList = isList;
        _prefix = prefix.ToArray();
        var start = prefix.Length == 0 ? [0] : _prefix;
        _end = After(prefix);
        IsFirst = from.SequenceCompareTo(start) <= 0;
        _from = IsFirst ? start : from.ToArray();
        if (!IsFirst && from.StartsWith(prefix))
        {
            // The cursor without its last byte is the last name on the previous page.
            _last = _from[..^1];
        }
    }

    /// <summary>Whether this is the first page of the prefix. Only the first page reports the key count.</summary>
    public bool IsFirst { get; }

    public List<(ByteString Name, KeyValue? Key)> Entries { get; } = [];

    public bool IsComplete { get; private set; }

    /// <summary>Whether a name under the prefix is known, so that <see cref="Next"/> can search a narrow range after it.</summary>
    public bool HasName => _last.Length > _prefix.Length;

    /// <summary>The first key in the store; null if the store is empty or this page did not read from its start.</summary>
    public ByteString? First { get; private set; }

    /// <summary>The start key of the next page.</summary>
    public ReadOnlySpan<byte> From => _from;

    /// <summary>Builds a request for the rest of the prefix. etcd counts every key in that range, so it can be slow.</summary>
    public RangeRequest Rest(int limit) => Until(_end, limit);

    /// <summary>Builds a request for a narrow range after the last name.</summary>
    public RangeRequest Next(int limit) => Until(Narrow(), limit);

    /// <summary>
    /// Builds a request for a narrow range that probably holds the first names: the next letter or digit after the prefix. With an
    /// empty prefix, where most keys start alike, the range extends to <paramref name="seen"/>, the store's last known first key.
    /// Returns null when no candidate range is left.
    /// </summary>
    public RangeRequest? Guess(ByteString seen, int limit)
    {
        if (_prefix.Length == 0)
        {
            return seen.Span.SequenceCompareTo(_from) >= 0 ? Until([.. seen.Span, 0], limit) : null;
        }

        var letter = _from.Length > _prefix.Length ? Math.Max(_from[_prefix.Length], (byte)'0') : (byte)'0';
        return letter > 'z' || !_from.AsSpan().StartsWith(_prefix) ? null : Until([.. _prefix, (byte)(letter + 1)], limit);
    }

    /// <summary>Merges a range response into the page, skipping keys that a concurrent request has already covered.</summary>
    public void Take(RangeRequest range, RangeResponse response)
    {
        _revision = response.Header.Revision;
        var until = range.RangeEnd.Span;
        var isAtEnd = until.SequenceEqual(_end);
        if (IsFirst && range.Key.Span.SequenceEqual(_prefix.Length == 0 ? [0] : _prefix))
        {
            _count = isAtEnd ? response.Count : _count;
            First = _prefix.Length == 0 && response.Kvs.Count > 0 ? response.Kvs[0].Key : First;
        }

        foreach (var key in response.Kvs)
        {
            var name = key.Key.Span;
            if (name.SequenceCompareTo(_from) < 0)
            {
                continue;
            }

            if (FolderOf(name) is { } folder)
            {
                Entries.Add((ByteString.CopyFrom(folder), null));
                _last = folder[..^1];
                _from = After(folder);
            }
            else
            {
                Entries.Add((key.Key, key));
                _last = name.ToArray();
                _from = [.. name, 0];
            }
        }

        IsComplete |= isAtEnd && !response.More;
        if (response.More)
        {
            _width++;
        }
        else if (!isAtEnd)
        {
            _width = Math.Max(1, _width - 1);
            if (_from.AsSpan().SequenceCompareTo(until) < 0)
            {
                _from = until.ToArray();
            }
        }
    }

    /// <summary>Writes the entries added since the previous call.</summary>
    /// <param name="isLast">Whether this is the last part of the response.</param>
    public void Write(Utf8JsonWriter json, bool isLast)
    {
        json.WriteString("revision", _revision.ToString(System.Globalization.CultureInfo.InvariantCulture));
        if (_count is { } count)
        {
            // The number of keys under the prefix. A separate count request would cost etcd as much as the page itself.
            json.WriteString("count", count.ToString(System.Globalization.CultureInfo.InvariantCulture));
        }

        json.WriteStartArray("entries");
        for (; _written < Entries.Count; _written++)
        {
            var (name, key) = Entries[_written];
            json.WriteStartObject();
            if (key is null)
            {
                json.WriteBase64String("folder", name.Span);
            }
            else
            {
                json.WriteMessage("kv", key);
            }

            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteBase64String("next", _from);
        if (isLast)
        {
            json.WriteBoolean("hasMore", !IsComplete);
        }
    }

    /// <summary>Returns the exclusive range end of a prefix. A single zero byte means the end of the keyspace.</summary>
    internal static byte[] After(ReadOnlySpan<byte> prefix)
    {
        var last = prefix.LastIndexOfAnyExcept(byte.MaxValue);
        if (last < 0)
        {
            return [0];
        }

        var end = prefix[..(last + 1)].ToArray();
        end[last]++;
        return end;
    }

    private RangeRequest Until(byte[] end, int limit) => new()
    {
        Key = ByteString.CopyFrom(_from),
        RangeEnd = ByteString.CopyFrom(end),
        Limit = limit,
        KeysOnly = true,
    };

    // Leading slashes are part of the name: "/registry/a" is in the folder "/registry/", not in "/".
    private byte[]? FolderOf(ReadOnlySpan<byte> name)
    {
        if (_isList)
        {
            return null;
        }

        var rest = name[_prefix.Length..];
        var first = rest.IndexOfAnyExcept(Slash);
        var slash = first < 0 ? -1 : rest[first..].IndexOf(Slash);
        return slash < 0 ? null : name[..(_prefix.Length + first + slash + 1)].ToArray();
    }

    // Adjacent names usually share a prefix. The next range covers the names that share the first _width bytes with the last name, plus
    // the next sibling of that prefix. The range widens when this would not advance past _from.
    private byte[] Narrow()
    {
        for (_width = Math.Min(_width, _last.Length - _prefix.Length); _width > 0; _width--)
        {
            var until = After(_last.AsSpan(0, _prefix.Length + _width));
            until = until.AsSpan().SequenceEqual(_end) ? until : After(until);
            if (until.AsSpan().SequenceCompareTo(_from) > 0)
            {
                return until;
            }
        }

        return _end;
    }
}
