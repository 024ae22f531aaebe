using System.Buffers.Binary;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace ActorEtcd.Persistence.Bbolt;

/// <summary>
/// Reads a bbolt database that is not being written. The file is untrusted: any defect throws <see cref="BboltCorruptedException"/>, and
/// memory use is bounded by the page size limits. Not thread-safe.
/// </summary>
internal sealed class BboltReader : IDisposable
{
    /// <summary>The largest leaf with its overflow that is read; etcd's values are a few megabytes at most.</summary>
    private const long LeafBytesMax = 512L * 1024 * 1024;

    /// <summary>The largest branch, of which one for each level is held at once. Only very long keys make one overflow.</summary>
    private const long BranchBytesMax = 4 * 1024 * 1024;

    /// <summary>Each level at least doubles the content, so a valid file is never this deep.</summary>
    private const int DepthMax = 32;

    private readonly SafeFileHandle _handle;
    private readonly string _path;
    private readonly long _fileLength;
    private readonly BboltMeta _meta;
    private readonly SortedDictionary<string, BucketRoot> _buckets = new(StringComparer.Ordinal);

    private BboltReader(SafeFileHandle handle, string path, long fileLength)
    {
        _handle = handle;
        _path = path;
        _fileLength = fileLength;
        _meta = ReadMeta();
        ReadBuckets();
    }

    /// <summary>The file that is read.</summary>
    public string Path => _path;

    /// <summary>The size of the database in bytes, which a trailer may follow in the file.</summary>
    public long Length => (long)_meta.Pages * _meta.PageSize;

    /// <summary>The names of the buckets, in order.</summary>
    public IReadOnlyCollection<string> Buckets => _buckets.Keys;

    /// <exception cref="BboltCorruptedException">The file is not a bbolt database.</exception>
    /// <exception cref="IOException">It cannot be read.</exception>
    public static BboltReader Open(string path)
    {
        // A conversion moves the file while it is open.
        var handle = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete);
        try
        {
            return new BboltReader(handle, path, RandomAccess.GetLength(handle));
        }
        catch
        {
            handle.Dispose();
            throw;
        }
    }

    /// <summary>The bucket's items in key order, validated as they are read; empty if the bucket does not exist.</summary>
    /// <param name="bucket">The bucket's name.</param>
    /// <param name="reusesMemory">Whether the next item may overwrite the bytes of this one.</param>
    /// <exception cref="BboltCorruptedException">A page is corrupt.</exception>
    public IEnumerable<BboltItem> Items(string bucket, bool reusesMemory = false)
    {
        if (!_buckets.TryGetValue(bucket, out var root))
        {
            yield break;
        }

        foreach (var (page, index) in Walk(root.Inline ?? ReadRoot(root.Page), reusesMemory))
        {
            if (page.IsBucket(index))
            {
                throw Corrupted(page.Offset, $"unexpected nested bucket in bucket {bucket}");
            }

            yield return new BboltItem(page.Key(index), page.Value(index)) { Offset = page.ValueOffset(index) };
        }
    }

    /// <summary>The value of one key, or null. Reads the bucket up to the key, so it is for small buckets.</summary>
    public ReadOnlyMemory<byte>? Find(string bucket, string key)
    {
        var wanted = Encoding.UTF8.GetBytes(key);
        foreach (var item in Items(bucket))
        {
            if (item.Key.Span.SequenceEqual(wanted))
            {
                return item.Value;
            }
        }

        return null;
    }

    public void Dispose() => _handle.Dispose();

    private BboltMeta ReadMeta()
    {
        byte[] buffer = [];
        var start = ReadBytes(0, (int)Math.Min(_fileLength, BboltMeta.SearchLength), ref buffer);
        var meta = BboltMeta.Find(start.Span)
            ?? throw Corrupted(0, "both meta pages are invalid; this may not be a bbolt database");
        if (meta.Pages < BboltFormat.MetaPages + 1 || meta.Pages > (ulong)(_fileLength / meta.PageSize))
        {
            throw Corrupted(
                _fileLength,
                $"the file is truncated to {_fileLength} bytes, expected {meta.Pages} pages of {meta.PageSize} bytes");
        }

        return meta;
    }

    private void ReadBuckets()
    {
        foreach (var (page, index) in Walk(ReadRoot(_meta.RootPage), reusesMemory: false))
        {
            if (!page.IsBucket(index))
            {
                throw Corrupted(page.Offset, "the root holds an item that is not a bucket");
            }

            var name = Encoding.UTF8.GetString(page.Key(index).Span);
            _buckets[name] = RootOf(page.Value(index), page.ValueOffset(index));
        }
    }

    private BucketRoot RootOf(ReadOnlyMemory<byte> value, long offset)
    {
        if (value.Length < BboltFormat.BucketSize)
        {
            throw Corrupted(offset, $"invalid bucket length {value.Length}");
        }

        var root = BinaryPrimitives.ReadUInt64LittleEndian(value.Span);
        if (root != 0)
        {
            return new BucketRoot(root, Inline: null);
        }

        var inline = BboltPage.Parse(_path, offset + BboltFormat.BucketSize, value[BboltFormat.BucketSize..]);
        return inline.IsLeaf ? new BucketRoot(0, inline) : throw Corrupted(inline.Offset, "an inline bucket has branches");
    }

    /// <summary>Enumerates all leaf elements below a page. Keys must increase strictly, which also detects cycles.</summary>
    private IEnumerable<(BboltPage Page, int Index)> Walk(BboltPage root, bool reusesMemory)
    {
        var path = new Stack<(BboltPage Page, int Next)>();
        path.Push((root, 0));
        ReadOnlyMemory<byte>? previous = null;
        byte[] buffer = [];
        while (path.TryPop(out var top))
        {
            var (page, next) = top;
            if (page.IsLeaf)
            {
                for (var index = 0; index < page.Count; index++)
                {
                    var key = page.Key(index);
                    if (previous is { } before && before.Span.SequenceCompareTo(key.Span) >= 0)
                    {
                        throw Corrupted(page.Offset, $"key {index} of the page is out of order");
                    }

                    // The next leaf may overwrite this one.
                    previous = index == page.Count - 1 ? key.ToArray() : key;
                    yield return (page, index);
                }
            }
            else if (next < page.Count)
            {
                buffer = reusesMemory ? buffer : [];
                path.Push((page, next + 1));
                path.Push((ReadChild(page, next, path.Count, ref buffer), 0));
            }
        }
    }

    private BboltPage ReadChild(BboltPage parent, int index, int depth, ref byte[] buffer)
    {
        if (depth >= DepthMax)
        {
            throw Corrupted(parent.Offset, $"the tree is too deep: {depth} levels");
        }

        var child = ReadPage(parent.Child(index), parent.Offset, ref buffer);
        if (child.Count == 0 || child.Key(0).Span.SequenceCompareTo(parent.Key(index).Span) < 0)
        {
            throw Corrupted(child.Offset, $"the page does not match element {index} of its parent branch at {parent.Offset}");
        }

        return child;
    }

    private BboltPage ReadRoot(ulong id)
    {
        byte[] buffer = [];
        return ReadPage(id, from: 0, ref buffer);
    }

    // Only a leaf stays in the buffer, because a branch is needed while its children are read.
    private BboltPage ReadPage(ulong id, long from, ref byte[] buffer)
    {
        if (id < BboltFormat.MetaPages || id >= _meta.Pages)
        {
            throw Corrupted(from, $"reference to page {id}, but the file has {_meta.Pages} pages");
        }

        var offset = (long)id * _meta.PageSize;
        var bytes = ReadBytes(offset, _meta.PageSize, ref buffer);
        var ownId = BinaryPrimitives.ReadUInt64LittleEndian(bytes.Span);
        var overflow = BinaryPrimitives.ReadUInt32LittleEndian(bytes.Span[12..]);
        if (ownId != id)
        {
            throw Corrupted(offset, $"page {id} has the id {ownId} in its header");
        }

        var length = (1L + overflow) * _meta.PageSize;
        var isLeaf = BinaryPrimitives.ReadUInt16LittleEndian(bytes.Span[8..]) == BboltFormat.LeafFlag;
        if (overflow >= _meta.Pages - id || length > (isLeaf ? LeafBytesMax : BranchBytesMax))
        {
            throw Corrupted(offset, $"page {id} has {overflow} overflow pages, but the file has {_meta.Pages} pages");
        }

        bytes = overflow == 0 ? bytes : ReadBytes(offset, (int)length, ref buffer);
        return BboltPage.Parse(_path, offset, isLeaf ? bytes : bytes.ToArray());
    }

    private ReadOnlyMemory<byte> ReadBytes(long offset, int length, ref byte[] buffer)
    {
        buffer = buffer.Length < length ? new byte[length] : buffer;
        var read = 0;
        while (read < length)
        {
            var count = RandomAccess.Read(_handle, buffer.AsSpan(read..length), offset + read);
            if (count == 0)
            {
                throw Corrupted(offset + read, "the file ends inside a page");
            }

            read += count;
        }

        return buffer.AsMemory(0, length);
    }

    private BboltCorruptedException Corrupted(long offset, string reason) => new(_path, offset, reason);

    private sealed record BucketRoot(ulong Page, BboltPage? Inline);
}
