using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Server.Api.Forwarding;
using ActorEtcd.Host.Server.Api.Gateway;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Api.Services;
using ActorEtcd.Host.Server.Observability.Metrics;

namespace ActorEtcd.Host.Server.Dashboard;

/// <summary>Exposes remote endpoints as a gRPC method table, so that callers treat local and remote members alike.</summary>
internal sealed class MemberConnection : IAsyncDisposable
{
    private readonly Upstream _upstream;

    public MemberConnection(IReadOnlyList<ClientEndpoint> endpoints, ClientTls? tls, IGrpcGuard? guard = null)
    {
        Endpoints = endpoints;
        _upstream = new Upstream(new UpstreamOptions
        {
            Endpoints = endpoints,
            Tls = tls,
            SendBytesMax = int.MaxValue,
            WaitsForStandby = false,

            // A watch has no deadline, so only a ping shows that its member has frozen. Members allow one in 5 s.
            DialKeepAliveTime = TimeSpan.FromSeconds(10),
            DialKeepAliveTimeout = TimeSpan.FromSeconds(5),
        });
        Methods = MethodsOf(new CallForwarder(_upstream), guard);
    }

    public IReadOnlyList<ClientEndpoint> Endpoints { get; }

    public GrpcMethodTable Methods { get; }

    /// <summary>The ID of the member at these endpoints; 0 until it is identified.</summary>
    public ulong Member { get; set; }

    public ValueTask DisposeAsync() => _upstream.DisposeAsync();

    private static GrpcMethodTable MethodsOf(CallForwarder passage, IGrpcGuard? guard)
    {
        var table = new GrpcMethodTable(new MetricRegistry(), guard);
        foreach (var method in GatewayRoutes.All.Values.Distinct().Append(ServiceDescriptors.UsageTop))
        {
            var (route, type) = (Rpcs.Of(method.Service.FullName, method.Name), CallForwarder.TypeOf(method));
            table.Add(route, type, passage.HandlerOf(route, type));
        }

        table.Freeze();
        return table;
    }
}
