using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using ActorEtcd.Specs.Host.Server;
using ActorEtcd.Specs.Host.Server.Net.Tls;
using ActorEtcd.Specs.Processes.Host.Tools.Ctl;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server;

/// <summary>A CA file admits connections. Only <c>--client-cert-auth</c> makes a certificate's common name a user.</summary>
public sealed class CertificateLoginSpec
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Certificate_named_root_is_root_only_with_client_cert_auth(bool isLogin)
    {
        using var node = new Node();
        using var authority = new TestAuthority(node.Directory, "ca");
        IssuedCertificate server = authority.Issue("server");
        IssuedCertificate root = authority.Issue("root", subject: CommonNameSpec.Subject("CN=root+O=ops"), usage: "2.5.29.37.0");
        string url = $"https://127.0.0.1:{node.ClientPort}";
        await using ServerRun run = await node.ServeAsync(
            "--listen-client-urls", url, "--advertise-client-urls", url, "--cert-file", server.CertificatePath, "--key-file", server.KeyPath,
            "--trusted-ca-file", authority.Path, $"--client-cert-auth={(isLogin ? "true" : "false")}", "--bcrypt-cost=4");
        using var shown = X509Certificate2.CreateFromPemFile(root.CertificatePath, root.KeyPath);
        using var handler = new SocketsHttpHandler { SslOptions = { CertificateChainPolicy = authority.Http2ClientOptions().CertificateChainPolicy, ClientCertificates = [shown] } };
        using var http = new HttpClient(handler) { BaseAddress = new Uri(url) };

        Assert.Equal(HttpStatusCode.Created, await StatusAsync(HttpMethod.Put, "/v2/auth/users/root", """{"user":"root","password":"pw"}"""));
        Assert.Equal(HttpStatusCode.OK, await StatusAsync(HttpMethod.Put, "/v2/auth/enable"));
        Assert.Equal(isLogin ? HttpStatusCode.OK : HttpStatusCode.Unauthorized, await StatusAsync(HttpMethod.Get, "/v2/auth/users"));

        foreach (string command in new[] { "put k classified", "user add root:pw", "auth enable" })
        {
            (await CtlAsync(command)).Succeeded();
        }

        Assert.Equal("k\nclassified", (await CtlAsync("--user=root:pw get k")).Succeeded());
        EtcdctlResult alone = await CtlAsync("get k");
        Assert.Equal(isLogin ? (0, "") : (1, "Error: etcdserver: user name is empty\n"), (alone.ExitCode, alone.Errors));

        // The gateway refuses only a name that would be a user.
        Assert.Equal(
            isLogin ? HttpStatusCode.BadRequest : HttpStatusCode.OK,
            await StatusAsync(HttpMethod.Post, "/v3/auth/authenticate", """{"name":"root","password":"pw"}"""));

        Task<EtcdctlResult> CtlAsync(string command)
            => CtlRun.RunAsync(["--endpoints", url, "--cacert", authority.Path, "--cert", root.CertificatePath, "--key", root.KeyPath, .. command.Split(' ')]);

        async Task<HttpStatusCode> StatusAsync(HttpMethod method, string path, string? json = null)
        {
            using var request = new HttpRequestMessage(method, path) { Content = json is null ? null : new StringContent(json, new MediaTypeHeaderValue("application/json")) };
            using HttpResponseMessage response = await http.SendAsync(request);
            return response.StatusCode;
        }
    }
}
