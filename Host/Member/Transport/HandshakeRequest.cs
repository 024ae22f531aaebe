using System.Buffers.Binary;
using System.Globalization;
using System.Text;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>
/// The first bytes that a dialing member sends: its id, its cluster's and the intended peer's. The peer
/// responds with a <see cref="HandshakeResponse"/>. Layout, little endian: magic, feature level in use, supported feature level, three
/// bytes with the process number and the query flag, cluster id, caller, callee.
/// A supported level of 0 stands for 1. The release is only in the response: 0.8.0 would take more bytes for a frame.
/// </summary>
internal readonly record struct HandshakeRequest(ulong ClusterId, MemberId From, MemberId To)
{
    public const int Size = 32;
    public const int ProcessMax = (1 << 23) - 1;

    private const int InUseOffset = 3;
    private const int SupportedOffset = 4;
    private const int QueryFlag = ProcessMax + 1;

    public HandshakeLevels Levels { get; init; } = HandshakeLevels.Base;

    /// <summary>The caller's number for <see cref="Members.ProcessClaim"/>.</summary>
    public int Process { get; init; }

    /// <summary>The caller only wants to know which process answers, and closes the connection.</summary>
    public bool IsQuery { get; init; }

    /// <summary>These bytes cannot start an HTTP request, a TLS record or a frame of Akka.Remote's stock transport.</summary>
    private static ReadOnlySpan<byte> Magic => [0xAE, (byte)'P', (byte)'R'];

    public static bool IsBegunBy(ReadOnlySpan<byte> start) => start.StartsWith(Magic);

    /// <returns>Null when the levels are impossible, so that the bytes must have another layout.</returns>
    public static HandshakeRequest? Read(ReadOnlySpan<byte> bytes)
    {
        var levels = new HandshakeLevels(Math.Max(bytes[SupportedOffset], HandshakeLevels.Base.Supported), bytes[InUseOffset]);
        if (levels.InUse == 0 || levels.InUse > levels.Supported)
        {
            return null;
        }

        var process = (int)(BinaryPrimitives.ReadUInt32LittleEndian(bytes[SupportedOffset..]) >> 8);
        return new HandshakeRequest(
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[8..]),
            new MemberId(BinaryPrimitives.ReadUInt64LittleEndian(bytes[16..])),
            new MemberId(BinaryPrimitives.ReadUInt64LittleEndian(bytes[24..])))
        {
            Levels = levels,
            Process = process & ProcessMax,
            IsQuery = (process & QueryFlag) != 0,
        };
    }

    public byte[] ToBytes()
    {
        var bytes = new byte[Size];
        Magic.CopyTo(bytes);
        bytes[InUseOffset] = checked((byte)Levels.InUse);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(SupportedOffset), (Process | (IsQuery ? QueryFlag : 0)) << 8);
        bytes[SupportedOffset] = checked((byte)Levels.Supported);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(8), ClusterId);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(16), From.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(24), To.Value);
        return bytes;
    }
}

/// <summary>The response to a <see cref="HandshakeRequest"/>: its kind, and up to 255 bytes of text with a refusal's reason, or the <see cref="HandshakeLevels"/>, the process and the release.</summary>
internal readonly record struct HandshakeResponse(HandshakeResult Kind, string Reason)
{
    public static readonly HandshakeResponse Undecided = new(HandshakeResult.Undecided, string.Empty);

    /// <summary>The process that accepts.</summary>
    public int Process => Reason.Split(' ') is [_, _, var word, ..] && int.TryParse(word, CultureInfo.InvariantCulture, out var process) ? process : 0;

    public static HandshakeResponse TakenBy(int process, HandshakeLevels levels)
        => new(
            HandshakeResult.Taken,
            string.Create(CultureInfo.InvariantCulture, $"{levels.ToText()} {process} {HandshakeLevels.OwnRelease}"));

    public static HandshakeResponse Refused(string reason) => new(HandshakeResult.Refused, reason);

    public static HandshakeResponse Read(Stream stream)
    {
        Span<byte> head = stackalloc byte[2];
        stream.ReadExactly(head);
        Span<byte> reason = stackalloc byte[head[1]];
        stream.ReadExactly(reason);
        return new HandshakeResponse((HandshakeResult)head[0], Encoding.UTF8.GetString(reason));
    }

    public byte[] ToBytes()
    {
        var reason = Encoding.UTF8.GetBytes(Reason);
        var length = Math.Min(reason.Length, byte.MaxValue);
        return [(byte)Kind, (byte)length, .. reason.AsSpan(0, length)];
    }
}

internal enum HandshakeResult : byte
{
    /// <summary>The connection is accepted.</summary>
    Taken = 1,

    /// <summary>No fault: the receiver is still deciding how to start.</summary>
    Undecided = 2,

    Refused = 3,
}
