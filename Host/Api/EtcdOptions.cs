#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>
/// The options of an embedded node or a client for <c>WithEtcd</c>. Each property sets a key under <c>akka.etcd</c>; unset ones keep the
/// default from <c>hocon/reference.conf</c>.
/// </summary>
public sealed class EtcdOptions
{
    /// <summary>The data directory, used by this node only. Set either this or <see cref="Endpoints"/>.</summary>
    public string? DataDirectory { get; set; }

    /// <summary>
    /// The client URLs of a remote cluster, ActorEtcd or etcd, comma-separated. The actor system then runs no node, and of the other
    /// options only <see cref="Remote"/> and <see cref="HealthCheck"/> apply.
    /// </summary>
    public string? Endpoints { get; set; }

    /// <summary>TLS, credentials and timeouts for <see cref="Endpoints"/>.</summary>
    public EtcdRemoteOptions Remote { get; } = new();

    /// <summary>The store's health check. Of several calls of <c>WithEtcd</c>, the first decides.</summary>
    public EtcdHealthCheckOptions HealthCheck { get; } = new();

    /// <summary>The member name, unique in the cluster.</summary>
    public string? Name { get; set; }

    /// <summary>All members of a new cluster, as <c>name=peer-url,name=peer-url</c>; empty for a node alone.</summary>
    public string? InitialCluster { get; set; }

    /// <summary>Join a running cluster to which this member has been added.</summary>
    public bool JoinsExistingCluster { get; set; }

    /// <summary>Distinguishes clusters whose members have the same URLs.</summary>
    public string? InitialClusterToken { get; set; }

    /// <summary>The peer listener URLs, if they differ from this member's URLs in <see cref="InitialCluster"/>.</summary>
    public string? ListenPeerUrls { get; set; }

    /// <summary>The listener URLs for etcd clients such as etcdctl. Needs the package ActorEtcd.Server.</summary>
    public string? ClientUrls { get; set; }

    /// <summary>
    /// The server's TLS and auth flags, without dashes: <c>Security["peer-cert-file"] = path</c>. Needs the package ActorEtcd.Server.
    /// </summary>
    public IDictionary<string, string> Security { get; } = new Dictionary<string, string>();

    /// <summary>TLS between the members, for <c>https</c> peer URLs.</summary>
    public EtcdListenerTlsOptions? PeerTls { get; set; }

    /// <summary>TLS for the <c>https</c> URLs in <see cref="ClientUrls"/>.</summary>
    public EtcdListenerTlsOptions? ClientListenerTls { get; set; }

    /// <summary>The interval between the leader's heartbeats.</summary>
    public TimeSpan? HeartbeatInterval { get; set; }

    /// <summary>How long a follower waits for the leader before it starts an election.</summary>
    public TimeSpan? ElectionTimeout { get; set; }

    /// <summary>The storage quota, in bytes of keys and history.</summary>
    public long? QuotaBytes { get; set; }

    /// <summary>The part of the heap limit for the key index, leases and users, from 1 to 100; 40 by default.</summary>
    public int? MemoryQuotaPercent { get; set; }

    /// <summary>Directory of the write-ahead log, for example on its own disk. By default it is in the data directory.</summary>
    public string? WalDirectory { get; set; }

    /// <summary>Client URLs to publish in the member list, comma-separated. By default those that the node listens on.</summary>
    public string? AdvertiseClientUrls { get; set; }

    /// <summary>Removes all other members at start-up, after the quorum was lost permanently. Set it for one start only.</summary>
    public bool? ForceNewCluster { get; set; }

    /// <summary>How far a forced start, or the first start on a snapshot, raises the revision. 0 keeps it.</summary>
    public long? BumpRevision { get; set; }

    /// <summary>Shortens the first election timeout after a start.</summary>
    public bool? InitialElectionTickAdvance { get; set; }

    /// <summary>Runs a pre-vote before each election, so that a returning member does not disrupt the leader.</summary>
    public bool? PreVote { get; set; }

    /// <summary>Of equally healthy voters, the one with the highest priority leads. The default is 0, the lowest.</summary>
    public int? LeaderPriority { get; set; }

    /// <summary>Refuses membership changes that would lose the quorum.</summary>
    public bool? StrictReconfigCheck { get; set; }

    /// <summary>Maximum number of learners in the cluster.</summary>
    public int? MaxLearners { get; set; }

    /// <summary>While this member is the leader, promotes learners that have stayed caught up. Set it on every member.</summary>
    public bool? AutoPromoteLearners { get; set; }

    /// <summary>Number of applied entries between two checkpoints.</summary>
    public long? SnapshotCount { get; set; }

    /// <summary>Number of log entries before a checkpoint that are kept for slow followers.</summary>
    public int? SnapshotCatchUpEntries { get; set; }

    /// <summary>Maximum number of checkpoint manifests to keep; 0 is unlimited.</summary>
    public int? MaxSnapshots { get; set; }

    /// <summary>Maximum number of operations in a transaction.</summary>
    public int? MaxTxnOps { get; set; }

    /// <summary>Maximum size of a request.</summary>
    public int? MaxRequestBytes { get; set; }

    /// <summary>Compacts history older than this; 0 for no retention by time.</summary>
    public TimeSpan? RetentionPeriod { get; set; }

    /// <summary>Compacts all but this many revisions, every five minutes; 0 for no retention by count.</summary>
    public long? RetentionRevisions { get; set; }

    /// <summary>Compacts the cluster's history near this node's quota, despite any retention. On by default.</summary>
    public bool? CompactNearQuota { get; set; }

    /// <summary>Compares this member's data with its peers' before serving.</summary>
    public bool? InitialCorruptCheck { get; set; }

    /// <summary>Interval between comparisons of all keys among the members; 0 disables them.</summary>
    public TimeSpan? CorruptCheckTime { get; set; }

    /// <summary>Interval between comparisons of compaction hashes among the members; 0 disables them.</summary>
    public TimeSpan? CompactHashCheckTime { get; set; }

    /// <summary>Interval between progress notifications on idle watches.</summary>
    public TimeSpan? WatchProgressNotifyInterval { get; set; }

    /// <summary>Logs a warning when applying a batch of entries takes longer.</summary>
    public TimeSpan? WarningApplyDuration { get; set; }

    /// <summary>
    /// Backs up continuously to <c>file:///directory</c> or <c>s3://bucket/prefix</c>. Set it on every member. Needs the package
    /// ActorEtcd.Backup.
    /// </summary>
    public string? BackupUrl { get; set; }

    /// <summary>A file of at least 32 random bytes with which the backup is encrypted.</summary>
    public string? BackupKeyFile { get; set; }

    /// <summary>How far back the backup can restore; 0 keeps everything. Seven days by default.</summary>
    public TimeSpan? BackupRetention { get; set; }

    /// <summary>
    /// Lets either of two members continue alone: <c>https://host:port/prefix</c> of another etcd, comma-separated for
    /// several endpoints, or <c>s3://bucket/prefix</c>, which needs the package ActorEtcd.Backup. Set it on both.
    /// </summary>
    public string? Arbiter { get; set; }

    /// <summary>PEM file with the CAs that sign the arbiter's certificates. By default the machine's.</summary>
    public string? ArbiterCaFile { get; set; }

    /// <summary>PEM file with the client certificate for the arbiter.</summary>
    public string? ArbiterCertFile { get; set; }

    /// <summary>PEM file with the key of <see cref="ArbiterCertFile"/>.</summary>
    public string? ArbiterKeyFile { get; set; }

    /// <summary>A user of the arbiter who may read and write the prefix.</summary>
    public string? ArbiterUser { get; set; }

    /// <summary>A file with the password of <see cref="ArbiterUser"/>. It is read at each login.</summary>
    public string? ArbiterPasswordFile { get; set; }

    /// <summary>The etcd version that this member reports.</summary>
    public string? CompatVersion { get; set; }

    /// <summary>
    /// The server's flags for client listeners, metrics and tracing, without dashes: <c>Server["listen-metrics-urls"] = url</c>. Needs
    /// the package ActorEtcd.Server.
    /// </summary>
    public IDictionary<string, string> Server { get; } = new Dictionary<string, string>();

    /// <summary>
    /// The settings that have no property: <c>Settings["store.segment-bytes"] = "8MiB"</c>. A name is a key below
    /// <c>akka.etcd</c> in <c>reference.conf</c>, or a full path in that file or in <c>persistence.conf</c>.
    /// </summary>
    public IDictionary<string, string> Settings { get; } = new Dictionary<string, string>();

    /// <summary>The connection string that should supply the endpoints, for error messages.</summary>
    internal string? ConnectionName { get; set; }

    internal bool HasLocation => !string.IsNullOrEmpty(Endpoints) || !string.IsNullOrEmpty(DataDirectory);
}
