using System.Buffers;
using System.Buffers.Binary;

namespace ActorEtcd.Host.Client.Http2;

/// <summary>
/// The receive path that client and server share: validates frames (RFC 9113), reassembles header blocks and dispatches by frame type.
/// Only the connection's read loop calls it.
/// </summary>
internal abstract class Http2Connection
{
    private const int ContinuationsMax = 1024;
    private const int FrameBytesLimit = (1 << 24) - 1;

    /// <summary>The fragments of the incomplete header block.</summary>
    private ArrayBufferWriter<byte>? _headerBlock;

    /// <summary>The stream whose header block is incomplete, or 0.</summary>
    private int _headerBlockStream;
    private int _continuations;
    private bool _headerBlockEndsStream;

    /// <summary>Whether the SETTINGS frame of the peer's preface has arrived.</summary>
    protected bool HasPeerSettings { get; private set; }

    /// <summary>Whether the peer has acknowledged our settings.</summary>
    protected bool HasSettingsAck { get; private set; }

    protected bool IsInHeaderBlock => _headerBlockStream != 0;

    protected int HeaderBlockCapacity => _headerBlock?.Capacity ?? 0;

    /// <summary>The number of frames received, counting a header block as one frame when it is complete.</summary>
    protected long FramesReceived { get; private set; }

    /// <summary>The maximum size of an encoded header block.</summary>
    protected virtual int HeaderBlockBytesMax => 1024 * 1024;

    protected static Http2Exception Violation(string what) => new(Frames.ErrorProtocol, what);

    /// <summary>Dispatches every complete frame and returns the number of bytes consumed.</summary>
    /// <exception cref="Http2Exception">The peer violated the protocol.</exception>
    protected int DispatchFrames(ReadOnlySpan<byte> bytes)
    {
        int used = 0;
        while (Http2Frame.TryRead(bytes[used..], out Http2Frame frame))
        {
            OnFrame(frame);
            used += frame.Size;
            FramesReceived += IsInHeaderBlock ? 0 : 1;
        }

        return used;
    }

    protected abstract void OnData(in Http2Frame frame);

    protected abstract void OnHeaderBlock(int streamId, bool endsStream, ReadOnlySpan<byte> block);

    protected abstract void OnReset(int streamId, uint error);

    /// <summary>The peer's settings, already validated. Not called for acknowledgements.</summary>
    protected abstract void OnSettings(ReadOnlySpan<byte> payload);

    protected abstract void OnPing(bool isAck, ReadOnlySpan<byte> payload);

    protected abstract void OnWindowUpdate(int streamId, int credit);

    /// <summary>Matters only to the side that opens streams.</summary>
    protected virtual void OnGoAway(int lastStreamId, ReadOnlySpan<byte> debugData)
    {
    }

    /// <summary>
    /// A frame that neither starts a request nor carries data: PRIORITY, a SETTINGS acknowledgement, an empty CONTINUATION or an
    /// unknown type.
    /// </summary>
    protected virtual void OnOverhead()
    {
    }

    // RFC 7540, section 5.3.1. RFC 9113 deprecates priorities, so they are checked but not used.
    private static void ValidatePriority(int streamId, ReadOnlySpan<byte> priority)
    {
        if (streamId == 0 || ReadUInt31(priority) == streamId)
        {
            throw Violation($"invalid priority for stream {streamId}");
        }
    }

    private static int ReadUInt31(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadInt32BigEndian(bytes) & int.MaxValue;

    private static void ValidateSetting(int id, uint value)
    {
        switch (id)
        {
            case Frames.SettingInitialWindow when value > int.MaxValue:
                throw new Http2Exception(Frames.ErrorFlowControl, $"invalid initial window size {value}");
            case Frames.SettingFrameBytesMax when value is < Frames.DefaultFrameBytesMax or > FrameBytesLimit:
                throw Violation($"invalid maximum frame size {value}");
            case Frames.SettingEnablePush when value > 1:
                throw Violation($"invalid ENABLE_PUSH value {value}");
            default:
                break;
        }
    }

    private void OnFrame(in Http2Frame frame)
    {
        if (IsInHeaderBlock != (frame.Type == Frames.Continuation)
            || (!HasPeerSettings && (frame.Type != Frames.Settings || (frame.Flags & Frames.Ack) != 0)))
        {
            throw Violation($"unexpected frame of type {frame.Type}");
        }

        switch (frame.Type)
        {
            case Frames.Data:
                OnData(frame);
                break;
            case Frames.Headers:
                OnHeaders(frame);
                break;
            case Frames.Continuation:
                OnContinuation(frame);
                break;
            case Frames.ResetStream:
                OnReset(frame.StreamId, BinaryPrimitives.ReadUInt32BigEndian(frame.Exactly(4)));
                break;
            case Frames.Settings or Frames.Ping or Frames.GoAway when frame.StreamId != 0:
                throw Violation($"connection-level frame on stream {frame.StreamId}");
            case Frames.Settings:
                OnSettingsFrame(frame);
                break;
            case Frames.Ping:
                OnPing((frame.Flags & Frames.Ack) != 0, frame.Exactly(8));
                break;
            case Frames.GoAway when frame.Payload.Length < 8:
                throw new Http2Exception(Frames.ErrorFrameSize, $"GOAWAY frame of {frame.Payload.Length} bytes");
            case Frames.GoAway:
                OnGoAway(ReadUInt31(frame.Payload), frame.Payload[8..]);
                break;
            case Frames.WindowUpdate:
                int credit = ReadUInt31(frame.Exactly(4));
                OnWindowUpdate(frame.StreamId, credit > 0 ? credit : throw Violation("window increment of 0"));
                break;
            case Frames.PushPromise:
                throw Violation("PUSH_PROMISE although push is disabled");
            case Frames.PriorityOnly:
                ValidatePriority(frame.StreamId, frame.Exactly(5));
                OnOverhead();
                break;
            default:
                OnOverhead();
                break;
        }
    }

    private void OnSettingsFrame(in Http2Frame frame)
    {
        bool isAck = (frame.Flags & Frames.Ack) != 0;
        if (frame.Payload.Length % Frames.SettingSize != 0 || (isAck && !frame.Payload.IsEmpty))
        {
            throw new Http2Exception(Frames.ErrorFrameSize, $"SETTINGS frame of {frame.Payload.Length} bytes");
        }

        for (ReadOnlySpan<byte> rest = frame.Payload; !rest.IsEmpty; rest = rest[Frames.SettingSize..])
        {
            ValidateSetting(BinaryPrimitives.ReadUInt16BigEndian(rest), BinaryPrimitives.ReadUInt32BigEndian(rest[2..]));
        }

        if (isAck)
        {
            HasSettingsAck = true;
            OnOverhead();
            return;
        }

        HasPeerSettings = true;
        OnSettings(frame.Payload);
    }

    private void OnHeaders(in Http2Frame frame)
    {
        // Without push only clients open streams, and their ids are odd.
        if ((frame.StreamId & 1) == 0)
        {
            throw Violation($"HEADERS on even stream {frame.StreamId}");
        }

        ReadOnlySpan<byte> fragment = frame.Content;
        if ((frame.Flags & Frames.Priority) != 0)
        {
            ValidatePriority(frame.StreamId, frame.Payload[((frame.Flags & Frames.Padded) != 0 ? 1 : 0)..]);
        }

        bool endsStream = (frame.Flags & Frames.EndStream) != 0;
        if ((frame.Flags & Frames.EndHeaders) != 0)
        {
            OnHeaderBlock(frame.StreamId, endsStream, fragment);
            return;
        }

        _headerBlock = new ArrayBufferWriter<byte>();
        _headerBlock.Write(fragment);
        _headerBlockStream = frame.StreamId;
        _headerBlockEndsStream = endsStream;
        _continuations = 0;
    }

    private void OnContinuation(in Http2Frame frame)
    {
        if (frame.StreamId != _headerBlockStream)
        {
            throw Violation($"CONTINUATION on stream {frame.StreamId} instead of {_headerBlockStream}");
        }

        ArrayBufferWriter<byte> block = _headerBlock!;
        if (block.WrittenCount + frame.Payload.Length > HeaderBlockBytesMax || ++_continuations > ContinuationsMax)
        {
            throw new Http2Exception(Frames.ErrorEnhanceYourCalm, "header block too large");
        }

        if (frame.Payload.IsEmpty)
        {
            OnOverhead();
        }

        block.Write(frame.Payload);
        if ((frame.Flags & Frames.EndHeaders) != 0)
        {
            _headerBlockStream = 0;
            _headerBlock = null;
            OnHeaderBlock(frame.StreamId, _headerBlockEndsStream, block.WrittenSpan);
        }
    }
}
