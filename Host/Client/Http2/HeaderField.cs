using System.Buffers;
using System.Buffers.Text;
using System.Text;

namespace ActorEtcd.Host.Client.Http2;

/// <summary>A header field that caches its parsed forms, so indexed repetitions cost nothing.</summary>
internal sealed class HeaderField
{
    /// <summary>The authority that newer clients send for a Unix socket; older ones send its path.</summary>
    private const string SocketAuthority = "localhost";

    // RFC 9110's token characters, without upper case.
    private static readonly SearchValues<byte> NameBytes = SearchValues.Create("!#$%&'*+-.^_`|~0123456789abcdefghijklmnopqrstuvwxyz"u8);

    private bool? _isAllowed;

    public HeaderField(byte[] name, byte[] value)
    {
        Name = name;
        Value = value;
        Kind = Classify(name);
        if (Kind is HeaderKind.HttpStatus or HeaderKind.GrpcStatus)
        {
            bool whole = Utf8Parser.TryParse(value, out int number, out int used) && used == value.Length;
            Number = whole ? number : -1;
        }
    }

    public byte[] Name { get; }

    public byte[] Value { get; }

    public HeaderKind Kind { get; }

    /// <summary>The value of a status header, or -1 when it is not a number.</summary>
    public int Number { get; }

    /// <summary>Its size in a dynamic table, as RFC 7541 section 4.1 counts it.</summary>
    public int TableSize => Name.Length + Value.Length + 32;

    /// <summary>The name as text; the same object each time.</summary>
    public string NameText => field ??= Encoding.ASCII.GetString(Name);

    /// <summary>The value as text; the same object each time.</summary>
    public string ValueText => field ??= Encoding.UTF8.GetString(Value);

    /// <summary>
    /// The host that an authority names. The Go client of etcd 3.4 sends the whole endpoint ("http://127.0.0.1:2379") when it
    /// asks one member for its status.
    /// </summary>
    public string HostText => field ??= HostOf(ValueText);

    /// <summary>Whether it is one of the pseudo-headers of a request.</summary>
    public bool IsRequestPseudoHeader => Kind is HeaderKind.Method or HeaderKind.Scheme or HeaderKind.Path or HeaderKind.Authority;

    /// <summary>Whether a request may contain it (RFC 9113, section 8.2).</summary>
    public bool IsAllowed => _isAllowed ??= MayBeSent();

    public static HeaderField Of(string name, string value)
    {
        return new HeaderField(Encoding.ASCII.GetBytes(name), Encoding.ASCII.GetBytes(value));
    }

    /// <summary>Whether the header belongs to an HTTP/1.1 connection, and is therefore forbidden (RFC 9113, section 8.2.2).</summary>
    public static bool IsConnectionSpecific(string lowerCaseName)
        => lowerCaseName is "connection" or "keep-alive" or "proxy-connection" or "transfer-encoding" or "upgrade";

    private static HeaderKind Classify(ReadOnlySpan<byte> name) => name switch
    {
        _ when name.SequenceEqual(":status"u8) => HeaderKind.HttpStatus,
        _ when name.SequenceEqual("grpc-status"u8) => HeaderKind.GrpcStatus,
        _ when name.SequenceEqual("grpc-message"u8) => HeaderKind.GrpcMessage,
        _ when name.SequenceEqual(":method"u8) => HeaderKind.Method,
        _ when name.SequenceEqual(":scheme"u8) => HeaderKind.Scheme,
        _ when name.SequenceEqual(":path"u8) => HeaderKind.Path,
        _ when name.SequenceEqual(":authority"u8) => HeaderKind.Authority,
        _ when name.SequenceEqual("host"u8) => HeaderKind.Host,
        _ => HeaderKind.Other,
    };

    private static string HostOf(string authority)
    {
        int mark = authority.IndexOf("://", StringComparison.Ordinal);
        string host = mark < 0 ? authority : authority[(mark + 3)..].TrimEnd('/');
        return host.Contains('/', StringComparison.Ordinal) ? SocketAuthority : host;
    }

    private bool MayBeSent()
    {
        // RFC 9113 also forbids whitespace around a value, but etcd accepts it.
        ReadOnlySpan<byte> value = Value;
        if (value.ContainsAny((byte)0, (byte)'\r', (byte)'\n'))
        {
            return false;
        }

        if (IsRequestPseudoHeader)
        {
            return true;
        }

        return Name.Length > 0 && !Name.AsSpan().ContainsAnyExcept(NameBytes) && !IsConnectionSpecific(NameText)
            && (NameText != "te" || Ascii.EqualsIgnoreCase(value, "trailers"u8));
    }
}
