using System.Text.Json;
using ActorEtcd.Host.Client.Dialing;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Logging;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Config;
using ActorEtcd.Host.Server.Discovery;
using ActorEtcd.Host.Server.Net.Http;
using ActorEtcd.Host.Server.Observability.Metrics;
using ActorEtcd.Host.Server.Startup;
using Microsoft.Extensions.Logging;

namespace ActorEtcd.Host.Tools.Proxy;

/// <summary>
/// The v2 proxy: forwards v2 API requests without joining the cluster (etcd 3.4: <c>startProxy</c>). It stores the cluster's URLs in
/// <c>proxy/cluster</c> in its data directory and refreshes them from the member list.
/// </summary>
internal sealed class ProxyServer : IAsyncDisposable
{
    private const string Caller = "proxy";

    private static readonly TimeSpan StopGrace = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

    private readonly ServerOptions _options;
    private readonly ProxyOptions _proxy;
    private readonly LogWriter _log;
    private readonly ProxyEndpoints _endpoints;
    private readonly ProxyFile _file;
    private readonly TlsClientContext? _tls;
    private readonly HttpClient _http;
    private readonly CancellationTokenSource _stopping = new();
    private ClientListener? _listener;
    private HttpProxy? _handler;
    private Task _refreshing = Task.CompletedTask;

    private ProxyServer(ServerOptions options, LogWriter log)
    {
        _options = options;
        _proxy = options.Proxy;
        _log = log;
        _endpoints = new ProxyEndpoints(_proxy.FailureWait, TimeProvider.System, Random.Shared);
        _file = new ProxyFile(options.DataDirectory);
        _tls = MemberTls.Of(options);
        _http = new HttpClient(NewHandler()) { Timeout = RequestTimeout };
    }

    /// <summary>
    /// Whether to run as a proxy. Existing data directory contents take precedence over flags (etcd: <c>identifyDataDirOrDie</c>).
    /// </summary>
    /// <exception cref="ConfigException">The directory contains both member and proxy data.</exception>
    public static bool ShouldRun(ServerOptions options, LogWriter log)
    {
        var isMember = Directory.Exists(Path.Combine(options.DataDirectory, "member"));
        var isProxy = new ProxyFile(options.DataDirectory).HasDirectory;
        if (isMember && isProxy)
        {
            throw new ConfigException($"invalid datadir {options.DataDirectory}. Both member and proxy directories exist.");
        }

        if (isProxy || (isMember && options.Proxy.IsOn))
        {
            var kind = isMember ? "member" : "proxy";
            log.Write(LogSeverity.Info, Caller, "server has been already initialized", ("data-dir", options.DataDirectory), ("dir-type", kind));
        }

        return isProxy || (!isMember && options.Proxy.IsOn);
    }

    /// <summary>Starts the proxy. The cluster does not need to be running yet.</summary>
    /// <param name="members">The initial members, or null to take them from the flags or discovery.</param>
    public static async Task<ProxyServer> StartAsync(
        ServerOptions options, IReadOnlyList<InitialMember>? members, LogWriter log, CancellationToken cancellation)
    {
        IneffectiveFlags.Report(options, log, isProxy: true);
        var server = new ProxyServer(options, log);
        try
        {
            await server.StartAsync(members, cancellation);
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
        ServiceManager.Stopping();
        await _stopping.CancelAsync();
        await _refreshing;
        if (_listener is not null)
        {
            await _listener.StopAsync(StopGrace);
            await _listener.DisposeAsync();
        }

        _handler?.Dispose();
        _http.Dispose();
        _stopping.Dispose();
    }

    private async Task StartAsync(IReadOnlyList<InitialMember>? members, CancellationToken cancellation)
    {
        var loggers = new HostLoggerFactory(_log);
        if (_proxy.IsOn)
        {
            _file.IsReadOnly = _proxy.IsReadOnly;
        }

        if (!_file.Exists)
        {
            members ??= await InitialMembers.GetClusterAsync(_options, _log, cancellation);
            _file.Write(members.SelectMany(static member => member.PeerUrls).Select(static url => url.ToString()), clientUrls: []);
        }

        var peerUrls = _file.Read().PeerUrls;
        _log.Write(LogSeverity.Info, Caller, "proxy using peer URLS", ("peer-urls", peerUrls));
        var registry = new MetricRegistry();
        ProcessMetrics.Register(registry);
        var mode = _proxy with { IsReadOnly = _file.IsReadOnly };
        _handler = new HttpProxy(mode, _endpoints, NewHandler(), () => _tls?.Certificate, _log);
        _listener = await ClientListener.StartAsync(
            new ClientListenerOptions
            {
                EndPoints = ClientPorts.Of(_options, _options.ListenClientUrls, loggers.CreateLogger(Caller)),
                Access = _options.HttpAccess,
                ReusePort = _options.ReusePort,
            },
            new GrpcMethodTable(registry),
            _handler.Map(new HttpRouter().MapGet(HttpRoutes.Metrics, call => StandardEndpoints.ServeMetrics(call, registry))),
            loggers,
            cancellation);
        _refreshing = RefreshAsync();
        _log.Write(LogSeverity.Info, Caller, "ready to proxy client requests");
        ServiceManager.Ready();
    }

    private SocketsHttpHandler NewHandler()
    {
        var handler = MemberHttp.HandlerOf(tls: null, dialTimeout: _proxy.DialTimeout);
        handler.ConnectCallback = async (context, cancellation) => new TimeLimitedStream(
            await Dialer.OpenAsync(context.DnsEndPoint, cancellation), _proxy.ReadTimeout, _proxy.WriteTimeout);
        if (_tls is { } tls)
        {
            HttpTls.Use(handler, host => tls.OptionsFor(host));
        }

        return handler;
    }

    private async Task RefreshAsync()
    {
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                await RefreshOnceAsync();
                var pause = _endpoints.Available.Count == 0 && _proxy.RefreshInterval > RetryInterval ? RetryInterval : _proxy.RefreshInterval;
                await Task.Delay(pause, _stopping.Token);
            }
            catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
            {
                return;
            }
        }
    }

    private async Task RefreshOnceAsync()
    {
        var known = _file.Read();
        var (peerUrls, clientUrls) = await AskClientsAsync(known.ClientUrls) ?? await AskPeersAsync(known.PeerUrls) ?? ([], []);
        if (clientUrls.Count == 0)
        {
            _log.Write(LogSeverity.Warn, Caller, "failed to get cluster from remote peers", ("peer-urls", known.PeerUrls));
            _endpoints.Replace([]);
            return;
        }

        _file.Write(peerUrls, clientUrls);
        _endpoints.Replace(clientUrls.Where(static url => url.StartsWith("http", StringComparison.Ordinal)).Select(static url => new Uri(url)));
    }

    // Fetches /v2/members from the known client URLs. The caller falls back to the peer URLs.
    private async Task<(IReadOnlyList<string> Peers, IReadOnlyList<string> Clients)?> AskClientsAsync(IReadOnlyList<string> clientUrls)
    {
        foreach (var url in clientUrls.Where(static url => url.StartsWith("http", StringComparison.Ordinal)))
        {
            try
            {
                using var list = JsonDocument.Parse(await _http.GetByteArrayAsync(new Uri(new Uri(url), "/v2/members"), _stopping.Token));
                var members = list.RootElement.GetProperty("members").EnumerateArray().ToArray();
                return (UrlsOf(members, "peerURLs"), UrlsOf(members, "clientURLs"));
            }
            catch (Exception failure) when (failure is HttpRequestException or JsonException or KeyNotFoundException or InvalidOperationException
                || (failure is OperationCanceledException && !_stopping.IsCancellationRequested))
            {
                _log.Write(LogSeverity.Debug, Caller, "no member list", ("endpoint", url), ("error", failure.Message));
            }
        }

        return null;
    }

    private static string[] UrlsOf(JsonElement[] members, string name)
        => [.. members.SelectMany(member => member.GetProperty(name).EnumerateArray()).Select(static url => url.GetString()!)];

    private async Task<(IReadOnlyList<string> Peers, IReadOnlyList<string> Clients)?> AskPeersAsync(IReadOnlyList<string> peerUrls)
    {
        var cluster = await new RunningCluster(PeerTls.Of(_options, new HostLoggerFactory(_log).CreateLogger(Caller))).AskAsync(peerUrls, RequestTimeout);
        return cluster is null
            ? null
            : ([.. cluster.Members.SelectMany(static member => member.PeerUrls)], [.. cluster.Members.SelectMany(static member => member.ClientUrls)]);
    }
}
