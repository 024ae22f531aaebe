using System.Net.Security;
using System.Security.Authentication;
using ActorEtcd.Host.Client.Tls.Platform;

namespace ActorEtcd.Host.Client.Tls;

/// <summary>
/// The client side of a TLS handshake. With <see cref="TlsClientContext"/> options from the same execution context, a rejected server gets a
/// TLS alert and the caller gets the reason.
/// </summary>
internal static class ClientHandshake
{
    /// <exception cref="TlsRefusedException">The server's certificate is not accepted.</exception>
    public static async Task<SslStream> MakeAsync(Stream connection, SslClientAuthenticationOptions options, CancellationToken cancellation)
    {
        var tls = new SslStream(connection);
        try
        {
            await tls.AuthenticateAsClientAsync(options, cancellation).ConfigureAwait(false);
            return tls;
        }
        catch (Exception failure)
        {
            await tls.DisposeAsync().ConfigureAwait(false);
            ThrowRefusal(failure);
            throw;
        }
    }

    /// <summary>Performs the client handshake synchronously.</summary>
    /// <exception cref="TlsRefusedException">The server's certificate is not accepted.</exception>
    public static SslStream Make(Stream connection, SslClientAuthenticationOptions options)
    {
        var tls = new SslStream(connection);
        try
        {
            tls.AuthenticateAsClient(options);
            return tls;
        }
        catch (Exception failure)
        {
            tls.Dispose();
            ThrowRefusal(failure);
            throw;
        }
    }

    // OpenSSL reports only that the callback refused, so throw the recorded reason.
    private static void ThrowRefusal(Exception failure)
    {
        if (failure is AuthenticationException && OpenSslHandshake.Expected?.Refusal is { } refusal)
        {
            throw refusal;
        }
    }
}
