using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorEtcd.Persistence.Platform;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Portable;

/// <summary>TLS with PEM keys on the portable path, at both ends of a connection.</summary>
public sealed class PortableTlsSpec : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(120);

    private readonly TempDir _dir = new();

    private string Certificate => Path.Combine(_dir.Path, "cert.pem");

    private string Key => Path.Combine(_dir.Path, "key.pem");

    public void Dispose() => _dir.Dispose();

    [Fact]
    public async Task Rsa_key_serves_and_authenticates_a_client()
    {
        using var key = RSA.Create(2048);
        await RunAsync(key, new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1));
    }

    [Fact]
    public async Task Ecdsa_key_serves_and_authenticates_a_client()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        await RunAsync(key, new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256));
    }

    private async Task RunAsync(AsymmetricAlgorithm key, CertificateRequest request)
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using X509Certificate2 certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        await File.WriteAllTextAsync(Certificate, certificate.ExportCertificatePem());
        await File.WriteAllTextAsync(Key, key.ExportPkcs8PrivateKeyPem());
        await using var server = new ActorEtcdProcess(MemberSettings.Alone(_dir.Path) with
        {
            Environment = PortableClusterSpec.Portable,
            ClientTls = new SslClientAuthenticationOptions(),
            ExtraArguments = ["--cert-file", Certificate, "--key-file", Key, "--client-cert-auth", "--trusted-ca-file", Certificate],
        });
        server.Start();
        await Poll.UntilAsync("the server to be ready", Timeout, () => server.IsRunning
            ? Task.FromResult(server.Log.Contains("ready to serve client requests", StringComparison.Ordinal))
            : throw new ServerExitedException(server.LogTail));

        await Poll.UntilAsync("a put with a certificate", Timeout, async () =>
        {
            string output = await PutAsync(server, "--command-timeout=60s", "--dial-timeout=60s", "--cert", Certificate, "--key", Key);
            return output == "OK" ? true : throw new IOException($"{output}\n{server.LogTail}");
        });
        Assert.NotEqual("OK", await PutAsync(server, "--command-timeout=1s", "--dial-timeout=1s"));
    }

    private async Task<string> PutAsync(MemberProcess server, params string[] flags)
    {
        ProcessStartInfo start = ActorEtcdProcess.Executable();
        string[] arguments = ["ctl", "--endpoints", server.Settings.ClientUrl, "--cacert", Certificate, .. flags, "put", "k", "v"];
        Array.ForEach(arguments, start.ArgumentList.Add);
        start.Environment[Os.PortableVariable] = "1";
        (start.RedirectStandardOutput, start.RedirectStandardError) = (true, true);
        using Process client = Process.Start(start)!;
        string[] streams = await Task.WhenAll(client.StandardOutput.ReadToEndAsync(), client.StandardError.ReadToEndAsync());
        await client.WaitForExitAsync();
        return (client.ExitCode == 0 ? streams[0] : streams[1]).Trim();
    }
}
