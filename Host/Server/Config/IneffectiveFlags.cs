using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Logging;
using ActorEtcd.Host.Member.Arbiter;
using ActorEtcd.Host.Server.Api.Auth;

namespace ActorEtcd.Host.Server.Config;

/// <summary>
/// Finds supported flags that have no effect in combination with the others. Where that leaves a connection without a
/// protection that was asked for, the start is refused; anything else is a warning. The options' listen URLs must be
/// those that the process really opens.
/// </summary>
internal sealed class IneffectiveFlags
{
    private const string Incoming = " on incoming connections";
    private const string NeedsPeerCertificate = "it needs --peer-cert-file and --peer-key-file.";

    private static readonly string[] ClientRestrictions = ["client-crl-file", "client-cert-allowed-hostname", "client-cert-allowed-cn"];
    private static readonly string[] PeerRestrictions = ["peer-crl-file", "peer-cert-allowed-hostname", "peer-cert-allowed-cn"];
    private static readonly string[] StandbyTls = ["standby-cacert", "standby-cert", "standby-key"];
    private static readonly string[] StandbyLogin = ["standby-user", "standby-password-file"];

    private static readonly string[] DiscoveryTls =
    [
        "discovery-cert", "discovery-key", "discovery-cacert", "discovery-insecure-transport", "discovery-insecure-skip-tls-verify",
    ];

    private readonly FlagValues _flags;
    private readonly ServerOptions _options;
    private readonly List<string> _warnings = [];
    private readonly HashSet<string> _reported = [];

    private IneffectiveFlags(FlagValues flags, ServerOptions options) => (_flags, _options) = (flags, options);

    private EtcdUrl[] ClientUrls => [.. _options.ListenClientUrls, .. _options.ListenHttpUrls];

    private bool HasClientTls => ClientUrls.Concat(_options.ListenMetricsUrls).Any(static url => url.IsTls);

    private bool HasPeerTls => _options.ListenPeerUrls.Any(static url => url.IsTls);

    /// <summary>Logs the warnings of a server, an embedded node or a v2 proxy.</summary>
    /// <exception cref="ConfigException">A protection would not be enforced.</exception>
    public static void Report(ServerOptions options, LogWriter log, bool isProxy = false)
    {
        foreach (var warning in WarningsFor(options, isProxy))
        {
            log.Write(LogSeverity.Warn, "config", warning);
        }
    }

    /// <exception cref="ConfigException">A protection would not be enforced.</exception>
    public static IReadOnlyList<string> WarningsFor(ServerOptions options, bool isProxy = false)
    {
        if (options.Flags is not { } flags)
        {
            return [];
        }

        var check = new IneffectiveFlags(flags, isProxy ? options with { ListenPeerUrls = [], ListenHttpUrls = [], ListenMetricsUrls = [] } : options);
        if (isProxy)
        {
            check.CheckProxy();
        }
        else
        {
            check.CheckPeerListeners();
        }

        check.CheckClientListeners(isProxy);
        check.CheckCertificates();
        check.CheckHocon();
        check.CheckAuth();
        check.CheckOtherClusters();
        check.CheckFeatures();
        return check._warnings;
    }

    /// <summary>The warnings for a tool whose TLS flags towards the members meet endpoints without TLS.</summary>
    /// <exception cref="ConfigException">The members are to be verified, but no endpoint has TLS.</exception>
    public static IReadOnlyList<string> OfToolEndpoints(FlagValues flags, IReadOnlyList<ClientEndpoint> endpoints)
    {
        string[] names = ["cacert", "cert", "key"];
        if (endpoints.Any(static endpoint => endpoint.IsSecure != false))
        {
            return [.. AtPlainEndpoints(flags, endpoints, names)];
        }

        List<string> warnings = [];
        foreach (var name in names)
        {
            flags.ReportUnmet(name, "no endpoint has TLS; use https in --endpoints.", warnings.Add);
        }

        return warnings;
    }

    private static IEnumerable<string> AtPlainEndpoints(FlagValues flags, IEnumerable<ClientEndpoint> endpoints, string[] names)
        => endpoints.Where(static endpoint => endpoint.IsSecure == false).SelectMany(
            endpoint => names.Where(flags.IsChanged).Select(name => $"--{name} has no effect at {endpoint.Text}: that endpoint has no TLS."));

    private void CheckProxy()
    {
        Warn(true, "a v2 proxy has no peer listener.", ["peer-client-cert-auth", "peer-skip-client-san-verification"]);
        var ofMembers = ServerFlags.All.Where(static flag => flag.Section is "Auth" or "Arbiter")
            .Select(static flag => flag.Name);
        string[] names = [.. ofMembers, .. StandbyTls, .. StandbyLogin, "backup-key-file"];
        const string forwards = "a v2 proxy only forwards requests; set it at the members.";

        // A process that discovery has made a proxy has the flags of the members, which enforce them.
        Require(_options.Proxy.IsOn, forwards, ["auth-file", "audit-log"]);
        Warn(true, forwards, names);
    }

    private void CheckClientListeners(bool isProxy)
    {
        var tls = _options.ClientTls;
        string[] authentication = ["client-cert-auth", "trusted-ca-file"];
        string[] serving = ["cert-file", "key-file", "auto-tls"];
        Warn(tls is not null, "--cert-file takes precedence.", ["auto-tls"]);
        Warn(ClientUrls.Length == 0, "there is no client listener.", ["cors", "host-whitelist", "audit-log"]);
        Warn(
            ClientUrls.Length + _options.ListenMetricsUrls.Count == 0,
            "there is no client listener.",
            [.. serving, .. authentication, .. ClientRestrictions]);
        Require(
            tls is null,
            "it needs --cert-file and --key-file.",
            ["client-cert-file", "client-key-file", .. authentication, .. ClientRestrictions]);

        // A proxy also uses its certificate and its CAs for calls to the members.
        const string plain = "no client listener has TLS; use https in --listen-client-urls.";
        Warn(isProxy && !HasClientTls, plain, [.. serving, "trusted-ca-file"], Incoming);
        Require(!HasClientTls, plain, [.. authentication, .. ClientRestrictions, .. serving]);
        Require(
            tls is { TrustedAuthorities: null },
            "it needs --trusted-ca-file, because any CA of this machine could issue a client's certificate.",
            ["client-cert-auth", .. ClientRestrictions]);

        // TLS for the metrics alone leaves the keys open.
        var isPlain = ClientUrls.Length > 0 && !ClientUrls.Any(static url => url.IsTls);
        Require(isPlain, plain, [.. authentication, .. ClientRestrictions]);
        WarnOfPlainUrls(tls, authentication, ClientUrls);
        Warn(
            ClientUrls.All(static url => url.IsTls) && _flags.Text("host-whitelist") != HttpAccess.Any,
            "it applies only to client URLs without TLS.",
            ["host-whitelist"]);
    }

    private void CheckPeerListeners()
    {
        var tls = _options.PeerTls;
        string[] authentication = ["peer-client-cert-auth", "peer-trusted-ca-file"];
        string[] restrictions = [.. PeerRestrictions, "peer-skip-client-san-verification"];
        string[] serving = ["peer-cert-file", "peer-key-file", "peer-auto-tls"];
        Warn(
            _options.ListenPeerUrls.Count == 0,
            "there is no peer listener.",
            [.. serving, .. authentication, .. restrictions]);
        Require(tls is null, NeedsPeerCertificate, [.. authentication, .. restrictions]);

        // The certificate and the CAs also serve calls to peers, which move to https one at a time.
        const string plain = "no peer listener has TLS; use https in the peer URLs.";
        Require(!HasPeerTls, plain, ["peer-client-cert-auth", .. restrictions]);
        Require(
            tls is { TrustedAuthorities: null },
            "it needs --peer-trusted-ca-file, because any CA of this machine could issue a member's certificate.",
            ["peer-client-cert-auth", .. restrictions]);
        WarnOfPlainUrls(tls, authentication, _options.ListenPeerUrls);
        Warn(!HasPeerTls, plain, serving, Incoming);
    }

    private void CheckCertificates()
    {
        string[] needPeerCertificate =
            ["peer-client-cert-file", "peer-client-key-file", "peer-trusted-ca-file", .. PeerRestrictions];
        Require(_options.PeerTls is null, NeedsPeerCertificate, needPeerCertificate);
        Warn(_options.PeerTls is not null, "--peer-cert-file takes precedence.", ["peer-auto-tls"]);
        Warn(!_options.ClientAutoTls && !_options.PeerAutoTls, "no certificate is generated.", ["self-signed-cert-validity"]);
        Warn(!HasClientTls && !HasPeerTls, "no listener uses https.", ["tls-min-version", "tls-max-version", "cipher-suites"], Incoming);
    }

    private void CheckHocon()
    {
        if (_options.Hocon is not { } hocon)
        {
            return;
        }

        if (IneffectiveKeys.ProtectionsIn(hocon).FirstOrDefault(one => !_flags.IsChanged(one.Flag.Name))
            is ({ } key, { } flag))
        {
            throw Protections.Refusal(flag.Name, $"a server does not read {key} from --hocon-file; use the flag.");
        }

        if (HoconNesting.Check(hocon) is { } problem)
        {
            _warnings.Add($"--hocon-file is malformed: {problem}. The settings after it may have no effect.");
        }

        _warnings.AddRange(IneffectiveKeys.WarningsFor(hocon));
    }

    private void CheckAuth()
    {
        _warnings.AddRange(TokenOptions.IgnoredIn(_flags.Text("auth-token")).Select(
            static option => $"--auth-token has the option \"{option}\", which has no effect: this token type does not know it."));
        Warn(_options.AuthTokens is not SimpleTokens, "it applies only to simple tokens; a JWT takes ttl= in --auth-token.", ["auth-token-ttl"]);
        Warn(
            _flags.Number("bcrypt-cost", min: int.MinValue) is < Bcrypt.CostMin or > Bcrypt.CostMax,
            $"it must be from {Bcrypt.CostMin} to {Bcrypt.CostMax}, so {Bcrypt.CostDefault} is used.",
            ["bcrypt-cost"]);
        Warn(_options.Audit is not { IsMemberLog: false }, "it needs a file in --audit-log.", ["audit-log-rotation-config-json"]);
    }

    private void CheckOtherClusters()
    {
        var discovery = _options.Discovery?.Endpoints ?? [];
        Warn(discovery.Count == 0, "it needs --discovery-endpoints.", [.. DiscoveryTls, "discovery-user", "discovery-password"]);
        ClientEndpoint[] registry = [.. discovery.Select(ClientEndpoint.Parse)];
        var isPlain = registry.Length > 0 && registry.All(static endpoint => endpoint.IsSecure == false);
        Require(isPlain, "no endpoint has TLS; use https in --discovery-endpoints.", ["discovery-cacert"]);
        _warnings.AddRange(AtPlainEndpoints(_flags, registry, DiscoveryTls));
        Warn(_options.Arbiter is null, "it needs --arbiter.", ArbiterSettings.CredentialNames);
        Warn(_options.Standby is null, "it needs --standby-of.", [.. StandbyTls, .. StandbyLogin]);
        if (_options.Standby is { } standby)
        {
            _warnings.AddRange(AtPlainEndpoints(_flags, standby.Endpoints, StandbyTls));
        }
    }

    private void CheckFeatures()
    {
        _warnings.AddRange(_options.Features.WarningsFor(_flags));
        Warn(!_options.ExtensiveMetrics, "expected basic or extensive.", ["metrics"]);
        const string notACount = "the mode is revision, so give a number, or set --auto-compaction-mode=periodic.";
        Warn(_options.AutoCompaction == AutoCompaction.Default, notACount, ["auto-compaction-retention"]);
        if (_options.EnableDashboard && _flags.IsGiven("enable-dashboard") && !_options.EnableGateway)
        {
            _warnings.Add("--enable-dashboard has no effect: it needs --enable-grpc-gateway.");
        }

        if (_options.Features.IsEnabled(FeatureGates.SetMemberLocalAddr) && _options.PeerSourceAddress is null)
        {
            _warnings.Add(
                $"the feature gate {FeatureGates.SetMemberLocalAddr} has no effect: --initial-advertise-peer-urls has no IP address other than a loopback address.");
        }
    }

    private void WarnOfPlainUrls(TlsFiles? tls, string[] names, IEnumerable<EtcdUrl> urls)
    {
        foreach (var url in urls.Where(url => tls is not null && !url.IsTls))
        {
            foreach (var name in names.Where(_flags.IsChanged).Except(_reported))
            {
                _warnings.Add($"--{name} has no effect at {url}: that URL has no TLS, and admits connections without a certificate.");
            }
        }
    }

    /// <summary>For a reason that leaves connections without what the flags ask for.</summary>
    private void Require(bool isUnmet, string reason, IEnumerable<string> names)
    {
        foreach (var name in names.Where(name => isUnmet && _reported.Add(name)))
        {
            _flags.ReportUnmet(name, reason, _warnings.Add);
        }
    }

    // Only the first reason for a flag is reported.
    private void Warn(bool applies, string reason, IEnumerable<string> names, string scope = "")
    {
        foreach (var name in names)
        {
            if (applies && _flags.IsChanged(name) && _reported.Add(name))
            {
                _warnings.Add($"--{name} has no effect{scope}: {reason}");
            }
        }
    }
}
