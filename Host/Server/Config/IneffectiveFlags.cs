using ActorEtcd.Host.Tls;

namespace ActorEtcd.Host.Config;

/// <summary>Finds supported flags that have no effect in combination with the others. etcd accepts these too, so they only warn.</summary>
internal static class IneffectiveFlags
{
    private static readonly string[] NeedClientCertificate =
    [
        "client-cert-file", "client-cert-auth", "trusted-ca-file", "client-crl-file", "client-cert-allowed-hostname", "client-cert-allowed-cn",
    ];

    private static readonly string[] NeedClientAuthentication = ["client-crl-file", "client-cert-allowed-hostname", "client-cert-allowed-cn"];

    private static readonly string[] NeedPeerCertificate =
    [
        "peer-client-cert-file", "peer-client-cert-auth", "peer-trusted-ca-file", "peer-crl-file", "peer-cert-allowed-hostname", "peer-cert-allowed-cn",
    ];

    private static readonly string[] NeedPeerAuthentication = ["peer-crl-file", "peer-cert-allowed-hostname", "peer-cert-allowed-cn"];

    public static IReadOnlyList<string> WarningsFor(FlagValues flags, ServerOptions options)
    {
        List<string> warnings = [.. options.Features.WarningsFor(flags)];
        Warn(options.ClientTls is null, "it needs --cert-file and --key-file.", NeedClientCertificate);
        Warn(options.ClientTls is { RequireClientCertificate: false }, "it needs --client-cert-auth or --trusted-ca-file.", NeedClientAuthentication);
        Warn(options.ClientTls is not null, "--cert-file takes precedence.", "auto-tls");
        Warn(options.PeerTls is null, "it needs --peer-cert-file and --peer-key-file.", NeedPeerCertificate);
        Warn(options.PeerTls is not null, "--peer-cert-file takes precedence.", "peer-auto-tls");
        if (options.PeerTls is { RequireClientCertificate: false })
        {
            warnings.AddRange(NeedPeerAuthentication.Where(name => IsSet(flags, name)).Select(
                static name => $"--{name} has no effect on incoming connections: it needs --peer-client-cert-auth or --peer-trusted-ca-file."));
        }

        WarnOfPlainUrls(options.ClientTls, string.Empty, options.ListenClientUrls);
        WarnOfPlainUrls(options.PeerTls, "peer-", options.ListenPeerUrls);
        Warn(options.EnableDashboard && flags.IsGiven("enable-dashboard") && !options.EnableGateway, "it needs --enable-grpc-gateway.", "enable-dashboard");
        if (options.Features.IsEnabled(FeatureGates.SetMemberLocalAddr) && options.PeerSourceAddress is null)
        {
            warnings.Add(
                $"the feature gate {FeatureGates.SetMemberLocalAddr} has no effect: --initial-advertise-peer-urls has no IP address other than a loopback address.");
        }

        return warnings;

        void WarnOfPlainUrls(TlsFiles? tls, string prefix, IEnumerable<EtcdUrl> urls)
        {
            var name = prefix + (IsSet(flags, prefix + "client-cert-auth") ? "client-cert-auth" : "trusted-ca-file");
            warnings.AddRange(urls.Where(url => tls is { RequireClientCertificate: true } && !url.IsTls).Select(
                url => $"--{name} has no effect at {url}: that URL has no TLS, and admits connections without a certificate."));
        }

        void Warn(bool applies, string reason, params string[] names)
            => warnings.AddRange(names.Where(name => applies && IsSet(flags, name)).Select(name => $"--{name} has no effect: {reason}"));
    }

    private static bool IsSet(FlagValues flags, string name)
        => flags.Text(name) is { Length: > 0 } text && (!FlagSyntax.TryParseSwitch(text, out var isOn) || isOn);
}
