using System.Buffers.Binary;
using ActorEtcd.Persistence;

namespace ActorEtcd.Host.Client.Http2;

/// <summary>Frames waiting to be sent, back to back in one growing array. Not thread-safe.</summary>
/// <param name="isShared">
/// Rent the array from the pool and return it while empty, for servers with thousands of idle connections.
/// </param>
internal sealed class OutputBuffer(bool isShared = false)
{
    private const int KeepBytesMax = 1 << 20;
    private const int BytesMin = 16 << 10;
    private const int SharedBytesMin = 4 << 10;

    private int _taken;
    private byte[] _bytes = isShared ? [] : GC.AllocateUninitializedArray<byte>(BytesMin, pinned: true);

    public int Count { get; private set; }

    public int Capacity => _bytes.Length;

    public ReadOnlyMemory<byte> Written => _bytes.AsMemory(0, Count);

    /// <summary>The bytes that <see cref="Take"/> has not consumed.</summary>
    public ReadOnlySpan<byte> Left => _bytes.AsSpan(_taken, Count - _taken);

    /// <summary>Consumes the first bytes of <see cref="Left"/>.</summary>
    public void Take(int count)
    {
        _taken += count;
        if (_taken == Count)
        {
            Clear();
        }
    }

    public void Clear()
    {
        Count = _taken = 0;
        if (isShared)
        {
            GiveBack();
            _bytes = [];
        }
        else if (_bytes.Length > KeepBytesMax)
        {
            _bytes = GC.AllocateUninitializedArray<byte>(BytesMin, pinned: true);
        }
    }

    /// <summary>Reserves <paramref name="count"/> bytes, which the caller must fill immediately.</summary>
    public Span<byte> Append(int count)
    {
        if (_taken > 0 && Count + count > _bytes.Length)
        {
            // Compact the buffer, because a slow reader may never drain it completely.
            Left.CopyTo(_bytes);
            Count -= _taken;
            _taken = 0;
        }

        int end = Count + count;
        if (end > _bytes.Length)
        {
            int size = Math.Max(end, _bytes.Length * 2);
            byte[] larger = isShared ? BufferPool.Rent(Math.Max(size, SharedBytesMin)) : GC.AllocateUninitializedArray<byte>(size, pinned: true);
            _bytes.AsSpan(0, Count).CopyTo(larger);
            GiveBack();
            _bytes = larger;
        }

        Span<byte> reserved = _bytes.AsSpan(Count, count);
        Count = end;
        return reserved;
    }

    public void Append(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(Append(bytes.Length));
    }

    public void AppendFrameHeader(int length, byte type, byte flags, int streamId)
    {
        // If the buffer had to grow for the payload and could not, the header would be sent alone.
        Span<byte> header = Append(Frames.HeaderSize + length);
        Count -= length;
        header[0] = (byte)(length >> 16);
        header[1] = (byte)(length >> 8);
        header[2] = (byte)length;
        header[3] = type;
        header[4] = flags;
        BinaryPrimitives.WriteInt32BigEndian(header[5..], streamId);
    }

    /// <summary>Corrects the length of a frame that has grown after its header was written.</summary>
    public void PatchFrameLength(int headerAt, int length)
    {
        Span<byte> header = _bytes.AsSpan(headerAt, 3);
        header[0] = (byte)(length >> 16);
        header[1] = (byte)(length >> 8);
        header[2] = (byte)length;
    }

    /// <summary>Removes the last bytes.</summary>
    public byte[] Cut(int from)
    {
        byte[] cut = _bytes[from..Count];
        Count = from;
        return cut;
    }

    public void AppendInt32(uint value)
    {
        BinaryPrimitives.WriteUInt32BigEndian(Append(4), value);
    }

    private void GiveBack()
    {
        if (isShared && _bytes.Length > 0)
        {
            BufferPool.Return(_bytes);
        }
    }
}
