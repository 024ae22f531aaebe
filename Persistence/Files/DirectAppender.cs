using System.Runtime.InteropServices;
using ActorEtcd.Persistence.Platform;
using Microsoft.Win32.SafeHandles;

namespace ActorEtcd.Persistence.Files;

/// <summary>
/// Appends to a file's preallocated space with direct I/O, in whole blocks, which keeps the following fsync short. The result equals a
/// buffered write: the partial first block is rewritten and the last is padded with zeros. The first write to a preallocated block
/// changes file metadata and doubles the fsync time, so a small append also zeroes the next few blocks.
/// </summary>
/// <param name="file">Used by one thread at a time.</param>
internal sealed unsafe class DirectAppender(SafeFileHandle file) : IDisposable
{
    /// <summary>The alignment of offsets, lengths and buffers for direct I/O. It suits all common devices.</summary>
    public const int BlockBytes = 4096;

    /// <summary>The longest write. Pages of the buffer that no write has needed take no memory.</summary>
    public const int BytesMax = 1 << 20;

    private const int ZerosAheadBytes = 128 << 10;

    /// <summary>Larger appends do not zero ahead, because that would write most bytes twice.</summary>
    private const int SmallBytesMax = ZerosAheadBytes / 8;

    // Between appends it starts with the file's partial last block.
    private byte* _buffer;
    private bool _isDirect;
    private bool _isRefused;
    private long _end;
    private long _reservedEnd;
    private long _touchedEnd;

    private Span<byte> Buffer => new(_buffer, BytesMax);

    /// <summary>False if the caller must call <see cref="Pause"/> and use a buffered write.</summary>
    /// <param name="offset">Where the file's content ends; only zeros follow.</param>
    public bool TryAppend(ReadOnlySpan<byte> source, long offset)
    {
        var end = offset + source.Length;
        var (from, to) = (BlockOf(offset), BlockOf(end + BlockBytes - 1));
        if (_isRefused || to - from > BytesMax || !TryGoOnAt(offset) || to > _reservedEnd)
        {
            return false;
        }

        if (to > _touchedEnd && source.Length <= SmallBytesMax)
        {
            to = Math.Min(to + ZerosAheadBytes, _reservedEnd);
        }

        var blocks = Buffer[..(int)(to - from)];
        source.CopyTo(blocks[(int)(offset - from)..]);
        blocks[(int)(end - from)..].Clear();
        try
        {
            RandomAccess.Write(file, blocks, from);
        }
        catch (IOException failure) when (DiskErrors.IsInvalidArgument(failure))
        {
            // The device has larger blocks.
            _isRefused = true;
            return false;
        }

        blocks[(int)(BlockOf(end) - from)..(int)(end - from)].CopyTo(blocks);
        _end = end;
        _touchedEnd = Math.Max(_touchedEnd, to);
        return true;
    }

    /// <summary>Lets the file be read and changed in any way, until the next append.</summary>
    public void Pause()
    {
        if (_isDirect)
        {
            SystemCalls.UseCache(file);
            _isDirect = false;
        }
    }

    public void Dispose()
    {
        _isRefused = true;
        NativeMemory.AlignedFree(_buffer);
        _buffer = null;
    }

    private static long BlockOf(long offset) => offset & -BlockBytes;

    private bool TryGoOnAt(long offset)
    {
        if (_isDirect && offset == _end)
        {
            return true;
        }

        Pause();
        if (_buffer is null)
        {
            _buffer = (byte*)NativeMemory.AlignedAlloc(BytesMax, BlockBytes);
        }

        var begun = Buffer[..(int)(offset - BlockOf(offset))];
        if (RandomAccess.Read(file, begun, BlockOf(offset)) != begun.Length)
        {
            return false;
        }

        _end = offset;
        _reservedEnd = BlockOf(RandomAccess.GetLength(file));
        _isDirect = SystemCalls.TryBypassCache(file);
        _isRefused = !_isDirect;
        return _isDirect;
    }
}
