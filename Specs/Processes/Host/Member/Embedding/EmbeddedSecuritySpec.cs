using ActorEtcd.Client;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Member.Embedding;

/// <summary>TLS and authentication of embedded nodes, configured like the server's flags.</summary>
public sealed class EmbeddedSecuritySpec : IDisposable
{
    private readonly TempDir _data = new();
    private readonly TestAuthority _authority;
    private readonly IssuedCertificate _certificate;
    private readonly IssuedCertificate _accepting;
    private readonly IssuedCertificate _dialing;
    private readonly string _client = $"https://127.0.0.1:{FreePorts.Next()}";

    public EmbeddedSecuritySpec()
    {
        _authority = new TestAuthority(_data.Path, "authority");
        _certificate = _authority.Issue("node");
        _accepting = _authority.Issue("accepting", isClient: false);
        _dialing = _authority.Issue("dialing", isServer: false);
    }

    [Fact]
    public async Task Members_and_clients_speak_tls_and_users_may_do_what_they_are_granted()
    {
        var cluster = $"one=https://127.0.0.1:{FreePorts.Next()},two=https://127.0.0.1:{FreePorts.Next()}";
        using var one = Start("one", cluster, _client);
        using var two = Start("two", cluster, clients: null);
        await Task.WhenAll(one.StartAsync(), two.StartAsync());
        await EtcdOf(two).PutAsync("a", "1").WaitAsync(Application.WaitTimeout);
        Assert.Equal("1", await EtcdOf(one).GetAsync("a"));

        Assert.NotEqual(0, (await Etcdctl.RunAsync(_client, "get", "a", "--dial-timeout=2s", "--command-timeout=2s")).ExitCode);
        foreach (var command in new[] { "user add root:rootpw", "role add root", "user grant-role root root", "user add ann:annpw", "auth enable" })
        {
            Assert.Equal(0, (await ControlAsync(command)).ExitCode);
        }

        Assert.Contains("permission denied", (await ControlAsync("get a --user=ann:annpw")).All, StringComparison.Ordinal);
        Assert.Contains("1", (await ControlAsync("get a --user=root:rootpw")).Output, StringComparison.Ordinal);

        // In-process calls need no credentials.
        Assert.Equal("1", await EtcdOf(one).GetAsync("a"));
        await Task.WhenAll(one.StopAsync(), two.StopAsync());
    }

    [Theory]
    [InlineData("akka.etcd.security.peer-cert-file = \"/nowhere\"", "akka.etcd.security")]
    [InlineData("akka.etcd.security.data-dir = \"/nowhere\"", "\"data-dir\" is not a setting of this section")]
    public async Task Node_with_invalid_security_settings_reports_the_error(string config, string reason)
    {
        await using var application = Application.Start(_data, config);
        var failure = await Assert.ThrowsAsync<NodeFailedException>(() => application.Etcd.Node);
        Assert.Contains(reason, failure.Message, StringComparison.Ordinal);
    }

    public void Dispose()
    {
        _authority.Dispose();
        _data.Dispose();
    }

    private static Etcd EtcdOf(IHost host) => Etcd.Get(host.Services.GetRequiredService<ActorSystem>());

    private Task<EtcdctlResult> ControlAsync(string command)
        => Etcdctl.RunAsync(_client, [$"--cacert={_authority.Path}", $"--cert={_certificate.CertificatePath}", $"--key={_certificate.KeyPath}", .. command.Split(' ')]);

    private IHost Start(string name, string cluster, string? clients)
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        var quiet = ConfigurationFactory.ParseString("akka { loglevel = WARNING, stdout-loglevel = OFF }");
        builder.Services.AddAkka(name, akka => akka.AddHocon(quiet, HoconAddMode.Append).WithEtcd(etcd =>
        {
            etcd.DataDirectory = Path.Combine(_data.Path, name);
            etcd.Name = name;
            etcd.InitialCluster = cluster;
            etcd.ClientUrls = clients;
            foreach (var side in new[] { string.Empty, "peer-" })
            {
                etcd.Security[$"{side}cert-file"] = _certificate.CertificatePath;
                etcd.Security[$"{side}key-file"] = _certificate.KeyPath;
                etcd.Security[$"{side}trusted-ca-file"] = _authority.Path;
                etcd.Security[$"{side}client-cert-auth"] = "true";
            }

            // Neither of these two certificates is valid in the other's role.
            (etcd.Security["peer-cert-file"], etcd.Security["peer-key-file"]) = (_accepting.CertificatePath, _accepting.KeyPath);
            (etcd.Security["peer-client-cert-file"], etcd.Security["peer-client-key-file"]) = (_dialing.CertificatePath, _dialing.KeyPath);
        }));
        return builder.Build();
    }
}
