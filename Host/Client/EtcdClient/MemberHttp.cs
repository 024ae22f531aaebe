using System.Net;
using ActorEtcd.Host.Client.Dialing;

namespace ActorEtcd.Host.Client.EtcdClient;

/// <summary>Sets up HTTP requests to members with the same TLS settings as the gRPC calls.</summary>
internal static class MemberHttp
{
    public static Uri UrlOf(ClientEndpoint endpoint, ClientTls? tls)
    {
        var isSecure = endpoint.IsSecure ?? tls is { IsDefault: true };
        return new Uri($"{(isSecure ? "https" : "http")}://{endpoint.Authority}/");
    }

    /// <summary>A handler that uses no proxy and follows no redirect.</summary>
    /// <param name="address">Where to connect instead of the URL's host, such as a Unix socket.</param>
    /// <param name="dialTimeout">Zero for none.</param>
    public static SocketsHttpHandler HandlerOf(ClientTls? tls, EndPoint? address = null, TimeSpan dialTimeout = default)
    {
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            AllowAutoRedirect = false,
            ConnectTimeout = dialTimeout > TimeSpan.Zero ? dialTimeout : Timeout.InfiniteTimeSpan,
            ConnectCallback = (context, cancellation) => Dialer.OpenAsync(address ?? context.DnsEndPoint, cancellation),
        };
        tls?.ConnectFor(handler);
        return handler;
    }
}
