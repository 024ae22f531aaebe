using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Client.Tls.Platform;
using Microsoft.Extensions.Logging;

namespace ActorEtcd.Host.Server.Net.Tls;

/// <summary>
/// The TLS configuration of a listener: its certificate, reloaded when the files change, and client certificate verification.
/// </summary>
internal sealed class TlsServer
{
    private readonly TlsFiles _files;
    private readonly FileMonitor<TrialHandshake.Result> _certificate;
    private readonly CertificateVerifier? _clients;
    private readonly ILogger _logger;

    /// <summary>The hooks have missed a handshake, as on a context that the host application created first.</summary>
    private volatile bool _lacksHooks;

    /// <exception cref="ActorEtcd.Host.Config.ConfigException">A file is missing or invalid.</exception>
    public TlsServer(TlsFiles files, ILogger logger)
    {
        _files = files;
        _logger = logger;
        _certificate = TrialHandshake.Monitor(files.Certificate, files.Key, files.Protocol, logger, Rejected);
        if (files.ClientCertificate is { } separate)
        {
            // It is first used much later, but an invalid file should prevent the start.
            _ = TrialHandshake.Monitor(separate.Certificate, separate.Key, TlsProtocol.Default, logger, Rejected);
        }

        _clients = files.RequireClientCertificate
            ? new CertificateVerifier(files, error => logger.LogError("failed to reload a changed TLS file, keeping the previous one: {Reason}", error.Message))
            : null;

        void Rejected(Exception error) => logger.LogError(
            "failed to reload the changed certificate, keeping the previous one: {Reason}", error.Message);
    }

    /// <summary>Whether clients must present a certificate, and its common name is their user name.</summary>
    public bool AuthenticatesUsers => _clients is not null && _files.CommonNameIsUser;

    public X509Certificate2 Certificate => _certificate.Current.Own.Certificate;

    /// <summary>Why the TLS library cannot present the certificate; null if it can.</summary>
    public string? HandshakeFault => _certificate.Current.Fault;

    /// <summary>Why no client can connect at present; null if one may.</summary>
    public string? Problem => Certificate switch
    {
        _ when HandshakeFault is { } failure => $"no client can connect: {failure}",

        // The clients of a self-signed certificate, as of --auto-tls, usually do not verify it.
        var own when own.Subject != own.Issuer && CertificateChain.FaultOf(own, CertificateUse.Server) is { } fault
            => $"no client can connect: {fault}; replace --cert-file",
        _ => null,
    };

    /// <summary>Call it in the execution context of the next handshake, so that a rejected client gets an alert.</summary>
    public void ExpectHandshake() => OpenSslHandshake.Expected = new ExpectedHandshake
    {
        Others = _clients is null ? null : IsAcceptable,
        ForbidsResumption = _clients is not null,
    };

    /// <summary>Clears the handshake state from the execution context.</summary>
    public static void EndHandshake() => OpenSslHandshake.Expected = null;

    /// <summary>The options for one handshake. ALPN prefers HTTP/2 to HTTP/1.1.</summary>
    public SslServerAuthenticationOptions OptionsForHandshake()
    {
        var handshake = OpenSslHandshake.Expected;
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = _certificate.Current.Own.ForAccepting(handshake),
            EnabledSslProtocols = _files.Protocol.Versions,
            CipherSuitesPolicy = _files.Protocol.CipherSuites,
            ApplicationProtocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11],
            CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
        };
        if (_clients is not null)
        {
            options.ClientCertificateRequired = true;
            options.CertificateChainPolicy = CertificateChain.PolicyFor([]);
            options.RemoteCertificateValidationCallback = (_, certificate, sent, _) =>
            {
                _lacksHooks |= handshake is not { HasBegun: true };
                return handshake?.HasAccepted(certificate) == true
                    || IsAcceptable(certificate, sent?.ChainPolicy.ExtraStore ?? []);
            };

            // A resumed session has no intermediates, so its chain could not be verified. Where possible the hooks
            // forbid it, because with this option off, .NET creates an OpenSSL context for each handshake.
            options.AllowTlsResume = handshake is { ForbidsResumption: true } && !_lacksHooks;
        }

        return options;
    }

    private bool IsAcceptable(X509Certificate? certificate, X509Certificate2Collection sent)
    {
        try
        {
            _clients!.Check(certificate, sent, CertificateUse.Client);
            return true;
        }
        catch (TlsRefusedException refusal)
        {
            _logger.LogWarning(refusal, "rejected connection on client endpoint");
            return false;
        }
    }
}
