using System.Net;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Net.Http;
using ActorEtcd.Host.Server.Observability.Metrics;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorEtcd.Specs.Host.Server.Api.Grpc;

/// <summary>A client listener on a free loopback port, serving the methods that a spec adds.</summary>
internal sealed class GrpcTestServer : IAsyncDisposable
{
    private readonly ClientListener _listener;

    private GrpcTestServer(ClientListener listener, MetricRegistry registry)
    {
        _listener = listener;
        Registry = registry;
        EndPoint = (IPEndPoint)listener.EndPoints[0];
    }

    public IPEndPoint EndPoint { get; }

    public MetricRegistry Registry { get; }

    public static async Task<GrpcTestServer> StartAsync(
        Action<GrpcMethodTable> methods,
        Func<ClientListenerOptions, ClientListenerOptions>? configure = null,
        Action<HttpRouter>? routes = null,
        ILoggerFactory? loggers = null)
    {
        var registry = new MetricRegistry();
        var table = new GrpcMethodTable(registry);
        methods(table);
        var router = new HttpRouter();
        routes?.Invoke(router);
        var options = new ClientListenerOptions { EndPoints = [new ListenEndPoint(new IPEndPoint(IPAddress.Loopback, 0))] };
        options = configure?.Invoke(options) ?? options;
        return new GrpcTestServer(
            await ClientListener.StartAsync(options, table, router, loggers ?? NullLoggerFactory.Instance), registry);
    }

    public Task StopAsync(TimeSpan grace) => _listener.StopAsync(grace);

    public async ValueTask DisposeAsync()
    {
        await _listener.StopAsync(TimeSpan.Zero);
        await _listener.DisposeAsync();
    }
}
