using Google.Protobuf;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>
/// Caches range responses for serializable reads (etcd: <c>grpcproxy/cache</c>). Invariant: no response is served whose
/// read started before an overlapping write through this proxy completed, or more than <see cref="AgeMax"/> ago.
/// </summary>
internal sealed class RangeCache(int entriesMax, long bytesMax, TimeProvider time)
{
    /// <summary>Bounds what the proxy cannot see: expired leases, and writes and compactions that bypass it.</summary>
    public static readonly TimeSpan AgeMax = TimeSpan.FromSeconds(1);

    private const int EntryBytesMax = 1 << 20;
    private const int WritesRemembered = 1024;

    private readonly Lock _gate = new();
    private readonly Dictionary<ByteString, Entry> _entries = [];
    private readonly LinkedList<Entry> _byUse = [];
    private readonly Dictionary<ByteString, HashSet<Entry>> _points = [];
    private readonly HashSet<Entry> _ranges = [];
    private readonly KeyInterval[] _writes = new KeyInterval[WritesRemembered];
    private long _writeCount;
    private long _bytes;
    private long _compactedAt;

    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _entries.Count;
            }
        }
    }

    /// <summary>Marks the start of a read, to be passed to <see cref="Add"/>.</summary>
    public ReadStart Begin()
    {
        lock (_gate)
        {
            return new(_writeCount, time.GetTimestamp());
        }
    }

    public bool IsCompacted(long revision)
    {
        lock (_gate)
        {
            return revision > 0 && revision < _compactedAt;
        }
    }

    public byte[]? Find(ByteString request)
    {
        lock (_gate)
        {
            if (!_entries.TryGetValue(request, out var entry))
            {
                return null;
            }

            if (time.GetElapsedTime(entry.RequestedAt) >= AgeMax)
            {
                Remove(entry);
                return null;
            }

            _byUse.Remove(entry.Use);
            _byUse.AddFirst(entry.Use);
            return entry.Response;
        }
    }

    public void Add(ByteString request, KeyInterval keys, long revision, ReadOnlySpan<byte> response, ReadStart begun)
    {
        if (response.Length > EntryBytesMax)
        {
            return;
        }

        lock (_gate)
        {
            if (revision > 0 ? revision <= _compactedAt : IsOvertaken(keys, begun.Writes))
            {
                return;
            }

            if (_entries.TryGetValue(request, out var former))
            {
                Remove(former);
            }

            var entry = new Entry(request, keys, response.ToArray(), begun.At);
            _entries.Add(entry.Key, entry);
            entry.Use = _byUse.AddFirst(entry);
            _bytes += entry.Size;
            if (revision <= 0)
            {
                // Only reads of the current revision need invalidation; history never changes.
                Index(entry);
            }

            while (_entries.Count > entriesMax || _bytes > bytesMax)
            {
                Remove(_byUse.Last!.Value);
            }
        }
    }

    /// <summary>Removes the entries that overlap the keys. Called before and after each write.</summary>
    public void Invalidate(KeyInterval keys)
    {
        lock (_gate)
        {
            _writes[_writeCount % WritesRemembered] = keys;
            _writeCount++;
            if (keys.IsPoint && _points.TryGetValue(keys.Key, out var same))
            {
                RemoveAll(same);
            }
            else if (!keys.IsPoint)
            {
                foreach (var point in _points.Where(point => keys.Contains(point.Key)).ToArray())
                {
                    RemoveAll(point.Value);
                }
            }

            if (_ranges.Count > 0)
            {
                RemoveAll(_ranges.Where(entry => entry.Keys.Overlaps(keys)));
            }
        }
    }

    public void Compact(long revision)
    {
        lock (_gate)
        {
            _compactedAt = Math.Max(_compactedAt, revision);
        }
    }

    private bool IsOvertaken(KeyInterval keys, long begun)
    {
        if (_writeCount - begun > WritesRemembered)
        {
            return true;
        }

        for (var write = begun; write < _writeCount; write++)
        {
            if (_writes[write % WritesRemembered].Overlaps(keys))
            {
                return true;
            }
        }

        return false;
    }

    private void Index(Entry entry)
    {
        if (!entry.Keys.IsPoint)
        {
            _ranges.Add(entry);
            return;
        }

        if (!_points.TryGetValue(entry.Keys.Key, out var same))
        {
            _points.Add(entry.Keys.Key, same = []);
        }

        same.Add(entry);
    }

    private void RemoveAll(IEnumerable<Entry> entries)
    {
        foreach (var entry in entries.ToArray())
        {
            Remove(entry);
        }
    }

    private void Remove(Entry entry)
    {
        _entries.Remove(entry.Key);
        _byUse.Remove(entry.Use);
        _bytes -= entry.Size;
        _ranges.Remove(entry);
        if (_points.TryGetValue(entry.Keys.Key, out var same) && same.Remove(entry) && same.Count == 0)
        {
            _points.Remove(entry.Keys.Key);
        }
    }

    /// <param name="Writes">The number of writes so far.</param>
    /// <param name="At">A timestamp.</param>
    public readonly record struct ReadStart(long Writes, long At);

    private sealed class Entry(ByteString key, KeyInterval keys, byte[] response, long requestedAt)
    {
        public long RequestedAt => requestedAt;

        public ByteString Key => key;

        public KeyInterval Keys => keys;

        public byte[] Response => response;

        public long Size => response.Length + key.Length + 256;

        public LinkedListNode<Entry> Use { get; set; } = null!;
    }
}
