using System.Net.Http;
using System.Net.Security;
using ActorEtcd.Host.Client.Dialing;

namespace ActorEtcd.Host.Client.Tls;

/// <summary>TLS for long-lived HTTP clients. A plain handler would keep presenting its first certificate after a renewal.</summary>
internal static class HttpTls
{
    /// <summary>Adds TLS on top of the handler's connect callback, if it has one.</summary>
    /// <param name="optionsFor">Called for each connection with the target host.</param>
    public static void Use(SocketsHttpHandler handler, Func<string, SslClientAuthenticationOptions> optionsFor)
    {
        var connect = handler.ConnectCallback ?? Dialer.OpenAsync;
        handler.ConnectCallback = async (context, cancellation) =>
        {
            var connection = await connect(context, cancellation);
            if (context.InitialRequestMessage.RequestUri?.Scheme != Uri.UriSchemeHttps)
            {
                return connection;
            }

            return await ClientHandshake.MakeAsync(connection, optionsFor(context.DnsEndPoint.Host), cancellation);
        };
    }
}
