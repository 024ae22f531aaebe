using System.Security.Authentication;
using System.Text;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Member.Embedding;
using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Host.Server.Config;
using ActorEtcd.Host.Tools.CommandLine;
using ActorEtcd.Host.Tools.Ctl;
using ActorEtcd.Host.Tools.Ctl.Commands;
using ActorEtcd.Host.Tools.Output;
using ActorEtcd.Specs.Support;
using Akka.Configuration;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Config;

public sealed class FixedChoicesSpec : IDisposable
{
    private readonly TempDir _dir = new();

    public void Dispose() => _dir.Dispose();

    [UnixFact("a choice of cipher suites")]
    public void Flags_in_another_letter_case_take_effect()
    {
        var key = Path.Combine(_dir.Path, "Key");
        File.WriteAllText(key, "secret");
        var options = Read(
            "--logger=Zap",
            "--log-format=Console",
            "--metrics=Extensive",
            "--proxy=OFF",
            "--auto-compaction-mode=Revision",
            "--auto-compaction-retention=7",
            "--tls-max-version=tls1.2",
            "--cipher-suites=tls_ecdhe_rsa_with_aes_128_gcm_sha256,tls_ecdhe_rsa_with_chacha20_poly1305",
            "--feature-gates=compacthashcheck=true",
            $"--auth-token=JWT,sign-method=hs256,priv-key={key}");

        Assert.False(options.Log.IsJson);
        Assert.True(options.ExtensiveMetrics);
        Assert.False(options.Proxy.IsOn);
        Assert.Equal(7, options.AutoCompaction.Revisions);
        Assert.Equal(SslProtocols.Tls12, options.TlsProtocol.Versions);
        Assert.True(options.Features.IsEnabled(FeatureGates.CompactHashCheck));
        Assert.IsType<JwtTokens>(options.AuthTokens);
        Assert.Empty(TokenOptions.IgnoredIn("JWT,ttl=1s"));
    }

    /// <summary>A member that accepted the value but took it for "new" would found a second cluster.</summary>
    [Fact]
    public void Cluster_state_in_another_letter_case_joins_from_every_source()
    {
        var file = Path.Combine(_dir.Path, "etcd.yml");
        File.WriteAllText(file, "initial-cluster-state: Existing");
        var variables = new Dictionary<string, string> { ["ETCD_INITIAL_CLUSTER_STATE"] = "Existing" };
        var hocon = ConfigurationFactory.ParseString(
            "akka.etcd { data-directory = data, initial-cluster-state = Existing }");

        Assert.True(Read("--initial-cluster-state=EXISTING").IsJoining);
        Assert.True(Read($"--config-file={file}").IsJoining);
        Assert.True(Read(variables).IsJoining);
        Assert.True(EmbeddedSettings.Read(EmbeddedSettings.SectionOf(hocon)).Startup.IsJoining);
        Assert.True(EmbeddedSettings.HasTransport(hocon));
    }

    [Fact]
    public void Choices_of_etcdctl_ignore_letter_case_and_other_values_keep_it()
    {
        var flags = new CtlFlagValues([.. CtlFlags.Globals, .. KvRequests.GetFlags]);
        flags.Parse(["-w", "JSON", "--consistency=S", "--user=JSON"]);

        Assert.Equal("json", flags.Text("write-out"));
        Assert.True(KvRequests.IsSerializable(flags));
        Assert.Equal("JSON", flags.Text("user"));
    }

    [Theory]
    [InlineData(true, "Error: bad sort order up; expected ASCEND or DESCEND\n")]
    [InlineData(false, "Error: bad sort order up\n")]
    public async Task Unknown_choice_of_etcdctl_lists_the_choices_on_a_terminal(bool isTerminal, string expected)
    {
        using var errors = new MemoryStream();
        var console = new CtlConsole
        {
            In = Stream.Null,
            Out = new(Stream.Null),
            Error = new(errors),
            Environment = new Dictionary<string, string>(),
            ErrorIsTerminal = () => isTerminal,
        };

        await CtlTool.RunAsync(["get", "a", "--order=up", $"--endpoints=127.0.0.1:{FreePorts.Next()}"], console);

        Assert.Equal(expected, Encoding.UTF8.GetString(errors.ToArray()));
    }

    [Theory]
    [InlineData("True", true)]
    [InlineData("OFF", false)]
    [InlineData("yes", true)]
    public void Boolean_of_HOCON_ignores_letter_case(string text, bool expected)
        => Assert.Equal(expected, EmbeddedSettings.Switch($"pre-vote = {text}", "pre-vote"));

    [Theory]
    [InlineData("--initial-cluster-state=fresh", "expected new or existing")]
    [InlineData("--proxy=maybe", "expected off, readonly or on")]
    [InlineData("--enable-v2=yes", "expected true or false")]
    [InlineData("--logger=other", "expected zap or capnslog")]
    [InlineData("--auto-compaction-mode=never", "expected periodic or revision")]
    [InlineData("--feature-gates=Nothing=true", "CompactHashCheck")]
    [InlineData("--auth-token=jwt,sign-method=none", "ES512 or EdDSA")]
    public void Unknown_choice_is_refused_with_the_choices(string flag, string choices)
        => Assert.Contains(choices, Assert.Throws<ConfigException>(() => Read(flag)).Message, StringComparison.Ordinal);

    [Fact]
    public void Unknown_level_of_metrics_starts_as_in_etcd_with_a_warning() => Assert.Equal(
        "--metrics has no effect: expected basic or extensive.",
        Assert.Single(IneffectiveFlags.WarningsFor(Read("--metrics=all"))));

    private static ServerOptions Read(params string[] flags) => Read(new Dictionary<string, string>(), flags);

    private static ServerOptions Read(Dictionary<string, string> variables, params string[] flags)
        => ServerOptionsReader.Read(FlagParser.Parse(ServerFlags.All, flags, variables, static _ => { }));
}
