using System.Buffers.Binary;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>
/// The framing between members: two ordered lanes, urgent and normal. Frames are split into chunks, so an urgent frame waits for at
/// most one chunk. Each chunk has three little-endian numbers: its length with the lane in the top bit, the frame length, and the head
/// length.
/// </summary>
internal static class PeerFrames
{
    public const int HeaderSize = 12;

    /// <summary>A slow link of 4 Mbit/s carries one in 60 ms, less than a heartbeat interval.</summary>
    public const int ChunkBytesMax = 32 * 1024;

    private const uint UrgentBit = 0x8000_0000;

    public static void WriteHeader(Span<byte> output, bool isUrgent, int chunk, in PeerFrame frame)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(output, (uint)chunk | (isUrgent ? UrgentBit : 0));
        BinaryPrimitives.WriteInt32LittleEndian(output[4..], frame.Length);
        BinaryPrimitives.WriteInt32LittleEndian(output[8..], frame.Head.Length);
    }

    public static (bool IsUrgent, int Chunk, int Frame, int Head) ReadHeader(ReadOnlySpan<byte> input)
    {
        var first = BinaryPrimitives.ReadUInt32LittleEndian(input);
        return (
            (first & UrgentBit) != 0,
            (int)(first & ~UrgentBit),
            BinaryPrimitives.ReadInt32LittleEndian(input[4..]),
            BinaryPrimitives.ReadInt32LittleEndian(input[8..]));
    }
}
