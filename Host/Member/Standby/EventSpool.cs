using System.Buffers.Binary;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Platform;
using Google.Protobuf;
using Microsoft.Win32.SafeHandles;

namespace ActorEtcd.Host.Member.Standby;

/// <summary>A queue of watch responses in a file, which exists only while the queue has any. Not thread-safe.</summary>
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

        if (end > _limit)
        {
            throw new IOException($"{path} has reached its limit of {Math.Max(_limit, 0)} bytes");
        }

        _file ??= OwnerOnly.OpenHandle(path, FileMode.Create, FileAccess.ReadWrite);
        RandomAccess.Write(_file, frame, _tail);
        if (isNextStretch)
        {
            DurableFiles.Fsync(_file);
        }

        _tail = end;
    }

    /// <returns>Null if the queue is empty.</returns>
    /// <exception cref="IOException">The file cannot be read, or is corrupt.</exception>
    public WatchResponse? Take()
    {
        if (_head == _tail)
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
        if (_head == _tail)
        {
            Clear();
        }

        return WatchResponse.Parser.ParseFrom(content);
    }

    public void Dispose() => Clear();

    private void Clear()
    {
        var file = _file;
        (_file, _head, _tail) = (null, 0, 0);
        if (file is not null)
        {
            file.Dispose();
            File.Delete(path);
        }
    }

    private byte[] Read(long offset, int length)
    {
        var bytes = length >= 0 && offset + length <= _tail ? new byte[length] : throw Corrupt();
        return RandomAccess.Read(_file!, bytes, offset) == length ? bytes : throw Corrupt();
    }

    private IOException Corrupt() => new($"{path} is corrupt at offset {_head}; check the disk");
}
