using System.Diagnostics;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Tools.CommandLine;
using ActorEtcd.Host.Tools.Output;
using ActorEtcd.Specs.Host.Server;
using ActorEtcd.Specs.Processes.Host.Server;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.Ctl;

/// <summary>Certificates and passwords.</summary>
public sealed class CtlSecureSpec : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly Node _node = new();
    private readonly TempDir _certificates = new();
    private readonly TestAuthority _authority;

    public CtlSecureSpec()
    {
        _authority = new TestAuthority(_certificates.Path, "ca");
    }

    private string Url => $"https://127.0.0.1:{_node.ClientPort}";

    public void Dispose()
    {
        _authority.Dispose();
        _certificates.Dispose();
        _node.Dispose();
    }

    [Fact]
    public async Task Certificates_are_shown_and_judged()
    {
        IssuedCertificate server = _authority.Issue("server");
        await using ServerRun run = await _node.ServeAsync(
            "--listen-client-urls", Url, "--advertise-client-urls", Url, "--cert-file", server.CertificatePath, "--key-file", server.KeyPath,
            "--client-cert-auth", "--trusted-ca-file", _authority.Path);
        IssuedCertificate alice = _authority.Issue("alice");
        string[] trusted = ["--endpoints", Url, "--cacert", _authority.Path, "--cert", alice.CertificatePath, "--key", alice.KeyPath];
        Assert.Equal("OK", (await CtlRun.RunAsync([.. trusted, "put", "k", "v"])).Succeeded());
        Assert.Equal("v", (await CtlRun.RunAsync([.. trusted, "get", "k", "--print-value-only"])).Succeeded());
        Assert.Contains("is healthy", (await CtlRun.RunAsync([.. trusted, "endpoint", "health", "--cluster"])).Succeeded(), StringComparison.Ordinal);
        Assert.Equal("PUT\nk\nv\n", await CtlRun.LinesAsync([.. trusted, "watch", "k", "--rev=1"], "", 3, Timeout));
        string file = Path.Combine(_certificates.Path, "backup.db");
        (await CtlRun.RunAsync([.. trusted, "snapshot", "save", file])).Succeeded();

        // The TLS flags imply TLS for an endpoint without a scheme.
        string plain = $"127.0.0.1:{_node.ClientPort}";
        Assert.Contains("v", (await CtlRun.RunAsync(["--endpoints", plain, .. trusted[2..], "get", "k"])).Succeeded(), StringComparison.Ordinal);

        using var other = new TestAuthority(_certificates.Path, "other");
        IssuedCertificate mallory = other.Issue("mallory");
        const string UnknownAuthority = "x509: certificate signed by unknown authority";
        (string Cause, string[] Flags)[] refused =
        [
            (UnknownAuthority, ["--cacert", other.Path, "--cert", alice.CertificatePath, "--key", alice.KeyPath]),
            (UnknownAuthority, ["--cert", alice.CertificatePath, "--key", alice.KeyPath]),
            ("remote error: tls: certificate required", ["--cacert", _authority.Path]),
            ("remote error: tls: bad certificate", ["--cacert", _authority.Path, "--cert", mallory.CertificatePath, "--key", mallory.KeyPath]),
        ];
        foreach ((string cause, string[] flags) in refused)
        {
            EtcdctlResult result = await CtlRun.RunAsync(["--endpoints", Url, "--command-timeout=700ms", .. flags, "get", "k"]);
            Assert.Equal((CtlExit.Error, "context deadline exceeded"), (result.ExitCode, result.Errors.TrimEnd('\n').Split("Error: ")[^1]));
            Assert.Contains(cause, result.Errors, StringComparison.Ordinal);
        }

        string[] unchecked_ = ["--endpoints", Url, "--insecure-skip-tls-verify", "--cert", alice.CertificatePath, "--key", alice.KeyPath];
        Assert.Equal("OK", (await CtlRun.RunAsync([.. unchecked_, "put", "k", "w"])).Succeeded());
    }

    [Theory]
    [InlineData(ServerKind.ActorEtcd)]
    [InlineData(ServerKind.Etcd)]
    public async Task Server_whose_certificate_is_refused_says_so_as_it_does_with_the_real_etcdctl(ServerKind kind)
    {
        const string BadCertificate = "remote error: tls: bad certificate";
        const int CallsUntilReported = 8;

        // In TLS 1.3, OpenSSL may send the alert unencrypted. Go cannot read it, and logs the same error for curl.
        string reportedByOurs = kind == ServerKind.ActorEtcd ? BadCertificate : "local error: tls: bad record MAC";
        string url = $"https://localhost:{_node.ClientPort}";
        IssuedCertificate server = _authority.Issue("server");
        string[] flags = _node.Arguments(
            "--listen-client-urls", Url, "--advertise-client-urls", url, "--cert-file", server.CertificatePath, "--key-file", server.KeyPath,
            "--logger", "zap");
        await using ServerRun run = kind == ServerKind.ActorEtcd ? ServerRun.Start(flags) : ServerRun.Start(new ProcessStartInfo(EtcdProcess.Binary), flags);
        await run.WaitForLineAsync(kind == ServerKind.ActorEtcd ? "ready to serve client requests" : "serving client traffic securely");

        using var other = new TestAuthority(_certificates.Path, "other");
        (string Cause, string Authorities, Action Renew)[] refused =
        [
            ("x509: certificate signed by unknown authority", other.Path, static () => { }),
            ("x509: certificate is valid for elsewhere.example, not localhost", _authority.Path, () => _authority.Issue("server", host: "elsewhere.example")),
            ("x509: certificate has expired or is not yet valid", _authority.Path, () => _authority.Issue("server", validFor: TimeSpan.FromHours(1))),
        ];
        foreach ((string cause, string authorities, Action renew) in refused)
        {
            renew();
            string[] command = ["--cacert", authorities, "--dial-timeout=1s", "--command-timeout=1s", "get", "k"];
            await RefusedAsync(reportedByOurs, cause, () => CtlRun.RunAsync(["--endpoints", url, .. command]));
            await RefusedAsync(BadCertificate, "Error: ", () => Etcdctl.RunAsync(url, command));
        }

        // On a busy machine a call may time out before the handshake.
        async Task RefusedAsync(string message, string cause, Func<Task<EtcdctlResult>> call)
        {
            int before = Refusals(message);
            int calls = 0;
            await Poll.UntilAsync($"the client to say \"{cause}\" and the server \"{message}\"", Timeout, async () =>
            {
                calls++;
                EtcdctlResult result = await call();
                Assert.NotEqual(0, result.ExitCode);
                return result.Errors.Contains(cause, StringComparison.Ordinal) && Refusals(message) > before;
            });
            Assert.True(calls <= CallsUntilReported, $"\"{cause}\" was said in the {calls}th call");
        }

        int Refusals(string message) => run.Errors.Count(line =>
            line.Contains("rejected connection", StringComparison.Ordinal) && line.Contains(message, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("3.5.30", false)]
    [InlineData("3.6.0", true)]
    public void Client_that_skips_verification_presents_a_certificate_from_3_6_on(string version, bool isDefault)
    {
        ClientTls? tls = ClientFlags.TlsOf("", "", "", serverName: "", clearText: true, skipsVerification: true, CtlVersion.Parse(version));
        Assert.Equal(isDefault, tls!.IsDefault);
    }

    [Theory]
    [InlineData("--cacert=/nowhere/ca.pem", "Error: open /nowhere/ca.pem: no such file or directory\n")]
    [InlineData("--cert=/nowhere/a.pem", "Error: KeyFile and CertFile must both be present[key: , cert: /nowhere/a.pem]\n")]
    [InlineData("--key=", "Error: empty string is passed to --key option\n")]
    public async Task Missing_file_is_reported_by_its_name(string flag, string message)
    {
        EtcdctlResult result = await CtlRun.RunAsync([flag, "get", "a"]);
        Assert.Equal((CtlExit.BadArguments, message), (result.ExitCode, result.Errors));
    }

    [Fact]
    public async Task User_is_authenticated_by_flags_variables_or_input()
    {
        await using SingleServer server = await SingleServer.StartAsync(ServerKind.ActorEtcd);
        string[] endpoint = ["--endpoints", server.Process.Endpoint];
        foreach (string command in new[] { "user add root:pw", "auth enable" })
        {
            (await CtlRun.RunAsync([.. endpoint, .. command.Split(' ')])).Succeeded();
        }

        Assert.Equal("OK", (await CtlRun.RunAsync([.. endpoint, "--user", "root:pw", "put", "a", "1"])).Succeeded());
        Assert.Equal("OK", (await CtlRun.RunAsync([.. endpoint, "--user", "root", "--password", "pw", "put", "a", "1"])).Succeeded());
        Assert.Equal("Password: \nOK", (await CtlRun.RunAsync([.. endpoint, "--user", "root", "put", "a", "1"], "pw\n")).Succeeded());
        var variables = new Dictionary<string, string> { ["ETCDCTL_USER"] = "root:pw", ["ETCDCTL_ENDPOINTS"] = server.Process.Endpoint };
        Assert.Equal("a\n1", (await CtlRun.RunAsync(["get", "a"], "", variables)).Succeeded());
        EtcdctlResult wrong = await CtlRun.RunAsync([.. endpoint, "--user", "root:no", "get", "a"]);
        Assert.Equal(
            (CtlExit.BadConnection, "Error: etcdserver: authentication failed, invalid user ID or password\n"), (wrong.ExitCode, wrong.Errors));
        EtcdctlResult token = await CtlRun.RunAsync([.. endpoint, "--auth-jwt-token", "nonsense", "get", "a"]);
        Assert.Equal((CtlExit.Error, "Error: etcdserver: invalid auth token\n"), (token.ExitCode, token.Errors));
    }
}
