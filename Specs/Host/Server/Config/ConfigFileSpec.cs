using System.Text;
using ActorEtcd.Host.Config;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Config;

public sealed class ConfigFileSpec : IDisposable
{
    private readonly TempDir _dir = new();
    private readonly List<string> _warnings = [];

    public void Dispose() => _dir.Dispose();

    [UnixFact("a choice of cipher suites")]
    public void File_gives_every_kind_of_value()
    {
        var options = ServerOptionsReader.Read(Read("""
            # as etcd.conf.yml.sample has them
            name: 'infra0'
            data-dir: /var/lib/etcd
            snapshot-count: 5000
            quota-backend-bytes: -1
            max-wals: 5
            grpc-keepalive-min-time: 3000000000
            pre-vote: false
            initial-election-tick-advance: yes
            listen-client-urls: http://127.0.0.1:2379,http://127.0.0.1:4001
            cipher-suites: [
              TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
              TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384
            ]
            log-outputs: [stderr, a.log]
            wal-dir:
            initial-cluster-token: ""
            host-whitelist: a.example,b.example
            feature-gates: CompactHashCheck=true
            """));

        Assert.Equal("infra0", options.Name);
        Assert.Equal("/var/lib/etcd", options.DataDirectory);
        Assert.Null(options.WalDirectory);
        Assert.Equal(5000, options.SnapshotCount);
        Assert.Equal(TimeSpan.FromSeconds(3), options.KeepAliveMinTime);
        Assert.False(options.PreVote);
        Assert.True(options.ShortFirstElection);
        Assert.Equal(2, options.ListenClientUrls.Count);
        Assert.Equal("http://localhost:2379", Assert.Single(options.AdvertiseClientUrls).ToString());
        Assert.Equal("infra0", Assert.Single(options.InitialCluster).Name);
        Assert.Equal("etcd-cluster", options.InitialClusterToken);
        Assert.NotNull(options.TlsProtocol.CipherSuites);
        Assert.Equal(["stderr", "a.log"], options.Log.Outputs);
        Assert.Equal(["a.example", "b.example"], options.HttpAccess.Hosts);
        Assert.True(options.Corruption.ChecksCompactions);
        Assert.StartsWith("--max-wals is accepted but has no effect", Assert.Single(_warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Sections_hold_what_tls_and_discovery_need()
    {
        var flags = Read("""
            client-transport-security:
              cert-file: server.pem
              key-file: server-key.pem
              client-cert-auth: true
              trusted-ca-file: ca.pem
              auto-tls: false
              allowed-hostname: [a, b]
            peer-transport-security:
              cert-file: peer.pem
              allowed-cn:
              - etcd
              - other
            socket-options:
              reuse-port: true
            discovery-config:
              token: t
              client:
                endpoints: ["http://127.0.0.1:2379"]
                request-timeout: 1000000000
                secure:
                  cacert: ca.pem
            """);

        Assert.Equal("server.pem", flags.Text("cert-file"));
        Assert.True(flags.Switch("client-cert-auth"));
        Assert.Equal(["a", "b"], flags.List("client-cert-allowed-hostname"));
        Assert.Equal("peer.pem", flags.Text("peer-cert-file"));
        Assert.Equal(["etcd", "other"], flags.List("peer-cert-allowed-cn"));
        Assert.True(flags.Switch("socket-reuse-port"));
        Assert.Equal("t", flags.Text("discovery-token"));
        Assert.Equal(TimeSpan.FromSeconds(1), flags.Duration("discovery-request-timeout"));
        Assert.Equal("ca.pem", flags.Text("discovery-cacert"));
    }

    [Fact]
    public void File_stands_in_the_place_of_flags_and_environment()
    {
        var path = Write("name: file");
        var environment = new Dictionary<string, string> { ["ETCD_NAME"] = "environment", ["ETCD_CONFIG_FILE"] = path, ["ETCD_OTHER"] = "x" };
        var flags = FlagParser.Parse(ServerFlags.All, ["--data-dir=flag"], environment, _warnings.Add);

        Assert.Equal("file", flags.Text("name"));
        Assert.False(flags.IsGiven("data-dir"));
        Assert.Equal(path, flags.File);
        Assert.Equal(["--data-dir", "--name"], _warnings.Select(static text => text.Split(" has no effect")[0]).Order());
    }

    [Theory]
    [InlineData("nonsense: 1\nname: x", "the field nonsense is unknown")]
    [InlineData("client-cert-auth: false", "the field client-cert-auth is unknown")]
    [InlineData(
        "tls: &tls { cert-file: c, key-file: k }\npeer-transport-security: { <<: *tls, key-file: p }",
        "the field tls is unknown")]
    [InlineData("peer-transport-security:\n  nonsense: 1", "the field peer-transport-security.nonsense is unknown")]
    public void Unknown_field_is_skipped_and_reported(string text, string expected)
    {
        Read(text);
        Assert.Contains(expected, Assert.Single(_warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("# nothing\n")]
    [InlineData("{}")]
    [InlineData("{\"name\": \"default\", \"snapshot-count\": 10000}")]
    public void Empty_file_and_json_are_files_too(string text) => Assert.Equal(10_000, ServerOptionsReader.Read(Read(text)).SnapshotCount);

    [Theory]
    [InlineData("a: [", "error converting YAML")]
    [InlineData("a: [\nlisten-client-urls: http://127.0.0.1:1", "error converting YAML")]
    [InlineData("- a\n- b", "the file must be a YAML mapping")]
    [InlineData("snapshot-count: many", "snapshot-count must be a whole number, not \"many\"")]
    [InlineData("snapshot-count: '5'", "snapshot-count must be a whole number")]
    [InlineData("grpc-keepalive-min-time: 5s", "grpc-keepalive-min-time must be a whole number of nanoseconds")]
    [InlineData("pre-vote: 1", "pre-vote must be true or false")]
    [InlineData("name: [a]", "name must be a single value")]
    [InlineData("cipher-suites: a", "cipher-suites must be a list")]
    [InlineData("peer-transport-security: x", "invalid peer-transport-security")]
    [InlineData("listen-peer-urls: http://127.0.0.1", "unexpected error setting up listen-peer-urls: URL address does not have the form")]
    [InlineData("initial-cluster-state: old", "initial-cluster-state: invalid value")]
    [InlineData("discovery: http://x:1/y\ninitial-cluster: a=http://x:1", "multiple discovery or bootstrap flags are set")]
    [InlineData("experimental-corrupt-check-time: 1\ncorrupt-check-time: 1", "cannot set --experimental-corrupt-check-time and --corrupt-check-time")]
    public void Wrong_field_is_refused_in_one_line(string text, string expected)
    {
        var error = Assert.Throws<ConfigException>(() => ServerOptionsReader.Read(Read(text)));
        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', error.Message);
        Assert.Equal(1, error.ExitCode);
    }

    [Fact]
    public void Field_that_comes_twice_has_its_last_value()
    {
        var flags = Read("snapshot-count: 10000\nname: a\nsnapshot-count: 50000\npeer-transport-security:\n  cert-file: x\n  cert-file: y");
        Assert.Equal(50_000, flags.Number("snapshot-count"));
        Assert.Equal("y", flags.Text("peer-cert-file"));
    }

    [Theory]
    [InlineData("Name: a", "a")]
    [InlineData("NAME: a\nData-Dir: x", "a")]
    [InlineData("name: a\nName: b", "a")]
    [InlineData("Name: b\nname: a", "a")]
    [InlineData("name: b\nname:", "default")]
    public void Field_is_found_in_any_letters(string text, string expected)
    {
        Assert.Equal(expected, Read(text).Text("name"));
        Assert.Empty(_warnings);
    }

    // The expected values are those of Debian's etcd 3.4.23.
    [Theory]
    [InlineData("1e4", 10_000)]
    [InlineData("1.572864e+06", 1_572_864)]
    [InlineData("10000.0", 10_000)]
    [InlineData("10_000", 10_000)]
    [InlineData("010000", 4_096)]
    [InlineData("0x10", 16)]
    [InlineData("0o17", 15)]
    [InlineData("08", 8)]
    public void Number_is_read_as_templates_write_it(string text, long expected)
        => Assert.Equal(expected, Read($"snapshot-count: {text}").Number("snapshot-count"));

    [Theory]
    [InlineData("1.5")]
    [InlineData("1e30")]
    [InlineData("-5")]
    [InlineData("1,000")]
    public void Invalid_number_is_rejected_with_its_line(string text)
        => Assert.Contains("etcd.yml: line 2: ", Fault($"name: a\nsnapshot-count: {text}"), StringComparison.Ordinal);

    [Fact]
    public void Anchors_and_merges_are_followed()
    {
        var flags = Read("client-transport-security: &tls\n  cert-file: c\n  key-file: k\npeer-transport-security:\n  <<: *tls\n  key-file: p");
        Assert.Equal("c", flags.Text("peer-cert-file"));
        Assert.Equal("p", flags.Text("peer-key-file"));
    }

    [Theory]
    [InlineData("name: a\n\tdata-dir: x", 2)]
    [InlineData("name: a\ndata-dir: x: y\nwal-dir: z", 2)]
    [InlineData("name: a\ndata-dir /x\nwal-dir: z", 2)]
    [InlineData("name: a\nwal-dir: *none", 2)]
    [InlineData("name: a\n\nclient-transport-security:\n\tauto-tls: false\nwal-dir: z", 4)]
    [InlineData("name: a\r\npeer-transport-security:\r\n# a comment\r\n\tauto-tls: false\r\n\tcert-file: x", 4)]
    [InlineData("name: a\n# a comment\n  data-dir: x", 3)]
    public void Yaml_that_cannot_be_read_is_refused_with_the_line_of_the_fault(string text, int line)
        => Assert.Contains($"etcd.yml: error converting YAML: line {line}: ", Fault(text), StringComparison.Ordinal);

    [Fact]
    public void File_in_a_code_page_is_refused_with_that_cause()
    {
        var fault = Fault(Encoding.Latin1.GetBytes("# etcd\nname: M\u00fcller\n"));
        Assert.Contains("etcd.yml: line 2: invalid UTF-8 (byte 0xfc)", fault, StringComparison.Ordinal);
        Assert.Contains("save it as UTF-8", fault, StringComparison.Ordinal);
    }

    [Fact]
    public void File_with_a_byte_order_mark_is_read_in_the_encoding_that_it_names()
    {
        foreach (var encoding in new[] { Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode })
        {
            var flags = Read([.. encoding.GetPreamble(), .. encoding.GetBytes("name: M\u00fcller\r\nsnapshot-count: 5\r\n")]);
            Assert.Equal("M\u00fcller", flags.Text("name"));
        }
    }

    [Theory]
    [InlineData("name: a", true)]
    [InlineData("data-dir: chosen", false)]
    public void File_keeps_the_data_directory_that_it_discards_for_the_start(string text, bool hasDefault)
    {
        var environment = new Dictionary<string, string> { ["ETCD_DATA_DIR"] = "former" };

        var flags = FlagParser.Parse(ServerFlags.All, ["--config-file", Write(text)], environment, _warnings.Add);

        Assert.Equal((hasDefault, "former"), (flags.HasDefaultDataDirectory, flags.Discarded["data-dir"]));
        Assert.False(FlagParser.Parse(ServerFlags.All, [], environment, _warnings.Add).HasDefaultDataDirectory);
    }

    [Fact]
    public void Misspelled_field_counts_as_discarded() => Assert.Equal(
        "data",
        FlagParser.Parse(
            ServerFlags.All, ["--config-file", Write("data_dir: data")], new Dictionary<string, string>(), _warnings.Add)
            .Discarded["data-dir"]);

    private string Fault(string text) => Fault(Encoding.UTF8.GetBytes(text));

    private string Fault(byte[] content) => Assert.Throws<ConfigException>(() => Read(content)).Message;

    private FlagValues Read(string text) => Read(Encoding.UTF8.GetBytes(text));

    private FlagValues Read(byte[] content)
        => FlagParser.Parse(ServerFlags.All, ["--config-file", Write(content)], new Dictionary<string, string>(), _warnings.Add);

    private string Write(string text) => Write(Encoding.UTF8.GetBytes(text));

    private string Write(byte[] content)
    {
        var path = Path.Combine(_dir.Path, "etcd.yml");
        File.WriteAllBytes(path, content);
        return path;
    }
}
