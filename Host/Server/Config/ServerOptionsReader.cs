using System.Net;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Logging;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Host.Server.Config;
using ActorEtcd.Host.Server.Observability.Audit;
using ActorEtcd.Host.Server.Observability.Logging;
using ActorEtcd.Persistence.Files;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Host.Config;

/// <summary>Builds validated options from flag values, with etcd's rules (<c>embed/config.go</c>).</summary>
internal static class ServerOptionsReader
{
    // The default, used when the flag is 0.
    private static readonly TimeSpan WarningRequestDefault = TimeSpan.FromMilliseconds(300);

    private const long ElectionTimeoutMillisecondsMax = 50_000;

    /// <exception cref="ConfigException">A value or a combination is wrong.</exception>
    public static ServerOptions Read(FlagValues flags)
    {
        var name = flags.Text("name");
        var gates = FeatureGates.Read(flags);
        var log = LogFlags.Read(flags);
        var discovery = DiscoveryOptions.Read(flags);
        var proxy = ProxyOptions.Read(flags);
        CheckTimes(flags.Number("heartbeat-interval"), flags.Number("election-timeout"));
        var mayBeProxy = proxy.IsOn || discovery is { Url: not null, FallsBackToProxy: true };
        if (!mayBeProxy && flags.File is null && flags.IsGiven("listen-client-urls") && !flags.IsGiven("advertise-client-urls"))
        {
            throw new ConfigException("--advertise-client-urls is required when --listen-client-urls is set explicitly");
        }

        var advertisePeerUrls = DefaultHost.Advertised(flags, "initial-advertise-peer-urls", "listen-peer-urls");
        var cluster = flags.Text("initial-cluster") is { Length: > 0 } given
            ? given
            : string.Join(',', advertisePeerUrls.Select(url => $"{Listable(name)}={url}"));
        var protocol = TlsProtocol.Parse(flags.Text("tls-min-version"), flags.Text("tls-max-version"), flags.Text("cipher-suites"));
        var clientTls = ClientTlsOf(flags, protocol);
        var clientAutoTls = clientTls is null && flags.Switch("auto-tls");
        var servesTls = clientTls is not null || clientAutoTls;
        var peerTls = PeerTlsOf(flags, protocol);
        var peerAutoTls = peerTls is null && flags.Switch("peer-auto-tls");
        var dataDirectory = flags.Text("data-dir") is { Length: > 0 } directory ? directory : $"{name}.etcd";
        var revocations = KnownRevocations.For(DurableFiles.FullPath(dataDirectory), clientTls, peerTls);
        return new ServerOptions
        {
            Flags = flags,
            Name = name,
            DataDirectory = DurableFiles.FullPath(dataDirectory),
            WalDirectory = flags.Text("wal-dir") is { Length: > 0 } wal ? DurableFiles.FullPath(wal) : null,
            ListenPeerUrls = Bindable(flags, "listen-peer-urls", servesTls: peerTls is not null || peerAutoTls),
            ListenClientUrls = Bindable(flags, "listen-client-urls", servesTls),
            ListenHttpUrls = BindableOrNone(flags, "listen-client-http-urls", servesTls),
            ListenMetricsUrls = BindableOrNone(flags, "listen-metrics-urls", servesTls),
            ReusePort = flags.Switch("socket-reuse-port"),
            AdvertisePeerUrls = advertisePeerUrls,
            AdvertiseClientUrls = DefaultHost.Advertised(flags, "advertise-client-urls", "listen-client-urls"),
            InitialCluster = InitialMember.ParseCluster(cluster),
            InitialClusterToken = flags.Text("initial-cluster-token"),
            IsJoining = flags.Text("initial-cluster-state") == "existing",
            AdvertisesPeerUrls = flags.IsGiven("initial-advertise-peer-urls"),
            ForceNewCluster = flags.Switch("force-new-cluster"),
            UnsafeNoFsync = flags.Switch("unsafe-no-fsync"),
            PeerSourceAddress = gates.IsEnabled(FeatureGates.SetMemberLocalAddr) ? SourceAddressOf(advertisePeerUrls) : null,
            Values = SharedFlags.Read(flags),
            ConcurrentStreamsMax = flags.Number("max-concurrent-streams", max: uint.MaxValue) is > 0 and var streams ? (uint)streams : uint.MaxValue,
            ClientLimits = new ActorEtcd.Host.Server.Net.Budgets.ClientLimits(
                Connections: flags.Number("max-client-connections", max: int.MaxValue),
                Streams: flags.Number("max-client-streams", max: int.MaxValue),
                Watchers: flags.Number("max-client-watchers", max: int.MaxValue),
                BufferedBytes: flags.Number("max-client-buffer-bytes", max: long.MaxValue / 2)),
            KeepAliveMinTime = flags.Interval("grpc-keepalive-min-time"),
            KeepAliveInterval = flags.Interval("grpc-keepalive-interval") is { Ticks: > 0 } interval ? interval : Timeout.InfiniteTimeSpan,
            KeepAliveTimeout = flags.Interval("grpc-keepalive-timeout"),
            EnableGateway = flags.Switch("enable-grpc-gateway"),
            EnableDashboard = flags.Switch("enable-dashboard"),
            HttpAccess = HttpAccess.Read(flags),
            EnableV2 = flags.Switch("enable-v2"),
            LeavesV2KeysOpen = flags.IsGiven("enable-v2") && flags.Switch("enable-v2"),
            Audit = AuditOf(flags),
            EnablePprof = flags.Switch("enable-pprof"),
            ExtensiveMetrics = flags.Text("metrics") == "extensive",
            WarningRequestDuration = flags.Interval("warning-unary-request-duration") is { Ticks: > 0 } slow ? slow : WarningRequestDefault,
            Features = gates,
            Corruption = CorruptionOptions.Read(flags, gates),
            Discovery = discovery,
            Proxy = proxy,
            Tracing = TracingFlags.Read(flags),
            Hocon = HoconFile.Read(flags.TextOrNull("hocon-file")),
            AutoCompaction = AutoCompaction.Parse(flags.Text("auto-compaction-mode"), flags.Text("auto-compaction-retention")),
            ClientTls = clientTls is null ? null : clientTls with { Revocations = revocations },
            ClientAutoTls = clientAutoTls,
            PeerTls = peerTls is null ? null : peerTls with { Revocations = revocations },
            PeerAutoTls = peerAutoTls,
            PeerSkipsAddresses = flags.Switch("peer-skip-client-san-verification"),
            TlsProtocol = protocol,
            SelfSignedYears = (int)flags.Limit("self-signed-cert-validity", min: 1, max: 1000),
            AuthTokens = TokenOptions.Parse(
                flags.Text("auth-token"),
                TimeSpan.FromSeconds(flags.Limit("auth-token-ttl", 0, int.MaxValue)),
                TimeProvider.System),
            AuthFile = AuthFileOf(flags),
            BcryptCost = BcryptCostOf(flags.Number("bcrypt-cost", min: int.MinValue)),
            Backup = BackupFlags.Read(flags),
            Standby = StandbyFlags.Read(flags),
            Arbiter = ArbiterFlags.Read(flags),
            Log = log,
            CompatVersion = CompatVersionOf(flags.Text("compat-version")),
        };
    }

    /// <summary>Checks that a member without data is in the initial cluster, with its URLs.</summary>
    /// <exception cref="ConfigException">The member is not in the initial cluster with these URLs.</exception>
    public static InitialMember CheckBootstrap(ServerOptions options)
        => CheckBootstrap(options.InitialCluster, options.Name, options.AdvertisePeerUrls);

    /// <summary>Checks that the name is in the cluster, with the URLs.</summary>
    /// <exception cref="ConfigException">The name is not in the cluster with these URLs.</exception>
    public static InitialMember CheckBootstrap(
        IReadOnlyList<InitialMember> cluster, string name, IReadOnlyList<EtcdUrl> advertisePeerUrls)
    {
        var self = Find(cluster, name);
        return PeerUrls.AreSame(advertisePeerUrls.Select(static url => url.ToString()), self.PeerUrls.Select(static url => url.ToString()), PeerUrls.Resolve)
            ? self
            : throw new ConfigException(
                $"--initial-cluster has {self.Name}={string.Join(',', self.PeerUrls)} but --initial-advertise-peer-urls is {string.Join(',', advertisePeerUrls)}; they must be the same");
    }

    /// <summary>Checks a joining member's name only, because the cluster already knows its URLs.</summary>
    /// <exception cref="ConfigException">It is not in the initial cluster.</exception>
    public static InitialMember CheckJoin(ServerOptions options) => Find(options.InitialCluster, options.Name);

    private static InitialMember Find(IEnumerable<InitialMember> cluster, string name)
        => cluster.FirstOrDefault(member => member.Name == name)
            ?? throw new ConfigException(
                $"couldn't find local name \"{Listable(name)}\" in the initial cluster configuration");

    /// <exception cref="ConfigException">No <c>--initial-cluster</c> can hold the name.</exception>
    private static string Listable(string name) => name is [not ' ', ..] && !name.AsSpan().ContainsAny(',', '=')
        ? name
        : throw new ConfigException(
            $"invalid value \"{name}\" for flag --name: expected a name without a comma, = or a leading space");

    private static void CheckTimes(long heartbeat, long election)
    {
        foreach (var (name, value) in new[] { ("heartbeat-interval", heartbeat), ("election-timeout", election) })
        {
            if (value == 0)
            {
                throw new ConfigException($"--{name} must be >0 (set to 0ms)");
            }
        }

        if (election / 5 < heartbeat)
        {
            throw new ConfigException(
                $"--election-timeout[{election}ms] should be at least as 5 times as --heartbeat-interval[{heartbeat}ms]");
        }

        if (election > ElectionTimeoutMillisecondsMax)
        {
            throw new ConfigException(
                $"--election-timeout[{election}ms] is too long, and should be set less than {ElectionTimeoutMillisecondsMax}ms");
        }
    }

    // etcd: Config.InferLocalAddr. Host names are not resolved.
    private static IPAddress? SourceAddressOf(IEnumerable<EtcdUrl> urls) => urls
        .Select(static url => !url.IsSocket && IPAddress.TryParse(url.Host, out var address) ? address : null)
        .FirstOrDefault(static address => address is not null && !IPAddress.IsLoopback(address) && !address.Equals(IPAddress.Any) && !address.Equals(IPAddress.IPv6Any));

    private static AuthFile? AuthFileOf(FlagValues flags) => flags.TextOrNull("auth-file") switch
    {
        null => null,
        _ when flags.IsChanged("standby-of") => throw new ConfigException(
            "--auth-file cannot change a standby, which has its source's users; "
            + "promote it and remove --standby-of first"),
        var path => AuthFile.Read(path),
    };

    private static AuditSettings? AuditOf(FlagValues flags) => flags.TextOrNull("audit-log") switch
    {
        null => null,
        var name when name == "-" || !LogSettings.IsFile(name) => throw new ConfigException(
            $"--audit-log={name} is not a path: give a file, or use --audit-log=log to write to the outputs of the member's log"),
        var path => new AuditSettings(path, LogRotation.Parse(flags.Text("audit-log-rotation-config-json"))),
    };

    private static TlsFiles? ClientTlsOf(FlagValues flags, TlsProtocol protocol) => TlsFiles.Of(
        flags.Text("cert-file"),
        flags.Text("key-file"),
        flags.Text("trusted-ca-file"),
        flags.Text("client-crl-file"),
        flags.Switch("client-cert-auth"),
        flags.List("client-cert-allowed-hostname"),
        flags.List("client-cert-allowed-cn"),
        protocol)?.WithClientCertificate(flags.Text("client-cert-file"), flags.Text("client-key-file"));

    private static TlsFiles? PeerTlsOf(FlagValues flags, TlsProtocol protocol) => TlsFiles.Of(
        flags.Text("peer-cert-file"),
        flags.Text("peer-key-file"),
        flags.Text("peer-trusted-ca-file"),
        flags.Text("peer-crl-file"),
        flags.Switch("peer-client-cert-auth"),
        flags.List("peer-cert-allowed-hostname"),
        flags.List("peer-cert-allowed-cn"),
        protocol)?.WithClientCertificate(flags.Text("peer-client-cert-file"), flags.Text("peer-client-key-file"));

    private static IReadOnlyList<EtcdUrl> BindableOrNone(FlagValues flags, string name, bool servesTls)
        => flags.Text(name).Length == 0 ? [] : Bindable(flags, name, servesTls);

    private static IReadOnlyList<EtcdUrl> Bindable(FlagValues flags, string name, bool servesTls)
    {
        var urls = flags.Urls(name);
        foreach (var url in urls)
        {
            if (url.IsTls && !servesTls)
            {
                throw new ConfigException($"cannot listen on TLS for {url.Host}:{url.Port}: KeyFile and CertFile are not presented");
            }

            try
            {
                url.ToListenEndPoint();
            }
            catch (ConfigException error)
            {
                throw new ConfigException($"{error.Message} in --{name}");
            }
        }

        return urls;
    }

    // As in etcd, an out-of-range bcrypt cost does not prevent the start.
    private static int BcryptCostOf(long cost)
        => cost is >= Bcrypt.CostMin and <= Bcrypt.CostMax ? (int)cost : Bcrypt.CostDefault;

    private static string CompatVersionOf(string version)
        => version.Split('.') is { Length: 3 } parts && parts.All(static part => part.Length > 0 && part.All(char.IsAsciiDigit))
            && Version.TryParse(version, out _)
            ? version
            : throw new ConfigException($"invalid value \"{version}\" for flag --compat-version: expected a version such as 3.5.13");
}
