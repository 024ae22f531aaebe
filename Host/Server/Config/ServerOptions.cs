using System.Collections.Immutable;
using System.Net;
using ActorEtcd.Auth;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Logging;
using ActorEtcd.Host.Member.Arbiter;
using ActorEtcd.Host.Member.Backup;
using ActorEtcd.Host.Member.Runtime;
using ActorEtcd.Host.Member.Standby;
using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Host.Server.Config;
using ActorEtcd.Host.Server.Observability.Audit;
using ActorEtcd.Host.Server.Observability.Telemetry;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Host.Config;

/// <summary>The server's configuration, checked.</summary>
internal sealed record ServerOptions
{
    public required string Name { get; init; }

    public required string DataDirectory { get; init; }

    /// <summary>Whether the last process that used the data directory ended without an orderly stop.</summary>
    internal bool FollowsCrash { get; init; }

    /// <summary>Whether its last processes were stopped in order, but in quick succession.</summary>
    internal bool IsInRestartLoop { get; init; }

    /// <summary>Where the write-ahead log is when not in the data directory.</summary>
    public string? WalDirectory { get; init; }

    public required IReadOnlyList<EtcdUrl> ListenPeerUrls { get; init; }

    public required IReadOnlyList<EtcdUrl> ListenClientUrls { get; init; }

    /// <summary>URLs for HTTP alone; empty when HTTP is served where gRPC is.</summary>
    public IReadOnlyList<EtcdUrl> ListenHttpUrls { get; init; } = [];

    /// <summary>URLs for metrics and health alone.</summary>
    public IReadOnlyList<EtcdUrl> ListenMetricsUrls { get; init; } = [];

    /// <summary>Whether client listeners use SO_REUSEPORT.</summary>
    public bool ReusePort { get; init; }

    public required IReadOnlyList<EtcdUrl> AdvertisePeerUrls { get; init; }

    public required IReadOnlyList<EtcdUrl> AdvertiseClientUrls { get; init; }

    public required ImmutableArray<InitialMember> InitialCluster { get; init; }

    public required string InitialClusterToken { get; init; }

    /// <summary>Whether this member joins a cluster that runs already.</summary>
    public bool IsJoining { get; init; }

    /// <summary>Whether the peer URLs to advertise were given and not assumed.</summary>
    public bool AdvertisesPeerUrls { get; init; }

    public bool ForceNewCluster { get; init; }

    /// <summary>Whether the running member skips every fsync.</summary>
    internal bool UnsafeNoFsync { get; init; }

    /// <summary>The source address of outgoing peer connections; null to let the operating system choose.</summary>
    internal IPAddress? PeerSourceAddress { get; init; }

    /// <summary>What these options were read from; null if they were built in code.</summary>
    internal FlagValues? Flags { get; init; }

    /// <summary>Settings that have no effect in a member with these options.</summary>
    internal IReadOnlyList<string> Warnings => IneffectiveFlags.WarningsFor(this);

    /// <summary>The settings that an embedded node has too. Only the released ones need a property here.</summary>
    internal SettingValues Values { get; init; } = SettingValues.Default;

    public bool StrictReconfigurationCheck
    {
        get => Values.Get(SettingTable.StrictReconfigurationCheck);
        init => Values = Values.With(SettingTable.StrictReconfigurationCheck, value);
    }

    public int LearnersMax
    {
        get => Values.Get(SettingTable.LearnersMax);
        init => Values = Values.With(SettingTable.LearnersMax, value);
    }

    /// <summary>Whether the leader promotes learners that have stayed caught up.</summary>
    public bool AutoPromoteLearners
    {
        get => Values.Get(SettingTable.AutoPromoteLearners);
        init => Values = Values.With(SettingTable.AutoPromoteLearners, value);
    }

    public TimeSpan HeartbeatInterval
    {
        get => Values.Get(SettingTable.HeartbeatInterval);
        init => Values = Values.With(SettingTable.HeartbeatInterval, value);
    }

    public TimeSpan ElectionTimeout
    {
        get => Values.Get(SettingTable.ElectionTimeout);
        init => Values = Values.With(SettingTable.ElectionTimeout, value);
    }

    public bool ShortFirstElection
    {
        get => Values.Get(SettingTable.ShortFirstElection);
        init => Values = Values.With(SettingTable.ShortFirstElection, value);
    }

    public bool PreVote
    {
        get => Values.Get(SettingTable.PreVote);
        init => Values = Values.With(SettingTable.PreVote, value);
    }

    /// <summary>Of equally healthy voters, the one with the highest priority leads.</summary>
    public int LeaderPriority
    {
        get => Values.Get(SettingTable.LeaderPriority);
        init => Values = Values.With(SettingTable.LeaderPriority, value);
    }

    /// <summary>Checkpoint manifests that are kept.</summary>
    public int SnapshotsMax
    {
        get => Values.Get(SettingTable.SnapshotsMax);
        init => Values = Values.With(SettingTable.SnapshotsMax, value);
    }

    public long SnapshotCount
    {
        get => Values.Get(SettingTable.SnapshotCount);
        init => Values = Values.With(SettingTable.SnapshotCount, value);
    }

    public int CatchUpEntries
    {
        get => Values.Get(SettingTable.CatchUpEntries);
        init => Values = Values.With(SettingTable.CatchUpEntries, value);
    }

    public long QuotaBytes
    {
        get => Values.Get(SettingTable.QuotaBytes);
        init => Values = Values.With(SettingTable.QuotaBytes, value);
    }

    public int TxnOpsMax
    {
        get => Values.Get(SettingTable.TxnOpsMax);
        init => Values = Values.With(SettingTable.TxnOpsMax, value);
    }

    public int RequestBytesMax
    {
        get => Values.Get(SettingTable.RequestBytesMax);
        init => Values = Values.With(SettingTable.RequestBytesMax, value);
    }

    public uint ConcurrentStreamsMax { get; init; } = uint.MaxValue;

    /// <summary>The limits that flags set; zero where the default applies.</summary>
    internal ActorEtcd.Host.Server.Net.Budgets.ClientLimits ClientLimits { get; init; } = new(0, 0, 0, 0);

    public TimeSpan KeepAliveMinTime { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The idle time before the server pings a client; infinite if it never does.</summary>
    public TimeSpan KeepAliveInterval { get; init; } = TimeSpan.FromHours(2);

    public TimeSpan KeepAliveTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>Whether the JSON gateway is served.</summary>
    public bool EnableGateway { get; init; } = true;

    /// <summary>Whether the dashboard is served.</summary>
    public bool EnableDashboard { get; init; } = true;

    /// <summary>The CORS and host restrictions.</summary>
    internal HttpAccess HttpAccess { get; init; } = HttpAccess.Default;

    /// <summary>Whether the v2 API is served.</summary>
    public bool EnableV2 { get; init; } = true;

    /// <summary>Whether v2 keys stay open while only v3 auth is enabled, as in etcd with an explicit <c>--enable-v2</c>.</summary>
    internal bool LeavesV2KeysOpen { get; init; }

    /// <summary>Where writes and refusals are recorded; null for nowhere.</summary>
    internal AuditSettings? Audit { get; init; }

    /// <summary>Whether the runtime's profile is served.</summary>
    public bool EnablePprof { get; init; }

    /// <summary>Whether metrics include request latencies by method.</summary>
    public bool ExtensiveMetrics { get; init; }

    /// <summary>Unary requests that take longer than this are logged as slow.</summary>
    public TimeSpan WarningRequestDuration { get; init; } = TimeSpan.FromMilliseconds(300);

    /// <summary>Batches that take longer to apply are logged.</summary>
    public TimeSpan WarningApplyDuration
    {
        get => Values.Get(SettingTable.WarningApplyDuration);
        init => Values = Values.With(SettingTable.WarningApplyDuration, value);
    }

    /// <summary>The settings of --feature-gates.</summary>
    internal FeatureGates Features { get; init; } = FeatureGates.Default;

    internal CorruptionOptions Corruption { get; init; } = CorruptionOptions.Default;

    /// <summary>The discovery method; null if flags list the initial members.</summary>
    internal DiscoveryOptions? Discovery { get; init; }

    /// <summary>The settings for running as a v2 proxy.</summary>
    public required ProxyOptions Proxy { get; init; }

    /// <summary>Null when no traces are sent.</summary>
    internal TracingOptions? Tracing { get; init; }

    /// <summary>The content of the operator's HOCON file, which overrides all other settings.</summary>
    public string? Hocon { get; init; }

    internal AutoCompaction AutoCompaction { get; init; } = AutoCompaction.Default;

    public TimeSpan WatchProgressInterval
    {
        get => Values.Get(SettingTable.WatchProgressInterval);
        init => Values = Values.With(SettingTable.WatchProgressInterval, value);
    }

    /// <summary>How https client URLs are served; null without a certificate.</summary>
    internal TlsFiles? ClientTls { get; init; }

    /// <summary>Set if the server generates its client-facing certificate.</summary>
    public bool ClientAutoTls { get; init; }

    /// <summary>How https peer URLs are served and called; null without a certificate.</summary>
    internal TlsFiles? PeerTls { get; init; }

    /// <summary>Set if the server generates its peer certificate.</summary>
    public bool PeerAutoTls { get; init; }

    /// <summary>Skip checking a peer certificate's SANs against its source address.</summary>
    public bool PeerSkipsAddresses { get; init; }

    internal TlsProtocol TlsProtocol { get; init; } = TlsProtocol.Default;

    public int SelfSignedYears { get; init; } = 1;

    /// <summary>The provider of auth tokens.</summary>
    internal IAuthTokens AuthTokens { get; init; } = new SimpleTokens(TimeSpan.FromMinutes(5), TimeProvider.System);

    /// <summary>Null unless the member declares users.</summary>
    internal AuthFile? AuthFile { get; init; }

    public int BcryptCost { get; init; } = Bcrypt.CostDefault;

    /// <summary>Null without continuous backup.</summary>
    internal BackupSettings? Backup { get; init; }

    /// <summary>Null unless a source cluster is configured.</summary>
    internal StandbySettings? Standby { get; init; }

    internal ArbiterSettings? Arbiter { get; init; }

    /// <summary>The log level, format and outputs.</summary>
    public required LogSettings Log { get; init; }

    /// <summary>The etcd version reported to clients.</summary>
    public required string CompatVersion { get; init; }
}
