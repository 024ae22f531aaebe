using System.Buffers.Binary;

namespace ActorEtcd.Host.Client.Http2;

/// <summary>A complete frame in the reader's buffer.</summary>
internal readonly ref struct Http2Frame
{
    private Http2Frame(byte type, byte flags, int streamId, ReadOnlySpan<byte> payload)
    {
        Type = type;
        Flags = flags;
        StreamId = streamId;
        Payload = payload;
    }

    public byte Type { get; }

    public byte Flags { get; }

    public int StreamId { get; }

    public ReadOnlySpan<byte> Payload { get; }

    /// <summary>Its bytes on the wire.</summary>
    public int Size => Frames.HeaderSize + Payload.Length;

    /// <summary>The payload without its padding, and without the priority that headers may have.</summary>
    /// <exception cref="Http2Exception">The payload is too short for its fields or its padding.</exception>
    public ReadOnlySpan<byte> Content
    {
        get
        {
            int front = Type == Frames.Headers && (Flags & Frames.Priority) != 0 ? 5 : 0;
            int padding = 0;
            if ((Flags & Frames.Padded) != 0)
            {
                front++;
                padding = Payload.IsEmpty ? 0 : Payload[0];
            }

            if (Payload.Length < front)
            {
                throw new Http2Exception(Frames.ErrorFrameSize, $"invalid frame length {Payload.Length}, expected at least {front}");
            }

            int length = Payload.Length - front - padding;
            return length >= 0 ? Payload.Slice(front, length) : throw new Http2Exception(Frames.ErrorProtocol, "padding longer than its frame");
        }
    }

    /// <summary>Reads the first frame, if it is complete.</summary>
    /// <exception cref="Http2Exception">The frame exceeds the maximum frame size.</exception>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out Http2Frame frame)
    {
        frame = default;
        if (bytes.Length < Frames.HeaderSize)
        {
            return false;
        }

        int length = (bytes[0] << 16) | (bytes[1] << 8) | bytes[2];
        if (length > Frames.DefaultFrameBytesMax)
        {
            throw new Http2Exception(Frames.ErrorFrameSize, $"invalid frame length {length}");
        }

        if (bytes.Length - Frames.HeaderSize < length)
        {
            return false;
        }

        int streamId = BinaryPrimitives.ReadInt32BigEndian(bytes[5..]) & int.MaxValue;
        frame = new Http2Frame(bytes[3], bytes[4], streamId, bytes.Slice(Frames.HeaderSize, length));
        return true;
    }

    /// <summary>The payload, which must have this many bytes.</summary>
    /// <exception cref="Http2Exception">The payload has another length.</exception>
    public ReadOnlySpan<byte> Exactly(int size)
        => Payload.Length == size ? Payload : throw new Http2Exception(Frames.ErrorFrameSize, $"invalid frame length {Payload.Length}, expected {size}");
}
