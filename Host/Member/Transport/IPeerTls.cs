using System.Net;
using System.Net.Security;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>
/// The TLS policy between members. It is consulted for every connection, so renewed certificates take effect. Methods may block, since
/// each connection has its own thread, and fail with a one-line message.
/// </summary>
internal interface IPeerTls
{
    /// <summary>The options for an incoming connection.</summary>
    SslServerAuthenticationOptions AcceptOptions();

    /// <summary>The options for an outgoing connection.</summary>
    /// <param name="host">The host of the peer URL.</param>
    SslClientAuthenticationOptions CallOptions(string host);

    /// <summary>After the TLS handshake, checks the peer's certificate against its source address.</summary>
    /// <exception cref="System.Security.Authentication.AuthenticationException">The certificate is not valid for that address.</exception>
    void CheckCaller(SslStream stream, IPAddress? caller);

    /// <summary>Why this member's certificate is invalid whoever has issued it; null if it is not.</summary>
    string? OwnFault();

    /// <summary>A one-line reason for a connection failure. Call it on the connection's thread.</summary>
    string ReasonOf(Exception failure) => failure.Message;
}
