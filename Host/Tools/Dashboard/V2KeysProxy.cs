using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Logging;
using ActorEtcd.Host.Server.Dashboard;
using ActorEtcd.Host.Server.Net.Http;
using ActorEtcd.Host.Tools.Proxy;

namespace ActorEtcd.Host.Tools.Dashboard;

/// <summary>Forwards the dashboard's <c>/v2/keys</c> requests to the cluster.</summary>
internal sealed class V2KeysProxy : IDisposable
{
    private static readonly TimeSpan FailureWait = TimeSpan.FromSeconds(5);

    private readonly HttpRouter _router = new();
    private readonly HttpProxy _proxy;

    public V2KeysProxy(IReadOnlyList<ClientEndpoint> endpoints, ClientTls? tls, LogWriter log)
    {
        var known = new ProxyEndpoints(FailureWait, TimeProvider.System, Random.Shared);
        known.Replace(endpoints.Select(endpoint => MemberHttp.UrlOf(endpoint, tls)));
        var options = new ProxyOptions(
            IsOn: true, IsReadOnly: false, FailureWait, TimeSpan.Zero, TimeSpan.Zero, TimeSpan.Zero, TimeSpan.Zero);
        _proxy = new HttpProxy(options, known, MemberHttp.HandlerOf(tls), () => tls?.Certificate, log);
        _proxy.Map(_router);
    }

    public ValueTask ServeAsync(HttpCall http) => DashboardSite.IsSameOrigin(http)
        ? _router.RouteAsync(http)
        : JsonReply.ErrorAsync(http, new GrpcStatus(StatusCode.PermissionDenied, DashboardSite.SameOriginRequired));

    public void Dispose() => _proxy.Dispose();
}
