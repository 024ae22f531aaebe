using ActorEtcd.Host.Client.EtcdClient;

namespace ActorEtcd.Host.Server.Dashboard;

/// <summary>Sets up HTTP requests to members with the same TLS settings as the gRPC calls.</summary>
internal static class MemberHttp
{
    public static Uri UrlOf(ClientEndpoint endpoint, ClientTls? tls)
    {
        var isSecure = endpoint.IsSecure ?? tls is { IsDefault: true };
        return new Uri($"{(isSecure ? "https" : "http")}://{endpoint.Authority}/");
    }

    public static SocketsHttpHandler HandlerOf(ClientTls? tls)
    {
        var handler = new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false };
        tls?.ConnectFor(handler);
        return handler;
    }
}
