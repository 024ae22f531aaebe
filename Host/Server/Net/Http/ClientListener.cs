using System.Net;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Net.Budgets;
using ActorEtcd.Host.Server.Net.Polling;
using ActorEtcd.Host.Server.Net.Tls;
using ActorEtcd.Host.Server.Observability.Metrics;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActorEtcd.Host.Server.Net.Http;

/// <summary>
/// The client listener: gRPC and plain HTTP on the same ports. <see cref="Http2Server"/> serves HTTP/2, and Kestrel, without the
/// ASP.NET pipeline, serves the rest.
/// </summary>
internal sealed class ClientListener : IAsyncDisposable
{
    private readonly ServiceProvider _services;
    private readonly IReadOnlyList<ClientPort> _ports;
    private readonly ListenerDrain _drain;

    private ClientListener(ServiceProvider services, IReadOnlyList<ClientPort> ports, ListenerDrain drain, IReadOnlyList<EndPoint> endPoints)
    {
        _services = services;
        _ports = ports;
        _drain = drain;
        EndPoints = endPoints;
    }

    /// <summary>The listen addresses, in the configured order, with the ports actually bound.</summary>
    public IReadOnlyList<EndPoint> EndPoints { get; }

    /// <summary>Binds the addresses and starts serving requests.</summary>
    /// <exception cref="ListenException">An address cannot be listened on. Nothing stays bound.</exception>
    public static async Task<ClientListener> StartAsync(
        ClientListenerOptions options,
        GrpcMethodTable methods,
        HttpRouter router,
        ILoggerFactory loggers,
        CancellationToken cancellationToken = default)
    {
        methods.Freeze();
        ILogger logger = loggers.CreateLogger("ActorEtcd.ClientListener");
        var drain = new ListenerDrain(options.DrainNotice);
        var application = new ClientListenerApplication(methods, options.Grpc, options.Access, router, drain, logger);
        var http2 = new Http2Server(application, options, drain);
        ServiceProvider services = KestrelServices.Create(options, new ClientListenerTransport(), loggers);
        ClientBudgets budgets = options.Budgets ?? new ClientBudgets(ClientLimits.OfProcess(), new MetricRegistry(), logger, TimeProvider.System);
        var ports = new List<ClientPort>();
        var bound = new Dictionary<ListenEndPoint, EndPoint>(ReferenceEqualityComparer.Instance);
        try
        {
            var sockets = new PolledListener.Factory(
                services.GetRequiredService<IOptions<SocketTransportOptions>>().Value, services.GetRequiredService<IMemoryPoolFactory<byte>>(), loggers);
            KestrelServerOptions settings = services.GetRequiredService<IOptions<KestrelServerOptions>>().Value;
            foreach (IGrouping<object, ListenEndPoint> shared in options.EndPoints.GroupBy(PlaceOf))
            {
                TlsServer? tls = shared.Select(static endPoint => endPoint.Tls).FirstOrDefault(static tls => tls is not null);
                bool servesClearText = shared.Any(static endPoint => endPoint.Tls is null);
                TimeSpan timeout = servesClearText ? options.SniffTimeout : options.TlsHandshakeTimeout;
                var port = ClientPort.Bind(sockets, shared.First().Address, servesClearText, tls, timeout, drain, budgets, logger);
                ports.Add(port);
                KestrelSettings.Listen(settings, options, port, http2, drain);
                foreach (ListenEndPoint endPoint in shared)
                {
                    bound[endPoint] = port.EndPoint;
                }
            }

            await services.GetRequiredService<IServer>().StartAsync(application, cancellationToken);
            return new ClientListener(services, ports, drain, [.. options.EndPoints.Select(endPoint => bound[endPoint])]);
        }
        catch
        {
            await DisposeAsync(services, ports);
            throw;
        }
    }

    /// <summary>
    /// Stops accepting, tells clients to leave and waits for their requests to finish. Connections still open after the grace period
    /// are aborted.
    /// </summary>
    public async Task StopAsync(TimeSpan grace)
    {
        using var limit = new CancellationTokenSource(grace);
        await Task.WhenAll(_ports.Select(static port => port.StopAcceptingAsync()));
        await _drain.RunAsync(limit.Token);
        await _services.GetRequiredService<IServer>().StopAsync(limit.Token);
    }

    public ValueTask DisposeAsync() => DisposeAsync(_services, _ports);

    // Each endpoint with port 0 gets its own free port.
    private static object PlaceOf(ListenEndPoint endPoint) => endPoint.Address is IPEndPoint { Port: 0 } ? endPoint : endPoint.Address;

    private static async ValueTask DisposeAsync(ServiceProvider services, IEnumerable<ClientPort> ports)
    {
        await services.DisposeAsync();
        foreach (ClientPort port in ports)
        {
            await port.DisposeAsync();
        }
    }
}
