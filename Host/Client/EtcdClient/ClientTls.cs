using System.Net.Http;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;
using ActorEtcd.Persistence;

namespace ActorEtcd.Host.Client.EtcdClient;

/// <summary>A client's TLS configuration: trusted CAs and its own certificate.</summary>
internal sealed class ClientTls
{
    private readonly TlsClientContext _caller;
    private readonly string _serverName;

    private ClientTls(TlsClientContext caller, string serverName, bool isDefault)
    {
        IsDefault = isDefault;
        _caller = caller;
        _serverName = serverName;
    }

    /// <summary>Whether endpoints without a scheme use TLS.</summary>
    public bool IsDefault { get; }

    /// <inheritdoc cref="TlsClientContext.Certificate"/>
    public X509Certificate2? Certificate => _caller.Certificate;

    /// <summary>Reads the files. An empty path means that the file is not configured.</summary>
    /// <exception cref="CtlException">A file is missing or invalid.</exception>
    public static ClientTls Load(
        string certificate, string key, string roots, string serverName, bool skipsVerification, bool isDefault)
    {
        if ((certificate.Length == 0) != (key.Length == 0))
        {
            throw CtlException.BadArguments($"KeyFile and CertFile must both be present[key: {key}, cert: {certificate}]");
        }

        foreach (string file in new[] { certificate, key, roots }.Where(static file => file.Length > 0))
        {
            CheckReadable(file);
        }

        try
        {
            var files = new TlsFiles(certificate, key, roots.Length > 0 ? roots : null) { Protocol = TlsProtocol.Default };
            return new ClientTls(new TlsClientContext(files, skipsVerification), serverName, isDefault);
        }
        catch (ConfigException failure)
        {
            throw CtlException.BadArguments(failure.Message);
        }
    }

    /// <summary>
    /// The options for one connection, reloading changed files. Call it in the execution context that performs the handshake.
    /// </summary>
    /// <param name="host">Null if the connecting code sets the host name.</param>
    /// <param name="otherName">An alternative name that the server's certificate may be issued for.</param>
    public SslClientAuthenticationOptions OptionsFor(string? host, string? otherName = null)
    {
        var options = _caller.OptionsFor(_serverName.Length > 0 ? _serverName : host, otherName);
        options.ApplicationProtocols = [SslApplicationProtocol.Http2];
        return options;
    }

    /// <summary>Adds this TLS configuration to an HTTP client's connections.</summary>
    public void ConnectFor(SocketsHttpHandler handler) => HttpTls.Use(handler, host =>
    {
        var options = OptionsFor(host);
        options.ApplicationProtocols = null;
        return options;
    });

    private static void CheckReadable(string path)
    {
        try
        {
            File.OpenRead(path).Dispose();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw CtlException.BadArguments(FileFailure.Of(failure, path));
        }
    }
}
