using System.Text.RegularExpressions;
using ActorEtcd.Client;
using ActorEtcd.Host.Config;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server.Config;

/// <summary>A TLS or auth flag that cannot take effect is refused or reported by name.</summary>
public sealed partial class IneffectiveSecuritySpec : IDisposable
{
    private const string Client = "--cert-file=c --key-file=k";
    private const string Peer = "--peer-cert-file=c --peer-key-file=k";
    private const string Https = "--listen-client-urls=https://127.0.0.1:1 --advertise-client-urls=https://127.0.0.1:1";
    private const string PeerHttps = "--listen-peer-urls=https://127.0.0.1:2";
    private const string Jwt = "--auth-token=jwt,sign-method=HS256,priv-key=DIR/secret";
    private const string Discovery = "--discovery-token=t --discovery-endpoints=http://127.0.0.1:3";
    private const string StandbyPair = "--standby-cert=CERT --standby-key=KEY";

    private static readonly Row[] Rows =
    [
        new("cert-file key-file", Client) { IsRefused = true },
        new("client-cert-file client-key-file", "--client-cert-file=c --client-key-file=k"),
        new("client-cert-auth trusted-ca-file", $"{Https} --auto-tls --client-cert-auth --trusted-ca-file=ca")
        { IsRefused = true },
        new("client-cert-auth trusted-ca-file", $"{Client} --client-cert-auth --trusted-ca-file=ca")
        { IsRefused = true },
        new("client-cert-auth", $"{Https} {Client} --client-cert-auth --trusted-ca-file=ca --listen-client-http-urls=http://127.0.0.1:3"),
        new("client-cert-auth", $"{Https} {Client} --client-cert-auth") { IsRefused = true },
        new("client-crl-file client-cert-allowed-cn", $"{Https} {Client} --client-crl-file=r --client-cert-allowed-cn=a") { IsRefused = true },
        new("client-crl-file client-cert-allowed-hostname", $"{Client} --client-crl-file=r --client-cert-allowed-hostname=a") { IsRefused = true },
        new("auto-tls", "--auto-tls") { IsRefused = true },
        new("auto-tls", $"{Https} {Client} --auto-tls"),
        new("ca-file", "--ca-file=ca") { IsRefused = true, ReportedAs = "client-cert-auth" },
        new("peer-cert-file peer-key-file", Peer),
        new("peer-client-cert-file peer-client-key-file", "--peer-client-cert-file=c --peer-client-key-file=k"),
        new("peer-client-cert-auth peer-trusted-ca-file", $"{PeerHttps} --peer-auto-tls --peer-client-cert-auth --peer-trusted-ca-file=ca") { IsRefused = true },
        new("peer-client-cert-auth peer-trusted-ca-file", $"{Peer} --peer-client-cert-auth --peer-trusted-ca-file=ca")
        { IsRefused = true },
        new("peer-client-cert-auth", $"{PeerHttps} {Peer} --peer-client-cert-auth") { IsRefused = true },
        new("peer-crl-file peer-cert-allowed-cn", $"{PeerHttps} {Peer} --peer-crl-file=r --peer-cert-allowed-cn=a")
        { IsRefused = true },
        new("peer-crl-file peer-cert-allowed-hostname", $"{Peer} --peer-trusted-ca-file=ca --peer-crl-file=r --peer-cert-allowed-hostname=a") { IsRefused = true },
        new("peer-auto-tls", "--peer-auto-tls"),
        new("peer-skip-client-san-verification", $"{PeerHttps} {Peer} --peer-skip-client-san-verification"),
        new("peer-ca-file", "--peer-ca-file=ca") { IsRefused = true, ReportedAs = "peer-client-cert-auth" },
        new("self-signed-cert-validity", $"{Https} {Client} --self-signed-cert-validity=5"),
        new("tls-min-version", "--tls-min-version=TLS1.3"),
        new("tls-max-version cipher-suites", "--tls-max-version=TLS1.2 --cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"),
        new("host-whitelist", $"{Https} {Client} --host-whitelist=a"),
        new("cors audit-log", "cors = \"https://a:1\", audit-log = log") { IsEmbedded = true },
        new("auth-file", "--auth-file=a --standby-of=http://127.0.0.1:3") { IsRefused = true },
        new("auth-token", $"{Jwt},tll=5s"),
        new("auth-token", "--auth-token=simple,ttl=5s"),
        new("auth-token-ttl", $"{Jwt} --auth-token-ttl=1"),
        new("bcrypt-cost", "--bcrypt-cost=32"),
        new("audit-log-rotation-config-json", "--audit-log-rotation-config-json={}"),
        new("audit-log-rotation-config-json", "--audit-log=log --audit-log-rotation-config-json={}"),
        new("client-cert-auth", "--hocon-file=DIR/security.conf") { IsRefused = true },
        new("hocon-file", "--hocon-file=DIR/unbalanced.conf"),
        new("client-cert-auth", "--config-file=DIR/etcd.yml --client-cert-auth") { IsRefused = true },
        new("arbiter-cacert arbiter-cert arbiter-key", "--arbiter-cacert=ca --arbiter-cert=c --arbiter-key=k"),
        new("arbiter-user arbiter-password-file", "--arbiter-user=u --arbiter-password-file=p"),
        new("backup-key-file", "--backup-key-file=k") { IsRefused = true },
        new("standby-cacert", "--standby-of=https://127.0.0.1:3,http://127.0.0.1:4 --standby-cacert=CERT") { IsRefused = true },
        new("standby-cert standby-key", $"--standby-of=http://127.0.0.1:3 {StandbyPair}") { IsRefused = true },
        new("standby-cert standby-key", $"--standby-of=unix://source {StandbyPair}"),
        new("standby-cacert standby-user standby-password-file", "--standby-cacert=ca --standby-user=u --standby-password-file=p"),
        new("discovery-cert discovery-key", $"{Discovery} --discovery-cert=c --discovery-key=k"),
        new("discovery-cacert", $"{Discovery} --discovery-cacert=ca") { IsRefused = true },
        new("discovery-insecure-transport", $"{Discovery} --discovery-insecure-transport=false"),
        new("discovery-insecure-skip-tls-verify", "--discovery-insecure-skip-tls-verify"),
        new("discovery-user discovery-password", "--discovery-user=u --discovery-password=p"),
    ];

    private readonly TempDir _dir = new();

    public static TheoryData<string> Configurations => [.. Rows.Select(static row => row.Arguments)];

    public void Dispose() => _dir.Dispose();

    [Fact]
    public void Every_tls_and_auth_flag_has_a_row()
    {
        var flags = ServerFlags.All.Where(static flag => flag.SpellingOf is null && flag.IsHonoured)
            .Where(static flag => flag.Section is "Security" or "Auth" || SecurityWord().IsMatch(flag.Name));
        Assert.Empty(flags.Select(static flag => flag.Name).Except(Rows.SelectMany(static row => row.Flags.Split(' '))));
    }

    [Theory]
    [MemberData(nameof(Configurations))]
    public async Task Flag_that_cannot_take_effect_is_named(string arguments)
    {
        var row = Rows.Single(row => row.Arguments == arguments);
        IReadOnlyList<string> said = row.IsEmbedded ? await EmbeddedWarningsAsync(arguments)
            : row.IsRefused ? [Assert.Throws<ConfigException>(() => WarningsOf(arguments)).Message]
            : WarningsOf(arguments);

        // A flag counts only as the subject of a message, not as its advice.
        var named = said.SelectMany(static message => Subjects().Match(message).Groups[1].Captures).Select(static name => name.Value);
        var expected = (row.ReportedAs ?? row.Flags).Split(' ');

        // A refusal stops at the first of them.
        Assert.True(
            row.IsRefused ? expected.Intersect(named).Any() : !expected.Except(named).Any(),
            string.Join('\n', said));
    }

    [Theory]
    [InlineData("--tls-min-version=TLS1.2 --cors=* --host-whitelist=* --auto-tls=false --self-signed-cert-validity=1 --auth-token=simple")]
    [InlineData($"{Https} {Client} --client-cert-auth --trusted-ca-file=ca --client-crl-file=r --listen-metrics-urls=http://127.0.0.1:3")]
    [InlineData($"{PeerHttps} {Peer} --peer-trusted-ca-file=ca --peer-cert-allowed-cn=a --peer-skip-client-san-verification --tls-min-version=TLS1.3")]
    [InlineData($"{Https} {PeerHttps} --auto-tls --peer-auto-tls --self-signed-cert-validity=5")]
    [InlineData($"{Client} --listen-metrics-urls=https://127.0.0.1:3 --host-whitelist=a")]
    [InlineData($"{Https} {Client} --host-whitelist=*")]
    [InlineData($"{Jwt},ttl=5s --bcrypt-cost=4 --audit-log=DIR/audit --audit-log-rotation-config-json={{}}")]
    [InlineData($"--standby-of=https://127.0.0.1:3,127.0.0.1:4 {StandbyPair}")]
    public void Flags_that_take_effect_cause_no_warning(string arguments) => Assert.Empty(WarningsOf(arguments));

    [Theory]
    [InlineData(
        "--data-dir=DIR/m --listen-client-urls=URL --advertise-client-urls=URL --cert-file=CERT --key-file=KEY",
        "cert-file")]
    [InlineData("--proxy=on --data-dir=DIR/p --initial-cluster=m=URL --listen-client-urls=http://LISTEN --client-cert-auth", "client-cert-auth")]
    [InlineData(
        "--proxy=on --data-dir=DIR/p --initial-cluster=m=URL --listen-client-urls=http://LISTEN --audit-log=log",
        "audit-log")]
    [InlineData("gateway start --endpoints=URL --listen-addr=LISTEN --trusted-ca-file=CERT", "trusted-ca-file")]
    [InlineData("grpc-proxy start --endpoints=URL --listen-addr=LISTEN --cacert=CERT", "cacert")]
    [InlineData("dashboard --endpoints=URL --listen-addr=LISTEN --cacert=CERT", "cacert")]
    public async Task Program_that_would_not_enforce_a_protection_exits(string arguments, string flag)
    {
        await using var run = await ServerRun.ToEndAsync(Expand(arguments
            .Replace("URL", $"http://127.0.0.1:{FreePorts.Next()}", StringComparison.Ordinal)
            .Replace("LISTEN", $"127.0.0.1:{FreePorts.Next()}", StringComparison.Ordinal)));

        Assert.Equal(1, await run.ExitCodeAsync());
        Assert.Contains($"--{flag} would not be enforced", run.Errors[^1], StringComparison.Ordinal);
    }

    [GeneratedRegex(@"(^|-)(tls|ssl|(ca)?certs?|ca|crl|ciphers?|auth|jwt|audit|user|password|secret|insecure|key)(-|$)")]
    private static partial Regex SecurityWord();

    [GeneratedRegex(@"(?:--([a-z-]+)(?:, | and )?)+")]
    private static partial Regex Subjects();

    private List<string> WarningsOf(string arguments)
    {
        File.WriteAllText(Path.Combine(_dir.Path, "secret"), new string('k', 40));
        File.WriteAllText(Path.Combine(_dir.Path, "security.conf"), "akka.etcd.security.client-cert-auth = on");
        File.WriteAllText(Path.Combine(_dir.Path, "unbalanced.conf"), "} akka.etcd.security.client-cert-auth = on");
        File.WriteAllText(Path.Combine(_dir.Path, "etcd.yml"), "name: a");
        List<string> warnings = [];
        var options = ServerOptionsReader.Read(FlagParser.Parse(ServerFlags.All, Expand(arguments), new Dictionary<string, string>(), warnings.Add));
        return [.. warnings, .. options.Warnings];
    }

    private async Task<string[]> EmbeddedWarningsAsync(string security)
    {
        await using var application = Application.Start(_dir, $"{RecordingLogger.Hocon}akka.etcd.security {{ {security} }}");
        await application.Etcd.Node;
        return await RecordingLogger.WarningsOfAsync(application.System);
    }

    private string[] Expand(string arguments)
    {
        using var authority = arguments.Contains("=CERT", StringComparison.Ordinal) ? new TestAuthority(_dir.Path, "authority") : null;
        var issued = authority?.Issue("node");
        return [.. arguments.Split(' ').Select(argument => argument.Split('=', 2) switch
        {
            [var flag, "CERT"] => $"{flag}={issued!.CertificatePath}",
            [var flag, "KEY"] => $"{flag}={issued!.KeyPath}",
            _ => argument.Replace("DIR", _dir.Path, StringComparison.Ordinal),
        })];
    }

    /// <param name="Flags">The flags that cannot take effect with these arguments.</param>
    private sealed record Row(string Flags, string Arguments)
    {
        public bool IsRefused { get; init; }

        /// <summary>Whether the arguments are the section <c>akka.etcd.security</c> of a node without listeners.</summary>
        public bool IsEmbedded { get; init; }

        /// <summary>The flag that an old name is translated to.</summary>
        public string? ReportedAs { get; init; }
    }
}
