using System.Security.Cryptography.X509Certificates;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Tools.Init;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.Init;

/// <summary>The files of <c>init</c>. The manual's rehearsal runs a member on them.</summary>
public sealed partial class InitSpec : IDisposable
{
    private const string Three = "--member m1=10.0.0.1 --member root=DB.example.com --member m3=[fd00::3]:4000"
        + " --san m1=fd00::1 --san m3=10.0.0.3";

    private const string Fourth = "member m4=10.0.0.4 --san m4=fd00::4";

    private readonly TempDir _dir = new();

    private string Root => Path.Combine(_dir.Path, "it's here");

    public void Dispose() => _dir.Dispose();

    [Theory]
    [InlineData("m1", "10.0.0.1")]
    [InlineData("root", "db.example.com")]
    [InlineData("m3", "fd00::3")]
    public void Member_gets_valid_settings_and_certificates_of_separate_authorities(string name, string host)
    {
        string copy = $@"it'\''s here/{name}' {host} all | ssh root@{host} ";
        Assert.Contains(copy, Init(Three), StringComparison.Ordinal);

        ServerOptions options = OptionsOf(name);
        Assert.Equal(name, ServerOptionsReader.CheckBootstrap(options).Name);
        Assert.Empty(options.Warnings);
        Assert.True(options.ClientTls!.CommonNameIsUser && options.PeerTls!.RequireClientCertificate);
        using X509Certificate2 server = Load($"{name}/server"), peer = Load($"{name}/peer");
        using X509Certificate2 clientCa = Load("ca/ca"), peerCa = Load("ca/peer-ca");
        Assert.True(server.MatchesHostname(host) && peer.MatchesHostname(host));
        Assert.Equal((clientCa.Subject, peerCa.Subject), (server.Issuer, peer.Issuer));
        Assert.NotEqual(clientCa.GetPublicKeyString(), peerCa.GetPublicKeyString());
        Assert.DoesNotContain("CN=", server.Subject, StringComparison.Ordinal);
        Assert.Equal(Read("ca/peer-ca.pem"), Read($"{name}/peer-ca.pem"));
        Assert.Distinct(Files().Values.Where(static text => text.Contains("PRIVATE KEY", StringComparison.Ordinal)));
    }

    [Fact]
    public void Further_member_joins_the_members_that_have_folders()
    {
        Init(Three);
        Directory.Delete(Path.Combine(Root, "root"), recursive: true);

        Init(Fourth);

        ServerOptions options = OptionsOf("m4");
        Assert.True(options.IsJoining);
        Assert.Equal(OptionsOf("m1").InitialClusterToken, options.InitialClusterToken);
        Assert.Contains(
            "\"m1=https://10.0.0.1:2380,m3=https://[fd00::3]:4001,m4=https://10.0.0.4:2380\"",
            Read("m4/etcd.conf"),
            StringComparison.Ordinal);
    }

    [Fact]
    public void Further_member_gets_later_settings_and_their_files()
    {
        Init(Three);
        File.AppendAllText(Path.Combine(Root, "m1/etcd.conf"), "ETCD_CLIENT_CRL_FILE=/etc/etcd/crl.pem\n");
        File.WriteAllText(Path.Combine(Root, "m1/crl.pem"), "revoked");
        File.Move(Path.Combine(Root, "m1/peer-key.pem"), Path.Combine(Root, "m1/peer-key.pem.bak"));
        Directory.CreateDirectory(Path.Combine(Root, "m1/source"));
        File.WriteAllText(Path.Combine(Root, "m1/source/ca.pem"), "of a standby");

        Init(Fourth);

        Assert.Contains("\nETCD_CLIENT_CRL_FILE=/etc/etcd/crl.pem\n", Read("m4/etcd.conf"), StringComparison.Ordinal);
        Assert.DoesNotContain("10.0.0.1:2379", Read("m4/etcd.conf"), StringComparison.Ordinal);
        Assert.Equal("revoked", Read("m4/crl.pem"));
        Assert.Equal("of a standby", Read("m4/source/ca.pem"));
        Assert.Distinct(Files().Values.Where(static text => text.Contains("PRIVATE KEY", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("ETCD_LISTEN_METRICS_URLS=", "http://10.0.0.1:2381", "http://[fd00::4]:2381")]
    [InlineData("ETCD_LISTEN_METRICS_URLS=", "http://127.0.0.1:2381", "http://127.0.0.1:2381")]
    [InlineData("ETCD_STANDBY_OF=", "https://10.0.0.1:4001", "https://10.0.0.1:4001")]
    [InlineData("ETCD_FEATURE_GATES=", "InitialCorruptCheck=true", "InitialCorruptCheck=true")]
    [InlineData("ETCD_FORCE_NEW_CLUSTER=", "true", null)]
    public void Further_member_gets_no_value_that_fits_only_the_first(string prefix, string first, string? expected)
    {
        Init(Three);
        File.AppendAllText(Path.Combine(Root, "m1/etcd.conf"), prefix + first);

        Init("member m4=[fd00::4] --san m4=10.0.0.4");

        string? effective = File.ReadLines(Path.Combine(Root, "m4/etcd.conf"))
            .LastOrDefault(line => line.StartsWith(prefix, StringComparison.Ordinal));
        Assert.Equal(expected, effective?[prefix.Length..]);
    }

    [Fact]
    public void Renewal_of_expired_certificates_changes_nothing_else()
    {
        Init(Three, daysAgo: 400);
        Init("client app", daysAgo: 400);
        var before = Files();

        Init("renew");

        string[] changed =
        [
            .. before.Except(Files()).Select(static file => file.Key)
                .Where(static file => Path.GetFileName(file) != CertificateLedger.SerialsFile),
        ];
        Assert.Equal(8, changed.Length);
        Assert.All(changed, file =>
        {
            using X509Certificate2 old = X509Certificate2.CreateFromPem(before[file]), renewed = Load(file[..^4]);
            Assert.Equal((old.Subject, old.Issuer), (renewed.Subject, renewed.Issuer));
            Assert.Equal(old.Extensions.Select(static x => x.RawData), renewed.Extensions.Select(static x => x.RawData));
            Assert.True(renewed.NotAfter > DateTime.Now.AddDays(360));
        });
    }

    [Theory]
    [InlineData(Three, "not empty")]
    [InlineData("client app", "exists")]
    [InlineData("client ../m1", "invalid user")]
    [InlineData("client late --days 3650", "the CA expires")]
    [InlineData("member M1=10.0.0.9", "taken")]
    [InlineData("member admin=10.0.0.9", "taken")]
    [InlineData("member m4=10.0.0.1:2380", "taken")]
    [InlineData("member m4=0.0.0.0", "invalid member")]
    [InlineData("member m4=https://host", "invalid member")]
    [InlineData("member m4=a;b", "invalid member")]
    [InlineData("member ../m4=host", "invalid member")]
    [InlineData("member m4=010.0.0.4", "leading zeros")]
    [InlineData("member m4=10.4", "four numbers")]
    [InlineData("member m4=db-.example.com", "host name")]
    [InlineData("member m4=[fe80::1]", "link-local")]
    [InlineData("member m4=[::ffff:10.0.0.1]", "taken")]
    [InlineData("member m4=db.example.com.", "taken")]
    [InlineData("member m4=localhost", "cannot reach")]
    [InlineData("member m4=10.0.0.4", "mix IPv4 and IPv6")]
    [InlineData("replace m1=db.example.com", "taken")]
    [InlineData("replace m9=host", "check the name")]
    [InlineData("standby dr --member m1=host", "taken")]
    [InlineData("renew --san m9=host", "no member")]
    [InlineData("renew --san host:443", "invalid --san")]
    [InlineData("client other --san host", "does not apply")]
    [InlineData("revoke admin", "either")]
    [InlineData("revoke client ap", "check the name")]
    [InlineData("revoke root --days 3650", "the CA expires")]
    [InlineData("rotate issue", "init rotate trust")]
    [InlineData("rotate retire", "init rotate trust")]
    [InlineData("rotate trust", "another CA")]
    [InlineData("renew", "another CA")]
    [InlineData("renew --member m4=host", "either")]
    public void Refused_command_changes_no_file(string command, string reason)
    {
        Init($"{Three} --days 3650", daysAgo: 1);
        Init("client app");
        File.WriteAllText(Path.Combine(Root, "m3/peer.pem"), Read("clients/app/client.pem"));
        var before = Files();

        Assert.Contains(reason, Assert.Throws<ConfigException>(() => Init(command)).Message, StringComparison.Ordinal);
        Assert.Equal(before, Files());
    }

    private string Init(string command, int daysAgo = 0)
        => InitCommand.Run([.. command.Split(' '), "--out", Root], DateTimeOffset.UtcNow.AddDays(-daysAgo));

    private string Read(string file) => File.ReadAllText(Path.Combine(Root, file));

    private X509Certificate2 Load(string name)
        => X509Certificate2.CreateFromPem(Read($"{name}.pem"), Read($"{name}-key.pem"));

    private Dictionary<string, string> Files()
        => Directory.GetFiles(Root, "*", SearchOption.AllDirectories).ToDictionary(static file => file, Read);

    private ServerOptions OptionsOf(string member)
    {
        var variables = Read($"{member}/etcd.conf").Split('\n')
            .Where(static line => line.StartsWith("ETCD_", StringComparison.Ordinal))
            .Select(line => line.Replace("/etc/etcd", Path.Combine(Root, member), StringComparison.Ordinal))
            .Append($"ETCD_DATA_DIR={Path.Combine(_dir.Path, "data", Path.GetFileName(member))}")
            .Select(static line => line.Split('=', 2))
            .GroupBy(static pair => pair[0], static pair => pair[1].Trim('"'))
            .ToDictionary(static values => values.Key, static values => values.Last());
        return ServerOptionsReader.Read(FlagParser.Parse(ServerFlags.All, [], variables, Assert.Fail));
    }
}
