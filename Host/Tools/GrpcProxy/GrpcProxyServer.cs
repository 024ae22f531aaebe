using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Logging;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server;
using ActorEtcd.Host.Server.Api.Forwarding;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Api.Services;
using ActorEtcd.Host.Server.Config;
using ActorEtcd.Host.Server.Net.Budgets;
using ActorEtcd.Host.Server.Net.Http;
using ActorEtcd.Host.Server.Net.Tls;
using ActorEtcd.Host.Server.Observability.Logging;
using ActorEtcd.Host.Server.Observability.Metrics;
using ActorEtcd.Host.Server.Startup;
using ActorEtcd.Host.Tools.GrpcProxy.Leasing;
using Akka.Actor;
using Google.Protobuf.Reflection;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>A gRPC proxy in front of a cluster (etcd: <c>grpc-proxy</c>). Its only state is active calls and cached responses.</summary>
internal sealed class GrpcProxyServer : IAsyncDisposable
{
    private const string Caller = "grpc-proxy";

    /// <summary>gRPC's default 4 MiB message limit, minus the overhead that <see cref="GrpcOptions"/> adds.</summary>
    private const int RequestBytesMax = (4 << 20) - (512 << 10);

    private const int OwnedKeysMax = 65_536;

    private static readonly TimeSpan StopGrace = TimeSpan.FromSeconds(5);

    // Short, because the cluster has already waited before it reports that it has no leader.
    private static readonly TimeSpan LeaderCheckInterval = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan SyncTimeout = TimeSpan.FromSeconds(5);

    private readonly GrpcProxyOptions _options;
    private readonly LogWriter _log;
    private readonly ProxyMemory _memory = new(TimeProvider.System);
    private readonly Upstream _upstream;
    private readonly KeyNamespace _space;
    private readonly ActorSystem _system;
    private readonly MetricRegistry _registry = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly CancellationTokenSource _endStreams = new();
    private readonly List<ClientListener> _listeners = [];
    private readonly LeaderMonitor _leaderMonitor;
    private readonly LeaderRequirement _leader;
    private readonly ProxyRegistration? _registration;
    private readonly Task _syncing;
    private LeasingSession? _leasing;
    private ProxyHttp? _http;
    private RevocationExchange? _revocations;

    private GrpcProxyServer(GrpcProxyOptions options, LogWriter log)
    {
        _options = options;
        _log = log;
        _upstream = new Upstream(options, _memory);
        _space = new KeyNamespace(options.Namespace);
        var akkaLog = AkkaLogSetup.Use(log);
        _system = ActorSystem.Create("grpc-proxy", AkkaConfig.ForActorsAlone());
        akkaLog.EndStart();
        _leaderMonitor = new LeaderMonitor(_upstream, TimeProvider.System);
        _leader = new LeaderRequirement(() => _leaderMonitor.HasLeader, LeaderCheckInterval);
        _registration = options.ResolverPrefix.Length > 0 ? new ProxyRegistration(options, _upstream, _space, log, TimeProvider.System) : null;
        _syncing = options.AutoSyncInterval > TimeSpan.Zero ? SyncAsync() : Task.CompletedTask;
    }

    /// <summary>Starts listening. The cluster does not need to be running yet.</summary>
    /// <exception cref="ListenException">An address cannot be bound.</exception>
    /// <exception cref="ConfigException">A TLS file is missing or invalid.</exception>
    public static async Task<GrpcProxyServer> StartAsync(GrpcProxyOptions options, LogWriter log)
    {
        var server = new GrpcProxyServer(options, log);
        try
        {
            await server.ListenAsync();
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _endStreams.CancelAfter(ListenerDrain.DefaultNotice);
        await Task.WhenAll(_listeners.Select(static listener => listener.StopAsync(StopGrace)));
        foreach (var listener in _listeners)
        {
            await listener.DisposeAsync();
        }

        await (_leasing?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_registration?.DisposeAsync() ?? ValueTask.CompletedTask);
        await _leader.DisposeAsync();
        await _leaderMonitor.DisposeAsync();
        await _syncing;
        await (_revocations?.DisposeAsync() ?? ValueTask.CompletedTask);
        await _system.Terminate();
        await _upstream.DisposeAsync();
        _http?.Dispose();
        _stop.Dispose();
        _endStreams.Dispose();
    }

    private async Task ListenAsync()
    {
        var loggers = new HostLoggerFactory(_log);
        ProcessMetrics.Register(_registry);
        var tls = _options.ListenTls is { } files ? new TlsServer(files, loggers.CreateLogger(Caller)) : null;
        if (_options.ListenTls?.Revocations is { } revoked)
        {
            _revocations = new(
                revoked,
                () => RevocationSources.Of(_upstream.Endpoints, _options.Tls),
                loggers.CreateLogger(Caller),
                TimeProvider.System);
            await _revocations.StartAsync();
        }

        var http = _http = new ProxyHttp(_options, _upstream, _space, _registry, OwnTls());
        var router = http.Map(new HttpRouter());
        if (_options.ServesProfiles)
        {
            DebugEndpoints.MapProfiles(router, HttpRoutes.ProxyProfiles, GrpcProxyFlags.All);
        }

        await OpenAsync(new ListenEndPoint(_options.Listen, tls), Methods(), router, loggers);
        if (_options.MetricsListen is { } metrics)
        {
            await OpenAsync(
                new ListenEndPoint(metrics, _options.MetricsOverTls ? tls : null), new GrpcMethodTable(new MetricRegistry()), http.Map(new HttpRouter()), loggers);
        }

        _log.Write(
            LogSeverity.Info, Caller, "started gRPC proxy", ("address", _listeners[0].EndPoints[0].ToString()), ("endpoints", _options.Endpoints.Select(static endpoint => endpoint.Text)));
    }

    private async Task OpenAsync(ListenEndPoint endPoint, GrpcMethodTable methods, HttpRouter router, HostLoggerFactory loggers)
        => _listeners.Add(await ClientListener.StartAsync(
            new ClientListenerOptions
            {
                EndPoints = [endPoint],
                Budgets = new(ClientLimits.OfProcess(), new(), loggers.CreateLogger(Caller), TimeProvider.System)
                {
                    IsHeapScarce = _memory.IsScarce,
                },
                Grpc = new GrpcOptions { MaxRequestBytes = RequestBytesMax, Leader = _leader, Stopping = _endStreams.Token },
                MaxConcurrentStreams = _options.MaxConcurrentStreams,
                KeepAliveMinTime = _options.KeepAliveMinTime,
                EnforcesPingPolicyOverTls = true,
                KeepAliveInterval = _options.KeepAliveInterval,
                KeepAliveTimeout = _options.KeepAliveTimeout,
            },
            methods,
            router,
            loggers));

    // For its own health check, the proxy skips verification and presents its server certificate as the client certificate.
    private ClientTls? OwnTls() => _options.ListenTls is { } own
        ? ClientTls.Load(own.Certificate, own.Key, "", "", skipsVerification: true, isDefault: true)
        : null;

    private GrpcMethodTable Methods()
    {
        var share = new ConnectionShare(ClientLimits.OfProcess().Streams, _options.LogsCalls ? new CallLog(_log) : null);
        var table = new GrpcMethodTable(_registry, share);
        var metrics = new ProxyMetrics(_registry);
        var seen = new RevisionsSeen();
        var passage = new CallForwarder(_upstream);
        var hub = _system.ActorOf(
            Props.Create(() => new ProxyWatchHubActor(_upstream, _space, seen, metrics)), "watch");
        var access = new AnonymousAccess(_upstream, _space, TimeProvider.System);
        var leases = _space.IsWhole ? null : new NamespacedLeases(_upstream, _space, TimeProvider.System);
        new KvProxy(_upstream, KvOf(seen), access, leases, seen, metrics, _options.OrdersSerializableReads).Register(table, _space);
        new WatchProxy(_upstream, _space, seen, hub, share).Register(table);
        new LeaseProxy(_upstream, leases, share).Register(table);
        new ClusterProxy(_upstream, _options, _registration).Register(table);
        new HealthProxy(_upstream).Register(table);
        ReflectionProxy.Register(table, _upstream);
        if (leases is not null)
        {
            new NamespacedMethods(_upstream, _space, leases).Register(table);
        }

        foreach (var method in ServiceDescriptors.All.SelectMany(static file => file.Services).SelectMany(static service => service.Methods))
        {
            var (route, type) = (Rpcs.Of(method.Service.FullName, method.Name), CallForwarder.TypeOf(method));
            if (!table.Has(route))
            {
                var forward = passage.HandlerOf(route, type);
                table.Add(route, type, _space.IsWhole ? forward : NamespacedMethods.ForwardOrRefuse(route, forward));
            }
        }

        return table.Quick(EtcdMethods.Kv).Quick(EtcdMethods.LeaseService).Quick(EtcdMethods.WatchService);
    }

    private IClusterKv KvOf(RevisionsSeen seen)
    {
        var kv = new ClusterKv(_upstream, _space, seen, _options.OrdersSerializableReads);
        if (_options.LeasingPrefix.Length == 0)
        {
            return kv;
        }

        var leasingKeys = new KeyNamespace(_options.LeasingPrefix);
        var table = new LeasingTable(
            leasingKeys, OwnedKeysMax, ProxyMemory.CacheBytesMax, static () => Environment.TickCount64);
        var transfer = new OwnershipTransfer(kv, table, leasingKeys, TimeProvider.System);
        _leasing = new LeasingSession(_upstream, _space, leasingKeys, table, transfer, _options.LeasingTimeToLive, _log, TimeProvider.System);
        return new LeasingKv(kv, table, _leasing, transfer, leasingKeys, seen);
    }

    private async Task SyncAsync()
    {
        using var timer = new PeriodicTimer(_options.AutoSyncInterval);
        try
        {
            while (await timer.WaitForNextTickAsync(_stop.Token))
            {
                await SyncOnceAsync();
            }
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // Shutting down.
        }
    }

    private async Task SyncOnceAsync()
    {
        try
        {
            var context = CallContext.Own(SyncTimeout, _stop.Token);
            var channel = await _upstream.PickAsync(context);
            var list = await channel.UnaryAsync(EtcdMethods.MemberList, new MemberListRequest(), context.Remaining, context.Cancellation);
            ClientEndpoint[] endpoints = [.. list.Members.Where(static member => !member.IsLearner).SelectMany(static member => member.ClientURLs).Select(ClientEndpoint.Parse)];
            if (endpoints.Length > 0)
            {
                _upstream.Replace(endpoints);
            }
        }
        catch (Exception failure) when (failure is GrpcStatusException or GrpcCallException)
        {
            _log.Write(LogSeverity.Warn, Caller, "failed to fetch the member list", ("error", failure.Message));
        }
    }
}
