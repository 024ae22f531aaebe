using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Logging;
using ActorEtcd.Host.Member.Arbiter;
using ActorEtcd.Host.Server.Api.Auth;

namespace ActorEtcd.Host.Server.Config;

/// <summary>
/// Finds supported flags that have no effect in combination with the others. etcd accepts these too, so they only warn. The options'
/// listen URLs must be those that the process really opens.
/// </summary>
internal sealed class IneffectiveFlags
{
    private const string Incoming = " on incoming connections";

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
    public static void Report(ServerOptions options, LogWriter log, bool isProxy = false)
    {
        foreach (var warning in WarningsFor(options, isProxy))
        {
            log.Write(LogSeverity.Warn, "config", warning);
        }
    }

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

        check.CheckClientListeners();
        check.CheckCertificates();
        check.CheckHocon();
        check.CheckAuth();
        check.CheckOtherClusters();
        check.CheckFeatures();
        return check._warnings;
    }

    /// <summary>The warnings for a tool whose TLS flags towards the members meet endpoints without TLS.</summary>
    public static IEnumerable<string> OfToolEndpoints(FlagValues flags, IEnumerable<ClientEndpoint> endpoints)
        => AtPlainEndpoints(flags, endpoints, ["cacert", "cert", "key"]);

    private static IEnumerable<string> AtPlainEndpoints(FlagValues flags, IEnumerable<ClientEndpoint> endpoints, string[] names)
        => endpoints.Where(static endpoint => endpoint.IsSecure == false).SelectMany(
            endpoint => names.Where(flags.IsChanged).Select(name => $"--{name} has no effect at {endpoint.Text}: that endpoint has no TLS."));

    private void CheckProxy()
    {
        Warn(true, "a v2 proxy has no peer listener.", ["peer-client-cert-auth", "peer-skip-client-san-verification"]);
        var ofMembers = ServerFlags.All.Where(static flag => flag.Section is "Auth" or "Arbiter")
            .Select(static flag => flag.Name);
        Warn(true, "a v2 proxy only forwards requests; set it at the members.", [.. ofMembers, .. StandbyTls, .. StandbyLogin, "backup-key-file"]);
    }

    private void CheckClientListeners()
    {
        var tls = _options.ClientTls;
        string[] authentication = ["client-cert-auth", "trusted-ca-file"];
        Warn(tls is null, "it needs --cert-file and --key-file.", ["client-cert-file", "client-key-file", .. authentication, .. ClientRestrictions]);
        Warn(tls is { RequireClientCertificate: false }, "it needs --client-cert-auth or --trusted-ca-file.", ClientRestrictions);
        Warn(tls is not null, "--cert-file takes precedence.", ["auto-tls"]);
        WarnOfPlainUrls(tls, authentication, ClientUrls);
        Warn(!HasClientTls, "no client listener uses https.", ["cert-file", "key-file", "auto-tls", .. authentication, .. ClientRestrictions], Incoming);
        Warn(ClientUrls.Length == 0, "there is no client listener.", ["cors", "host-whitelist", "audit-log"]);
        Warn(ClientUrls.All(static url => url.IsTls), "it applies only to client URLs without TLS.", ["host-whitelist"]);
        if (HasClientTls && tls is { RequireClientCertificate: true, TrustedAuthorities: null })
        {
            _warnings.Add("--client-cert-auth trusts every CA of this machine, and any of them can issue a certificate named root: set --trusted-ca-file.");
        }
    }

    private void CheckPeerListeners()
    {
        var tls = _options.PeerTls;
        string[] authentication = ["peer-client-cert-auth", "peer-trusted-ca-file"];
        string[] restrictions = [.. PeerRestrictions, "peer-skip-client-san-verification"];
        Warn(tls is { RequireClientCertificate: false }, "it needs --peer-client-cert-auth or --peer-trusted-ca-file.", restrictions, Incoming);
        WarnOfPlainUrls(tls, authentication, _options.ListenPeerUrls);
        Warn(!HasPeerTls && tls is not null, "no peer listener uses https.", ["peer-cert-file", "peer-key-file", .. authentication, .. restrictions], Incoming);
        Warn(!HasPeerTls && _options.PeerAutoTls, "no peer listener uses https.", ["peer-auto-tls"], Incoming);
        if (HasPeerTls && tls is { RequireClientCertificate: true, TrustedAuthorities: null })
        {
            _warnings.Add("--peer-client-cert-auth trusts every CA of this machine, and any of them can issue a member's certificate: set --peer-trusted-ca-file.");
        }
    }

    private void CheckCertificates()
    {
        string[] needPeerCertificate =
        [
            "peer-client-cert-file", "peer-client-key-file", "peer-client-cert-auth", "peer-trusted-ca-file",
            "peer-skip-client-san-verification", .. PeerRestrictions,
        ];
        Warn(_options.PeerTls is null, "it needs --peer-cert-file and --peer-key-file.", needPeerCertificate);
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
        _warnings.AddRange(AtPlainEndpoints(_flags, discovery.Select(ClientEndpoint.Parse), DiscoveryTls));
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
            foreach (var name in names.Where(_flags.IsChanged))
            {
                _reported.Add(name);
                _warnings.Add($"--{name} has no effect at {url}: that URL has no TLS, and admits connections without a certificate.");
            }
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
