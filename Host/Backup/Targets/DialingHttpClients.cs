using ActorEtcd.Host.Client.Dialing;
using Amazon.Runtime;

namespace ActorEtcd.Host.Backup.Targets;

/// <summary>
/// Makes the SDK connect through the <see cref="Dialer"/>. Each of its clients owns what it gets here.
/// </summary>
internal sealed class DialingHttpClients : HttpClientFactory
{
    public override HttpClient CreateHttpClient(IClientConfig clientConfig)
    {
        // Without a proxy of the SDK, the handler takes the one that the environment names.
        var http = new HttpClient(new SocketsHttpHandler
        {
            ConnectCallback = Dialer.OpenAsync,
            AllowAutoRedirect = clientConfig.AllowAutoRedirect,
            Proxy = clientConfig.GetWebProxy(),
        });
        http.Timeout = clientConfig.Timeout ?? http.Timeout;
        return http;
    }
}
