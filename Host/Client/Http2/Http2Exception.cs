namespace ActorEtcd.Host.Client.Http2;

/// <summary>An HTTP/2 connection error, with a code from RFC 9113, section 7.</summary>
internal sealed class Http2Exception(uint code, string message) : Exception(message)
{
    public uint Code { get; } = code;
}
