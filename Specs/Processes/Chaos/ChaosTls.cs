using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Processes.Chaos;

/// <summary>Certificates for mutual TLS between members and with clients.</summary>
internal sealed class ChaosTls : IDisposable
{
    /// <summary>The common name of the workloads. All other clients are root.</summary>
    public const string Tenant = "tenant";

    private readonly TestAuthority _authority;
    private readonly IssuedCertificate _member;
    private readonly X509Certificate2 _client;
    private readonly X509Certificate2 _tenant;

    public ChaosTls(string directory)
    {
        _authority = new TestAuthority(directory, "authority");
        _member = _authority.Issue("member");
        IssuedCertificate client = _authority.Issue("root");
        IssuedCertificate tenant = _authority.Issue(Tenant);
        _tenant = X509Certificate2.CreateFromPemFile(tenant.CertificatePath, tenant.KeyPath);
        _client = X509Certificate2.CreateFromPemFile(client.CertificatePath, client.KeyPath);
        ForOwnClient = ClientTls.Load(tenant.CertificatePath, tenant.KeyPath, _authority.Path, "localhost", skipsVerification: false, isDefault: true);
        EtcdctlArguments = ["--cert", client.CertificatePath, "--key", client.KeyPath, "--cacert", _authority.Path];
    }

    public IReadOnlyList<string> EtcdctlArguments { get; }

    public ClientTls ForOwnClient { get; }

    public IReadOnlyList<string> PeerArguments =>
    [
        "--peer-cert-file", _member.CertificatePath, "--peer-key-file", _member.KeyPath,
        "--peer-client-cert-auth", "--peer-trusted-ca-file", _authority.Path,
    ];

    public IReadOnlyList<string> ClientArguments =>
    [
        "--cert-file", _member.CertificatePath, "--key-file", _member.KeyPath,
        "--client-cert-auth", "--trusted-ca-file", _authority.Path,
    ];

    public SslClientAuthenticationOptions Options => OptionsOf(_client);

    public SslClientAuthenticationOptions TenantOptions => OptionsOf(_tenant);

    /// <summary>Client TLS options: present a certificate and verify the member's.</summary>
    private SslClientAuthenticationOptions OptionsOf(X509Certificate2 certificate) => new()
    {
        TargetHost = "localhost",
        ApplicationProtocols = [SslApplicationProtocol.Http2],
        ClientCertificates = [certificate],
        CertificateChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            CustomTrustStore = { _authority.Certificate },
            RevocationMode = X509RevocationMode.NoCheck,
        },
    };

    public void Dispose()
    {
        _client.Dispose();
        _tenant.Dispose();
        _authority.Dispose();
    }
}
