using ActorEtcd.Client;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Net.Http;
using ActorEtcd.Host.Server.Observability.Metrics;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace ActorEtcd.Host.Server.Dashboard;

/// <summary>Serves the dashboard on a member's client URLs. The site is created on the first request.</summary>
internal static class ServerDashboard
{
    private const string NeedsGateway =
        "the dashboard needs the JSON gateway, which --enable-grpc-gateway=false disables; run 'actor-etcd dashboard' instead";

    /// <param name="stopping">Disposes the dashboard when cancelled.</param>
    public static void Map(
        HttpRouter router,
        EtcdNode node,
        GrpcMethodTable methods,
        IGrpcGuard forwarding,
        SafeToStopEndpoint safeToStop,
        GrpcOptions grpc,
        MetricRegistry registry,
        ServerOptions options,
        ILoggerFactory loggers,
        CancellationToken stopping)
    {
        if (!options.EnableGateway)
        {
            router.Map(HttpRoutes.DashboardFiles, static http => http.ErrorAsync(StatusCodes.Status404NotFound, NeedsGateway));
            return;
        }

        var site = new Lazy<DashboardSite>(() =>
        {
            var local = new LocalMember(
                node.Settings.Raft.Id.Value,
                methods,
                forwarding,
                registry.WriteTo,
                safeToStop.ReportAsync,
                () => node.V2.LeaderSinceTicks is var ticks and > 0 ? new DateTimeOffset(ticks, TimeSpan.Zero) : null,
                node.Settings.QuotaBytes);
            var shown = new DashboardOptions { Local = local, Tls = TlsOf(options) };
            var made = new DashboardSite(shown, grpc, loggers);
            stopping.Register(() => _ = made.DisposeAsync().AsTask());
            return made;
        });
        DashboardSite.Map(router, () => site.Value);
    }

    // Calls to other members present --client-cert-file, or else the client listener's certificate.
    private static ClientTls? TlsOf(ServerOptions options)
    {
        if (options.ClientTls is not { } files)
        {
            return null;
        }

        try
        {
            var authorities = files.TrustedAuthorities ?? options.PeerTls?.TrustedAuthorities ?? "";
            return ClientTls.Load(files.Outgoing.Certificate, files.Outgoing.Key, authorities, "", skipsVerification: false, isDefault: true);
        }
        catch (CtlException)
        {
            // The overview will show the other members as unreachable.
            return null;
        }
    }
}
