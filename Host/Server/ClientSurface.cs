using System.Text.Json.Nodes;
using ActorEtcd.Client;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Logging;
using ActorEtcd.Host.Member.Backup;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Member.Runtime;
using ActorEtcd.Host.Member.Standby;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Host.Server.Api.Access;
using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Host.Server.Api.Gateway;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Api.Services;
using ActorEtcd.Host.Server.Api.V2;
using ActorEtcd.Host.Server.Dashboard;
using ActorEtcd.Host.Server.Diagnosis;
using ActorEtcd.Host.Server.Net.Http;
using ActorEtcd.Host.Server.Net.Tls;
using ActorEtcd.Host.Server.Observability.Audit;
using ActorEtcd.Host.Server.Observability.Instruments;
using ActorEtcd.Host.Server.Observability.Metrics;
using ActorEtcd.Host.Server.Observability.Telemetry;
using ActorEtcd.Host.Server.Observability.Usage;
using ActorEtcd.Members;
using ActorEtcd.Nodes;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Journal;
using ActorEtcd.Persistence.Platform;
using ActorEtcd.Persistence.Serialization;
using Akka.Actor;
using Microsoft.AspNetCore.Http;

namespace ActorEtcd.Host.Server;

/// <summary>A node's client APIs, in a server or an application: gRPC, JSON, the v2 API, health, metrics and the dashboard.</summary>
internal sealed class ClientSurface : IClientSurface
{
    private static readonly Version RangeStreamSince = new(3, 7);

    private readonly ActorSystem _system;
    private readonly ServerOptions _options;
    private readonly LogWriter _log;
    private readonly MemberBackup _backup;
    private readonly MemberStandby _standby;
    private readonly MetricRegistry _registry = new();
    private readonly PeerMetrics _peers;
    private readonly CommitMetrics _commits;
    private readonly V2PeerStats _peerStats;
    private readonly CancellationTokenSource _stopping = new();
    private volatile EtcdNode? _node;
    private volatile LargestPrefixesLog? _largestPrefixes;
    private bool _startsAlone;
    private DeclaredUsers? _declared;
    private UnsentMessages? _unsent;
    private LeaderRequirement? _leader;
    private ServerTelemetry? _telemetry;
    private ClientListeners? _listeners;
    private AuditTrail? _audit;
    private SymptomHistory? _symptoms;
    private LeaseLapses? _lapses;
    private RevocationSources? _revocationSources;
    private RevocationExchange? _revocations;

    public ClientSurface(
        ActorSystem system, ServerOptions options, LogWriter log, MemberBackup backup, MemberStandby standby)
    {
        _system = system;
        _options = options;
        _log = log;
        _backup = backup;
        _standby = standby;
        (options.AuthTokens as JwtTokens)?.Keys.OnRejected = reason => log.Write(
            LogSeverity.Warn,
            "auth",
            $"failed to reload the changed key of --auth-token, keeping the previous one: {reason}");
        _peers = new PeerMetrics(_registry);
        _peerStats = new V2PeerStats(_peers, TimeProvider.System);
        _commits = new CommitMetrics(_registry);
        WalObserver = new WalMetrics(_registry, _commits);
        SnapshotFileObserver = new SnapshotFileMetrics(_registry);
    }

    /// <summary>Whether the process is only a server, so no application calls the node directly.</summary>
    public bool OwnsProcess { get; init; }

    public string? ListenerProblem
        => _listeners is { } listeners ? listeners.Problem ?? _declared?.Problem : "the listeners are starting";

    public IWalObserver WalObserver { get; }

    public ISnapshotFileObserver SnapshotFileObserver { get; }

    /// <summary>What the client and metrics listeners serve, once they listen.</summary>
    public (GrpcMethodTable Methods, HttpRouter Client, HttpRouter Metrics) Registered { get; private set; }

    public EtcdSettings Instrument(EtcdSettings settings, MemberTable known)
    {
        var self = settings.Raft.Id;
        _startsAlone = known.Members.Count == 1;
        ProcessMetrics.Register(_registry);
        PeerTraffic.Get(_system).Observer = _peerStats;
        var snapshots = new SnapshotMetrics(_registry);
        var members = new MemberMetrics(_registry, self, () => _node?.Status.Leader == self, snapshots.Know);
        members.Changed(known);
        _revocationSources = new RevocationSources(_options, self, known);
        _registry.Gauge("actor_etcd_unsafe_no_fsync", "Whether this member runs with --unsafe-no-fsync: 1 or 0.").Set(_options.UnsafeNoFsync ? 1 : 0);
        return settings with
        {
            Raft = settings.Raft with { Checkpoints = snapshots },
            Segments = new MeasuredSegmentStorage(settings.Segments, _commits),
            Lease = settings.Lease with { Observer = new LeaseMetrics(_registry) },
            Apply = settings.Apply with { Compaction = new CompactionMetrics(_registry), Observer = new ApplyMetrics(_registry) },
            Reads = new ReadMetrics(_registry),
            SpaceAlarmRaised = () => _largestPrefixes?.Start(),
            MembersChanged = settings.MembersChanged + members.Changed + _revocationSources.Changed,
            Reachability = new PeerReachability
            {
                Changed = settings.Reachability.Changed + ((peer, isReachable) => _peers.ReachabilityChanged(self, peer, isReachable)),
            },
            RoundTripMeasured = (member, duration) =>
            {
                _peers.RoundTrip(member, duration);
                _peerStats.RoundTrip(member, duration);
            },
        };
    }

    public async Task ListenAsync(EtcdNode node, ClusterSurvey survey)
    {
        _node = node;
        (_options.AuthTokens as JwtTokens)?.ClusterId = () => node.ReportedClusterId;
        var bcrypt = new Bcrypt(_options.BcryptCost);
        _audit = await AuditTrail.OpenAsync(_options.Audit, _log, _registry, TimeProvider.System);
        var loggers = new HostLoggerFactory(_log) { OnRejected = RecordSymptoms(node).Increment };
        _declared = _options.AuthFile is { } file
            ? new(file, node, bcrypt, SharedTimers.Pooled, loggers.CreateLogger("auth"))
            : null;
        var gate = new MemberGate(node, _declared);
        var login = new HttpLogin(node, bcrypt);
        var v2Users = new V2AuthStore(node, bcrypt, TimeProvider.System);
        var v2Access = new V2Access(node, v2Users, login, _options.LeavesV2KeysOpen);
        var guard = new HttpGuard(gate, login, v2Access, _audit);
        var rpcGuard = new RpcGuard(node, gate, _audit);
        var version = Version.Parse(_options.CompatVersion);
        var serving = new ServingGuard(node, new LearnerGuard(node, new GuestGuard(version, rpcGuard)));
        var methods = Services(node, serving, rpcGuard, bcrypt, _standby);
        NodeMetrics.Register(_registry, node, _options.CompatVersion);
        NodeMetrics.Register(_registry, _options.Features);
        HealthMetrics.Register(_registry, node);
        BackupMetrics.Register(_registry, _backup);
        CertificateMetrics.Register(_registry, _options.ClientTls, _options.PeerTls);
        _registry.GaugeOf(
            "actor_etcd_auth_file_unapplied",
            "Whether this member's auth file or a password is unusable or not in force: 1 or 0.",
            () => _declared is { IsUnapplied: true } ? 1 : 0);
        _registry.GaugeOf(
            "actor_etcd_disk_free_bytes",
            "Free space on the volume of the data directory, or -1 if that is unknown.",
            () => Preallocation.FreeBytes(_options.DataDirectory, withRootReserve: false) ?? -1);
        _registry.GaugeOf(
            "actor_etcd_auth_enabled", "Whether auth is enabled: 1 or 0.", () => node.Auth.IsEnabled ? 1 : 0);
        _registry.GaugeOf(
            LinkFindings.FlagsMetric,
            "Whether this member's peer flags disagree with its entry in the member list: 1 or 0.",
            () => node.Members.Find(node.Settings.Raft.Id) is { } own && !AgreesWithFlags(own.PeerUrls) ? 1 : 0);
        QuotaMetrics.Register(_registry, node);
        StandbyMetrics.Register(_registry, _standby);
        _unsent = new UnsentMessages((ExtendedActorSystem)_system, node, _peers);
        _system.EventStream.Subscribe(_unsent, typeof(Akka.Event.SuppressedDeadLetter));
        _system.EventStream.Subscribe(_unsent, typeof(ActorEtcd.Host.Member.Transport.RaftMessageDropped));
        _telemetry = _options.Tracing is { } tracing ? ServerTelemetry.Start(tracing, _registry) : null;
        _leader = new LeaderRequirement(
            () => node.ExpectsLeader, node.Settings.Raft.ElectionTimeout, SharedTimers.Pooled)
        {
            IsRedirected = serving.Redirects,
            OnRefusing = serving.AskToRedial,
        };
        var witness = new CallWitness(new(_symptoms!, _log, TimeProvider.System), call => CallUsers.Of(node, call));
        var grpc = new GrpcOptions
        {
            Witness = witness,
            MaxRequestBytes = node.Settings.RequestBytesMax,
            Leader = _leader,
            Stopping = _stopping.Token,
            SlowRequests = new SlowRequests(_options.WarningRequestDuration, node.Settings.Apply.SlowBatch, _log, TimeProvider.System),
        };
        var info = new NodeInfo(node, _options.CompatVersion)
        {
            Ended = _system.WhenTerminated,
            ListenerProblem = () => ListenerProblem,
        };
        var safeToStop = new SafeToStopEndpoint(survey, node.Settings.Raft.Id, _registry);
        var router = new HttpRouter(guard) { OnRefused = (call, error) => witness.Refused(call, error) };
        safeToStop.Map(router.MapStandard(info, _registry));
        DebugEndpoints.MapVariables(router, () => RaftStatus(node), () => Peers(node), _log.Recent);
        if (_options.EnablePprof)
        {
            DebugEndpoints.MapProfiles(router, HttpRoutes.Profiles, ServerFlags.All);
        }

        if (_options.EnableV2)
        {
            router.MapV2(node, _options.Name, v2Users, v2Access, _registry, _peerStats, _stopping.Token);
        }

        if (_options.LeavesV2KeysOpen)
        {
            _log.Write(
                LogSeverity.Warn,
                "config",
                "--enable-v2=true leaves v2 keys open to anonymous clients even with auth enabled; remove the flag to require a login");
        }

        if (_options.EnableGateway)
        {
            new JsonGateway(methods, grpc, _options.CompatVersion, loggers) { IsAuthEnabled = () => node.Auth.IsEnabled }.Map(router);
        }

        if (_options.EnableDashboard)
        {
            var forwarding = new ForwardingGuard(rpcGuard);
            ServerDashboard.Map(
                router, node, methods, forwarding, safeToStop, grpc, _registry, _options, loggers, _stopping.Token);
        }

        var probes = safeToStop.Map(new HttpRouter(guard).MapProbes(info, _registry));
        var revoked = (_options.ClientTls ?? _options.PeerTls)?.Revocations;
        router.MapGet(
            HttpRoutes.Revocations,
            call => call.RespondAsync(StatusCodes.Status200OK, "text/plain; charset=utf-8", revoked?.Text ?? ""));
        if (revoked is not null)
        {
            _revocations = new(revoked, _revocationSources!.Next, loggers.CreateLogger("server"), TimeProvider.System);
            await _revocations.StartAsync();
        }

        Registered = (methods, router, probes);
        _listeners = await ClientListeners.StartAsync(
            _options, grpc, methods, router, probes, _registry, loggers, OwnsProcess && _startsAlone);
    }

    public Task ApplyUsersAsync(CancellationToken stopping) => _declared?.RunAsync(stopping) ?? Task.CompletedTask;

    public async Task DrainAsync(TimeSpan timeout)
    {
        // Streams end once their clients have received GOAWAY, so that they are not reopened on the same connection.
        _stopping.CancelAfter(ListenerDrain.DefaultNotice);
        await (_listeners?.StopAsync(timeout) ?? Task.CompletedTask);
        await _stopping.CancelAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_listeners is not null)
        {
            await _listeners.DisposeAsync();
        }

        if (_leader is not null)
        {
            await _leader.DisposeAsync();
        }

        if (_unsent is not null)
        {
            _system.EventStream.Unsubscribe(_unsent);
        }

        await (_revocations?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_audit?.DisposeAsync() ?? ValueTask.CompletedTask);
        _telemetry?.Dispose();
        _symptoms?.Dispose();
        _lapses?.Dispose();
        _stopping.Dispose();
    }

    private static JsonObject RaftStatus(EtcdNode node) => new()
    {
        ["id"] = node.Settings.Raft.Id.ToString(),
        ["term"] = node.Status.Term,
        ["lead"] = node.Status.Leader.ToString(),
        ["commit"] = node.Status.CommitIndex,
        ["applied"] = node.AppliedIndex,
    };

    private static JsonObject Peers(EtcdNode node) => new(node.Settings.Reachability.Current.Select(
        static peer => KeyValuePair.Create(peer.Key.ToString(), (JsonNode?)new JsonObject
        {
            ["reachable"] = peer.Value.IsReachable,
            ["clientURLs"] = new JsonArray([.. peer.Value.ClientUrls.Select(static url => (JsonNode)url)]),
            ["version"] = peer.Value.Version,
        })));

    // A listener may have another address and port than its URL, but not another scheme.
    private bool AgreesWithFlags(IEnumerable<string> listed) => listed.Any(url
        => _options.ListenPeerUrls.Any(own => own.IsTls == url.Split(':')[0].EndsWith('s'))
        && (!_options.AdvertisesPeerUrls || _options.AdvertisePeerUrls.Any(own => own.ToString() == url)));

    /// <returns>The counter of rejected clients.</returns>
    private Counter RecordSymptoms(EtcdNode node)
    {
        var rejections = _registry.Counters(
            Symptom.RejectionsMetric, "Connections that this member rejected in their handshake.", "listener");
        PeerTraffic.Get(_system).OnRejected = rejections.With("peer").Increment;
        _registry.CounterOf(Symptom.ErrorsMetric, "Errors in this member's log.", () => _log.Recent.Errors);
        _registry.CounterOf(Symptom.LostLinesMetric, "Log lines that an output did not take.", () => _log.LostLines);
        _registry.CounterOf(
            Symptom.AcceptFailuresMetric,
            "Attempts to accept a connection that failed for lack of file descriptors.",
            static () => OpenFilesReport.Failures);
        var throttled = 0.0;
        _registry.CounterOf(
            Symptom.ThrottledMetric,
            "Time for which the CPU limit of its control group has stopped this member.",
            () => throttled = CpuLimit.ThrottledSeconds() ?? throttled);
        _symptoms = new(_registry, () => node.IsServing, node.Settings.Raft.ElectionTimeout / 2, SharedTimers.Pooled);
        if (_options.FollowsCrash)
        {
            _symptoms.Record(Symptom.Crash, "start on an unreleased lock file");
        }

        if (_options.IsInRestartLoop)
        {
            _symptoms.Record(Symptom.RestartLoop, "start after four orderly stops within 20 minutes");
        }

        return rejections.With("client");
    }

    private GrpcMethodTable Services(
        EtcdNode node, ServingGuard guard, RpcGuard access, Bcrypt bcrypt, MemberStandby standby)
    {
        var version = Version.Parse(_options.CompatVersion);
        var headers = new ResponseHeaders(node);
        var meter = new LoadMeter(call => CallUsers.Of(node, call), TimeProvider.System, Random.Shared);
        var sizes = new SizeCache(() => node.View, TimeProvider.System);
        _largestPrefixes = new LargestPrefixesLog(sizes, () => node.V2.State.Sum.Bytes, _log);
        var table = new GrpcMethodTable(_registry, guard, _options.ExtensiveMetrics) { Observer = meter };
        new KvService(node, headers).Register(table);
        new WatchService(node, headers, new WatchMetrics(_registry), meter) { OnRefused = access.WatchRefused }.Register(table);
        _lapses = new(
            async id => (await node.LeaseTimeToLiveAsync(id)).RemainingSeconds,
            async id => await node.LeaseKeysAsync(id),
            SharedTimers.Pooled);
        new LeaseService(node, headers, guard, _lapses).Register(table);
        new ClusterService(node, headers, _registry, TimeProvider.System).Register(table);
        new MaintenanceService(node, headers, new HashMetrics(_registry), new StorageMetrics(_registry), _options.CompatVersion).Register(table);
        new SnapshotService(node, new StorageMetrics(_registry), _options.CompatVersion).Register(table);
        new LockService(node, headers).Register(table);
        new ElectionService(node, headers).Register(table);
        new AuthService(node, headers, bcrypt).Register(table);
        new UsageService(node, headers, sizes, meter).Register(table);
        new QuotaService(node, headers).Register(table);
        new StandbyService(node, headers, standby).Register(table);
        new HealthService(node.Serving).Register(table);
        ReflectionService.Register(table);
        if (version >= RangeStreamSince)
        {
            new RangeStreamService(node, headers).Register(table);
        }

        return table;
    }
}
