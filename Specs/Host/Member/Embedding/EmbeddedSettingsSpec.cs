using System.Text.Json;
using ActorEtcd.Client;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Embedding;
using ActorEtcd.Host.Member.Api;
using ActorEtcd.Host.Member.Arbiter;
using ActorEtcd.Host.Member.Embedding;
using ActorEtcd.Host.Server;
using ActorEtcd.Specs.Host.Server;
using ActorEtcd.Specs.Support;
using Akka.Configuration;
using Xunit;
using MemberSettings = ActorEtcd.Host.Member.Runtime.MemberSettings;

namespace ActorEtcd.Specs.Host.Member.Embedding;

/// <summary>Flags, HOCON and <see cref="EtcdOptions"/> configure the same member.</summary>
public sealed class EmbeddedSettingsSpec : IDisposable
{
    private static readonly string Backup = new Uri(Path.GetFullPath("/backup")).AbsoluteUri;

    /// <summary>Flags with values other than their defaults, and the options that mean the same.</summary>
    private static readonly Dictionary<string, Action<EtcdOptions>> Equivalents = new()
    {
        ["name=other"] = static o => o.Name = "other",
        ["data-dir=/other"] = static o => o.DataDirectory = "/other",
        ["wal-dir=/wal"] = static o => o.WalDirectory = "/wal",
        ["snapshot-count=7"] = static o => o.SnapshotCount = 7,
        ["snapshot-catchup-entries=7"] = static o => o.SnapshotCatchUpEntries = 7,
        ["max-snapshots=0"] = static o => o.MaxSnapshots = 0,
        ["heartbeat-interval=7"] = static o => o.HeartbeatInterval = TimeSpan.FromMilliseconds(7),
        ["election-timeout=7000"] = static o => o.ElectionTimeout = TimeSpan.FromSeconds(7),
        ["initial-election-tick-advance=false"] = static o => o.InitialElectionTickAdvance = false,
        ["listen-peer-urls=http://127.0.0.1:7"] = static o => o.ListenPeerUrls = "http://127.0.0.1:7",
        ["listen-client-urls=http://127.0.0.1:7 advertise-client-urls=http://127.0.0.1:7"] = static o => o.ClientUrls = "http://127.0.0.1:7",
        ["advertise-client-urls=http://127.0.0.1:8"] = static o => o.AdvertiseClientUrls = "http://127.0.0.1:8",
        ["quota-backend-bytes=7"] = static o => o.QuotaBytes = 7,
        ["max-txn-ops=7"] = static o => o.MaxTxnOps = 7,
        ["max-request-bytes=7"] = static o => o.MaxRequestBytes = 7,
        ["initial-advertise-peer-urls=http://127.0.0.1:7 initial-cluster=default=http://127.0.0.1:7"] = static o => o.InitialCluster = "default=http://127.0.0.1:7",
        ["initial-cluster-state=existing"] = static o => o.JoinsExistingCluster = true,
        ["initial-cluster-token=other"] = static o => o.InitialClusterToken = "other",
        ["strict-reconfig-check=false"] = static o => o.StrictReconfigCheck = false,
        ["max-learners=7"] = static o => o.MaxLearners = 7,
        ["auto-promote-learners=true"] = static o => o.AutoPromoteLearners = true,
        ["pre-vote=false"] = static o => o.PreVote = false,
        ["leader-priority=7"] = static o => o.LeaderPriority = 7,
        ["auto-compaction-retention=7m"] = static o => o.RetentionPeriod = TimeSpan.FromMinutes(7),
        ["auto-compaction-mode=revision auto-compaction-retention=7"] = static o => o.RetentionRevisions = 7,
        ["warning-apply-duration=7s"] = static o => o.WarningApplyDuration = TimeSpan.FromSeconds(7),
        ["feature-gates=InitialCorruptCheck=true"] = static o => o.InitialCorruptCheck = true,
        ["feature-gates=CompactHashCheck=true compact-hash-check-time=7s"] = static o => o.CompactHashCheckTime = TimeSpan.FromSeconds(7),
        ["corrupt-check-time=7s"] = static o => o.CorruptCheckTime = TimeSpan.FromSeconds(7),
        ["watch-progress-notify-interval=7s"] = static o => o.WatchProgressNotifyInterval = TimeSpan.FromSeconds(7),
        [$"backup-url={Backup}"] = static o => o.BackupUrl = Backup,
        [$"backup-url={Backup} backup-key-file=/key"] = static o => (o.BackupUrl, o.BackupKeyFile) = (Backup, "/key"),
        [$"backup-url={Backup} backup-retention=30d"] =
            static o => (o.BackupUrl, o.BackupRetention) = (Backup, TimeSpan.FromDays(30)),
        ["arbiter=s3://bucket/pairs"] = static o => o.Arbiter = "s3://bucket/pairs",
        ["force-new-cluster=true"] = static o => o.ForceNewCluster = true,
        ["bump-revision=0"] = static o => o.BumpRevision = 0,
        ["compat-version=3.5.13"] = static o => o.CompatVersion = "3.5.13",
    };

    private readonly TempDir _data = new();

    [Fact]
    public void Every_flag_has_an_embedded_form_or_a_reason()
    {
        var mapped = Equivalents.Keys.SelectMany(static flags => flags.Split(' ')).Select(static flag => flag.Split('=')[0]).ToHashSet();

        // These need real files, with which EtcdRecordsSpec uses their options.
        mapped.UnionWith(ArbiterSettings.CredentialNames);
        Assert.All(ServerFlags.All, flag => Assert.True(
            mapped.Contains(flag.Name) || ServerPlugin.SectionOf(flag) is not null || WhyNotEmbedded(flag) is not null,
            $"--{flag.Name} needs a key in akka.etcd and a property in EtcdOptions, or a reason in {nameof(WhyNotEmbedded)}"));
    }

    [Fact]
    public void Flags_and_options_fill_the_same_settings()
    {
        Assert.Equal(OfFlags("name=default"), OfOptions(static _ => { }));
        Assert.All(Equivalents, static pair =>
        {
            Assert.NotEqual(OfFlags("name=default"), OfFlags(pair.Key));
            Assert.Equal(OfFlags(pair.Key), OfOptions(pair.Value));
        });
    }

    [Fact]
    public void Snapshot_count_of_zero_is_the_default_as_a_flag_and_as_an_option()
    {
        Assert.Equal(OfFlags("name=default"), OfFlags("snapshot-count=0"));
        Assert.Equal(OfFlags("name=default"), OfOptions(static options => options.SnapshotCount = 0));
    }

    [Theory]
    [InlineData("name=default", true)]
    [InlineData("auto-compaction-mode=revision", true)]
    [InlineData("auto-compaction-retention=0", false)]
    [InlineData("auto-compaction-retention=1h", true)]
    [InlineData("auto-compaction-mode=revision auto-compaction-retention=7", true)]
    public void Server_compacts_near_its_quota_unless_the_retention_is_zero(string flags, bool compacts)
        => Assert.Equal(compacts, SettingsOf(flags).AutoCompaction.CompactsNearQuota);

    [Theory]
    [InlineData("pre-vote = maybe")]
    [InlineData("leader-priority = -1")]
    [InlineData("max-txn-ops = -1")]
    [InlineData("max-request-bytes = 4GiB")]
    [InlineData("corrupt-check-time = soon")]
    [InlineData("compat-version = 3")]
    [InlineData("auto-compaction { retention-period = 1h, retention-revisions = 5 }")]
    public void Invalid_value_is_refused_by_its_key(string setting)
    {
        var section = EmbeddedSettings.SectionOf($"akka.etcd {{ data-directory = data, {setting} }}");
        var refusal = Assert.Throws<ConfigurationException>(() => EmbeddedSettings.Read(section));
        Assert.Contains($"akka.etcd.{setting.Split(' ')[0]}", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Node_with_client_urls_serves_the_dashboard_and_metrics_also_after_a_restart()
    {
        using var clients = new Node();
        using var metrics = new Node();
        var options = new EtcdOptions
        {
            ClientUrls = clients.ClientUrl,
            WalDirectory = Path.Combine(_data.Path, "wal"),
            Server = { ["listen-metrics-urls"] = metrics.ClientUrl, ["enable-v2"] = "off" },
        };
        await using var application = Application.Start(_data, options.ToHocon());
        await application.Etcd.PutAsync("a", "1");
        await application.Etcd.RestartAsync().WaitAsync(Application.WaitTimeout);

        Assert.Equal("1", await application.Etcd.GetAsync("a"));
        Assert.NotEmpty(Directory.GetFiles(options.WalDirectory, "*.wal"));
        Assert.Equal(200, (await clients.GetAsync("/dashboard/")).Status);
        Assert.Equal(404, (await clients.GetAsync("/v2/keys")).Status);
        Assert.Matches("etcd_disk_wal_fsync_duration_seconds_count [1-9]", (await metrics.GetAsync("/metrics")).Body);
    }

    [Theory]
    [InlineData("akka.etcd.embedded-class = x", "akka.etcd.embedded-class is not a setting; remove it")]
    [InlineData("akka.etcd.gateway.pending-max = 77", "request-batcher")]
    [InlineData("akka.remote.etcd.greet-within = 1s", "handshake-timeout")]
    public async Task Removed_key_is_refused_with_its_replacement(string hocon, string advice)
    {
        await using var application = Application.Start(_data, hocon);

        var refusal = Assert.Throws<ConfigurationException>(() => application.Etcd);

        Assert.Contains(advice, refusal.Message, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(_data.Path));
    }

    [Fact]
    public async Task Client_budgets_of_the_server_section_take_effect()
    {
        using var clients = new Node();
        await using var application = Application.Start(_data, $$"""
            akka.etcd.client-urls = "{{clients.ClientUrl}}"
            akka.etcd.server { max-client-connections = 11, max-client-streams = 12, max-client-watchers = 13, max-client-buffer-bytes = 60000000 }
            """);
        await application.Etcd.Node.WaitAsync(Application.WaitTimeout);

        var (_, metrics) = await clients.GetAsync("/metrics");

        Assert.All(
            ["connections_limit 11", "streams_limit 12", "watchers_limit 13", "buffered_bytes_limit 60000000"],
            line => Assert.Contains($"actor_etcd_client_{line}\n", metrics, StringComparison.Ordinal));
    }

    public void Dispose() => _data.Dispose();

    private static string? WhyNotEmbedded(FlagDefinition flag) => flag switch
    {
        { IsHonoured: false } => "it has no effect in a server either",
        { SpellingOf: not null } or { Section: "Of etcd 0.4 and 2.x" or "Experimental, old spellings" } => "it is an old spelling of another flag",
        { Name: "unsafe-no-fsync" } => "an application's configuration is merged from many sources, none of which may turn durability off",
        { Section: "Standby" } => "an application expects its node to accept writes",
        { Section: "Proxy" } => "a proxy is not a member",
        { Name: "config-file" or "hocon-file" or "version" or "help" or "h" } => "it concerns the command line",
        { Name: "logger" or "log-outputs" or "log-level" or "log-format" or "enable-log-rotation" or "log-rotation-config-json" or "debug" }
            => "the node logs through the application's loggers",
        _ when flag.Name.StartsWith("discovery", StringComparison.Ordinal)
            => "the actor system cannot start before the member id is known; the application discovers its peers and sets initial-cluster",
        _ => null,
    };

    private static string OfFlags(string flags) => Describe(SettingsOf(flags));

    private static MemberSettings SettingsOf(string flags)
    {
        string[] arguments = ["--data-dir=/data", .. flags.Split(' ').Select(static flag => $"--{flag}")];
        var parsed = FlagParser.Parse(ServerFlags.All, arguments, new Dictionary<string, string>(), static _ => { });
        return ServerMemberSettings.Of(ServerOptionsReader.Read(parsed));
    }

    private static string OfOptions(Action<EtcdOptions> configure)
    {
        var options = new EtcdOptions { DataDirectory = "/data", ClientUrls = "http://localhost:2379", ListenPeerUrls = "http://127.0.0.1:2380" };
        configure(options);
        return Describe(EmbeddedSettings.Read(EmbeddedSettings.SectionOf(options.ToHocon())));
    }

    // Leaves out what differs by design.
    private static string Describe(MemberSettings settings) => string.Join(',', settings.PeerListeners) + JsonSerializer.Serialize(new
    {
        Startup = $"{settings.Startup with { ExitIfBootstrapped = false, MatchAllMembers = false, CheckInitialCluster = null, InitialCluster = null! }}",
        Member = $"{settings with { IsEmbedded = false, Startup = null!, AuthTokens = null! }}",
        settings.Startup.InitialCluster,
        settings.Startup.PeerUrls,
        settings.AdvertiseClientUrls,
    });
}
