using System.Buffers;

namespace ActorEtcd.Host.Server.Net.Http;

/// <summary>
/// Detects a connection's protocol. HTTP/2 starts with the request line "PRI * HTTP/2.0", TLS with the handshake record
/// type (RFC 8446, section 5.1), and anything else is HTTP/1.1 unless its first line has arrived and names no HTTP version.
/// </summary>
internal static class ProtocolSniffer
{
    private const byte Handshake = 22;

    private static ReadOnlySpan<byte> Preface => "PRI * HTTP/2.0\r\n"u8;

    /// <summary>The number of bytes that always identifies the protocol.</summary>
    public static int BytesMax => Preface.Length;

    public static SniffedProtocol Decide(in ReadOnlySequence<byte> start)
    {
        int count = (int)Math.Min(start.Length, Preface.Length);
        Span<byte> bytes = stackalloc byte[count];
        start.Slice(0, count).CopyTo(bytes);
        if (count > 0 && bytes[0] == Handshake)
        {
            return SniffedProtocol.Tls;
        }

        if (!Preface.StartsWith(bytes))
        {
            return LacksVersion(start.FirstSpan) ? SniffedProtocol.Unknown : SniffedProtocol.Http1;
        }

        return count == Preface.Length ? SniffedProtocol.Http2 : SniffedProtocol.Undecided;
    }

    // An empty line may precede a request line (RFC 9112, section 2.2).
    private static bool LacksVersion(ReadOnlySpan<byte> start)
        => start.IndexOf((byte)'\n') is > 1 and var end && start[..end].IndexOf(" HTTP/"u8) < 0;
}
