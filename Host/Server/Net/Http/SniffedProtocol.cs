namespace ActorEtcd.Host.Server.Net.Http;

/// <summary>The protocol detected from a connection's first bytes.</summary>
internal enum SniffedProtocol
{
    /// <summary>All bytes so far begin HTTP/2's preface, and more are needed.</summary>
    Undecided,
    Http1,
    Http2,
    Tls,

    /// <summary>The first line is not an HTTP request line.</summary>
    Unknown,
}
