using System.Buffers.Binary;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Platform;
using Google.Protobuf;
using Microsoft.Win32.SafeHandles;

namespace ActorEtcd.Host.Member.Standby;

/// <summary>
/// A queue of watch responses in a file, which exists only while the queue has any. At its limit the queue continues at
/// the file's start, because the reader may stay behind for ever. Not thread-safe.
/// </summary>
internal sealed class EventSpool(string path, long bytesMax) : IDisposable
{
    /// <summary>The response's length and its checksum.</summary>
    private const int HeaderBytes = 8;

    /// <summary>The file stays below this part of the free space, so that the copy that it waits for can end.</summary>
    private const int FreeSpaceDivisor = 4;

    private SafeFileHandle? _file;
    private long _head;
    private long _tail;
    private long _limit;

    /// <summary>While the tail is before the head, where the responses after the head end.</summary>
    private long? _wrapAt;

    private bool IsEmpty => _wrapAt is null && _head == _tail;

    /// <exception cref="IOException">The queue is full, or the disk has failed. The queue is unchanged.</exception>
    public void Add(WatchResponse response)
    {
        var frame = new byte[HeaderBytes + response.CalculateSize()];
        var content = frame.AsSpan(HeaderBytes);
        response.WriteTo(content);
        BinaryPrimitives.WriteInt32LittleEndian(frame, content.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(frame.AsSpan(sizeof(int)), Crc32C.Compute(content));

        var end = _tail + frame.Length;
        var isNextStretch = end / SourceSnapshot.FsyncBytes != _tail / SourceSnapshot.FsyncBytes;
        if (_tail == 0 || isNextStretch)
        {
            var free = Preallocation.FreeBytes(Path.GetDirectoryName(path)!) ?? long.MaxValue;
            _limit = Math.Min(bytesMax, (free - SourceSnapshot.SpareBytes) / FreeSpaceDivisor);
        }

        var wraps = _wrapAt is null && end > _limit;
        var start = wraps ? 0 : _tail;
        if ((wraps || _wrapAt is not null) && start + frame.Length > _head)
        {
            throw new IOException($"{path} has reached its limit of {Math.Max(_limit, 0)} bytes");
        }

        _file ??= OwnerOnly.OpenHandle(path, FileMode.Create, FileAccess.ReadWrite);
        RandomAccess.Write(_file, frame, start);
        if (isNextStretch)
        {
            DurableFiles.Fsync(_file);
        }

        (_wrapAt, _tail) = (wraps ? _tail : _wrapAt, start + frame.Length);
    }

    /// <returns>Null if the queue is empty.</returns>
    /// <exception cref="IOException">The file cannot be read, or is corrupt.</exception>
    public WatchResponse? Take()
    {
        if (IsEmpty)
        {
            return null;
        }

        var header = Read(_head, HeaderBytes);
        var content = Read(_head + HeaderBytes, BinaryPrimitives.ReadInt32LittleEndian(header));
        if (Crc32C.Compute(content) != BinaryPrimitives.ReadUInt32LittleEndian(header.AsSpan(sizeof(int))))
        {
            throw Corrupt();
        }

        _head += HeaderBytes + content.Length;
        if (_head == _wrapAt)
        {
            (_head, _wrapAt) = (0, null);
        }

        if (IsEmpty)
        {
            Clear();
        }

        return WatchResponse.Parser.ParseFrom(content);
    }

    public void Dispose() => Clear();

    private void Clear()
    {
        var file = _file;
        (_file, _head, _tail, _wrapAt) = (null, 0, 0, null);
        if (file is not null)
        {
            file.Dispose();
            File.Delete(path);
        }
    }

    private byte[] Read(long offset, int length)
    {
        var bytes = length >= 0 && offset + length <= (_wrapAt ?? _tail) ? new byte[length] : throw Corrupt();
        return RandomAccess.Read(_file!, bytes, offset) == length ? bytes : throw Corrupt();
    }

    private IOException Corrupt() => new($"{path} is corrupt at offset {_head}; check the disk");
}
