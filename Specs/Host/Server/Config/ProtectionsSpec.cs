using ActorEtcd.Host.Config;
using ActorEtcd.Host.Server.Config;
using ActorEtcd.Host.Server.Startup;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Config;

/// <summary>A protection that was asked for is enforced, or the start is refused.</summary>
public sealed class ProtectionsSpec : IDisposable
{
    private const string Https = "--advertise-client-urls=https://127.0.0.1:1 --listen-client-urls=https://127.0.0.1:1";
    private const string PeerHttps = "--listen-peer-urls=https://127.0.0.1:2";
    private const string Client = "--cert-file=c --key-file=k";
    private const string Peer = "--peer-cert-file=c --peer-key-file=k";
    private const string Refused = "would not be enforced";

    private readonly TempDir _dir = new();

    public static TheoryData<string> Protective
        => [.. ServerFlags.All.Where(static flag => flag.IsProtective).Select(static flag => flag.Name)];

    public void Dispose() => _dir.Dispose();

    [Theory]
    [MemberData(nameof(Protective))]
    public void Protection_that_a_file_would_discard_is_refused(string name)
    {
        var flag = ServerFlags.All.Single(one => one.Name == name);
        var value = flag.Kind == FlagKind.Switch ? "true" : "x";
        var file = $"--config-file={Write("name: a")}";

        AssertRefused($"--{name} {Refused}", () => Parse($"{file} --{name}={value}"));
        AssertRefused(
            $"line 2: the field {name} {Refused}", () => Parse($"--config-file={Write($"tls:\n  {name}: {value}")}"));
        if (flag.IsInEnvironment)
        {
            AssertRefused($"--{name} {Refused}", () => Parse(file, new() { [flag.EnvironmentVariable] = value }));
        }

        foreach (var spelling in new[] { name.Replace('-', '_'), name.Replace("-", "").ToUpperInvariant() })
        {
            var nested = Write($"etcd:\n  members:\n  - tls:\n      {spelling}: {value}");
            AssertRefused(Refused, () => Parse($"--config-file={nested}"));
        }
    }

    [Theory]
    [InlineData("client-transport-security:\n  cert-file: c\nclient-cert-auth: yes", 3)]
    [InlineData("peer-transport-security:\n  cert-file: c\nallowed-cn: [m]", 3)]
    [InlineData("peer-transport-security:\n  peer-client-cert-auth: true", 2)]
    [InlineData("client-transport-security:\n  auth-file: users.json", 2)]
    [InlineData("client-transport-security:\n  peer-transport-security:\n    trusted-ca-file: ca", 3)]
    [InlineData("client-transport-security:\n  trusted-ca-file: ca\nclient-transport-security:\n  cert-file: c", 2)]
    [InlineData("client-transport-security:\n  client_cert_auth: true", 2)]
    [InlineData("etcd:\n  client-transport-security:\n    client-cert-auth: true", 3)]
    public void Field_in_the_wrong_place_is_refused_with_its_line(string yaml, int line)
        => AssertRefused($"line {line}: the field", () => Parse($"--config-file={Write(yaml)}"));

    [Fact]
    public void First_start_with_an_empty_file_is_refused()
    {
        var file = Write("# generated\n");
        var settings = ServerStartup.SettingsOf(ServerOptionsReader.Read(Parse($"--config-file={file}")));

        var refusal = Assert.Throws<ConfigException>(settings.CheckInitialCluster!);

        Assert.Contains($"{file} has no settings", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void First_start_whose_file_discards_a_cluster_of_one_is_allowed()
    {
        var flags = Parse($"--config-file={Write("name: a")} --initial-cluster=a=http://localhost:2380");

        Assert.Null(Record.Exception(ServerStartup.SettingsOf(ServerOptionsReader.Read(flags)).CheckInitialCluster!));
    }

    [Theory]
    [InlineData("initial-cluster-state", "existing")]
    [InlineData("initial-cluster", "default=http://localhost:2380,b=http://localhost:1")]
    [InlineData("standby-of", "http://127.0.0.1:1")]
    public void First_start_whose_file_discards_the_choice_of_its_cluster_is_refused(string name, string value)
    {
        var flags = Parse($"--config-file={Write("snapshot-count: 5")} --{name}={value}");
        var settings = ServerStartup.SettingsOf(ServerOptionsReader.Read(flags));

        var refusal = Assert.Throws<ConfigException>(settings.CheckInitialCluster!);

        Assert.Contains($"--{name} is given", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("ETCD_CA_FILE", Client, "--trusted-ca-file=ca")]
    [InlineData("ETCD_PEER_CA_FILE", Peer, "--peer-trusted-ca-file=ca")]
    public void Former_variable_for_a_ca_is_refused_where_no_certificate_would_be_checked(
        string variable, string tls, string authority)
    {
        AssertRefused($"{variable} {Refused}", () => Parse(tls, new() { [variable] = "ca" }));
        Parse($"{tls} {authority}", new() { [variable] = "ca" });
    }

    [Fact]
    public void Second_document_is_refused_unless_it_is_empty()
    {
        var joined = Write("---\nname: a\n---\nauth-file: f");
        AssertRefused("line 3: a second document", () => Parse($"--config-file={joined}"));
        Assert.Equal("a", Parse($"--config-file={Write("---\nname: a\n---\n# The end.\n")}").Text("name"));
    }

    [Theory]
    [InlineData("--client-cert-auth=1 --trusted-ca-file=ca --client-cert-allowed-cn=b,a")]
    [InlineData("--client-cert-auth=false --peer-auto-tls=0 --host-whitelist=* --tls-min-version=TLS1.2 --cert-file=")]
    public void Flag_that_asks_for_no_more_than_the_file_is_accepted(string flags)
    {
        var file = Write(
            "client-transport-security: { client-cert-auth: true, trusted-ca-file: ca, allowed-cn: [a, b] }");
        Assert.True(Parse($"--config-file={file} {flags}").Switch("client-cert-auth"));
    }

    [Theory]
    [InlineData($"{Client} --client-cert-auth --trusted-ca-file=ca", "client-cert-auth", "use https")]
    [InlineData($"{Client} --trusted-ca-file=ca", "trusted-ca-file", "use https")]
    [InlineData(Client, "cert-file", "use https")]
    [InlineData($"{Https} {Client} --client-cert-auth", "client-cert-auth", "needs --trusted-ca-file")]
    [InlineData($"{Https} --auto-tls --client-cert-auth", "client-cert-auth", "needs --cert-file")]
    [InlineData($"{Https} {Client} --client-crl-file=r", "client-crl-file", "needs --trusted-ca-file")]
    [InlineData(
        $"{Client} --listen-metrics-urls=https://127.0.0.1:3 --client-cert-auth",
        "client-cert-auth",
        "needs --trusted-ca-file")]
    [InlineData(
        $"{Client} --listen-metrics-urls=https://127.0.0.1:3 --client-cert-auth --trusted-ca-file=ca",
        "client-cert-auth",
        "use https")]
    [InlineData($"{Peer} --peer-client-cert-auth --peer-trusted-ca-file=ca", "peer-client-cert-auth", "use https")]
    [InlineData($"{PeerHttps} {Peer} --peer-client-cert-auth", "peer-client-cert-auth", "needs --peer-trusted-ca-file")]
    [InlineData($"{PeerHttps} {Peer} --peer-cert-allowed-cn=m", "peer-cert-allowed-cn", "needs --peer-trusted-ca-file")]
    [InlineData(
        $"{PeerHttps} --peer-auto-tls --peer-trusted-ca-file=ca",
        "peer-trusted-ca-file",
        "needs --peer-cert-file")]
    public void Protection_that_no_listener_enforces_is_refused(string flags, string name, string advice)
    {
        AssertRefused($"--{name} {Refused}", () => WarningsOf(flags));
        AssertRefused(advice, () => WarningsOf(flags));
    }

    [Theory]
    [InlineData($"{Https},http://127.0.0.1:3 {Client} --client-cert-auth --trusted-ca-file=ca", false)]
    [InlineData($"{PeerHttps},http://127.0.0.1:3 {Peer} --peer-client-cert-auth --peer-trusted-ca-file=ca", false)]
    [InlineData($"{Peer} --peer-trusted-ca-file=ca", false)]
    [InlineData($"--proxy=on {Client} --trusted-ca-file=ca {Peer} --peer-client-cert-auth", true)]
    [InlineData("--audit-log=log", true)]
    public void Protection_that_holds_elsewhere_only_warns(string flags, bool isProxy)
        => Assert.NotEmpty(WarningsOf(flags, isProxy));

    [Theory]
    [InlineData("akka.etcd.security.client-cert-auth = on", true)]
    [InlineData("akka.etcd.security.peer-cert-allowed-cn = [a, b]", true)]
    [InlineData("akka.etcd.security.client-cert-auth = off", false)]
    [InlineData("akka.etcd.security.audit-log = log", false)]
    public void Hocon_key_is_refused_if_no_flag_gives_its_protection(string hocon, bool isRefused)
    {
        var failure = Record.Exception(() => WarningsOf($"--audit-log=log --hocon-file={Write(hocon)}"));
        Assert.Equal(isRefused ? typeof(ConfigException) : null, failure?.GetType());
    }

    private static void AssertRefused(string text, Func<object> start)
        => Assert.Contains(text, Assert.Throws<ConfigException>(start).Message, StringComparison.Ordinal);

    private static FlagValues Parse(string flags, Dictionary<string, string>? environment = null)
        => FlagParser.Parse(ServerFlags.All, flags.Split(' '), environment ?? [], static _ => { });

    private static IReadOnlyList<string> WarningsOf(string flags, bool isProxy = false)
        => IneffectiveFlags.WarningsFor(ServerOptionsReader.Read(Parse(flags)), isProxy);

    private string Write(string text)
    {
        var path = Path.Combine(_dir.Path, Path.GetRandomFileName());
        File.WriteAllText(path, text);
        return path;
    }
}
