using System.Buffers;

namespace ActorEtcd.Wire;

/// <summary>
/// Feeds a decompressor and detects truncated input. .NET's decompressors report truncation as a normal end of stream, unless a
/// process-wide switch is set, which a library must not do. This stream therefore counts how often they read past the input.
/// Use the decompressor's <c>Read</c>: its <c>CopyTo</c> always reads to the end.
/// </summary>
internal sealed class CompressedInput(ReadOnlySequence<byte> input) : SequentialStream(FileAccess.Read)
{
    // Cannot begin a gzip member. Cannot end one either, because the last byte is the top of a length below 2 GiB.
    private const byte Sentinel = 0xFF;

    private ReadOnlySequence<byte> _rest = input;
    private int _readsPastEnd;

    /// <summary>Whether the raw deflate data that was read ended within the input.</summary>
    public bool IsCompleteDeflate => _readsPastEnd == 0;

    /// <summary>
    /// Whether the input was complete gzip members and nothing else. After a member the decompressor looks for another, and stops at the
    /// sentinel. It stops earlier at trailing garbage, and reads on if the member is incomplete.
    /// </summary>
    public bool IsCompleteGzip => _readsPastEnd == 1;

    public override int Read(byte[] buffer, int offset, int count)
    {
        if (_rest.IsEmpty)
        {
            buffer[offset] = Sentinel;
            return ++_readsPastEnd == 1 ? 1 : 0;
        }

        var taken = (int)Math.Min(count, _rest.Length);
        _rest.Slice(0, taken).CopyTo(buffer.AsSpan(offset));
        _rest = _rest.Slice(taken);
        return taken;
    }
}
