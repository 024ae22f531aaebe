using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using ActorEtcd.Client;
using ActorEtcd.Host.Member.Runtime;
using ActorEtcd.Nodes;
using ActorEtcd.Persistence;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace ActorEtcd.Host.Member.Api;

/// <summary>Writes <see cref="EtcdOptions"/> as the keys below <c>akka.etcd</c>.</summary>
internal static class OptionsHocon
{
    /// <summary>The property that sets each key.</summary>
    public static Dictionary<string, string> PropertiesByKey()
    {
        var properties = new Dictionary<string, string>();
        Write(new EtcdOptions(), properties);
        return properties;
    }

    public static string ToHocon(this EtcdOptions options) => Write(options, properties: null);

    private static string Write(EtcdOptions options, Dictionary<string, string>? properties)
    {
        var hocon = new StringBuilder("akka.etcd {\n");
        var paths = new HashSet<string>();
        Add("data-directory", options.DataDirectory);
        Add("endpoints", options.Endpoints);
        Add("remote.ca-file", options.Remote.CaFile);
        Add("remote.cert-file", options.Remote.CertFile);
        Add("remote.key-file", options.Remote.KeyFile);
        Add("remote.user", options.Remote.User);
        Add("remote.password", options.Remote.Password);
        Add("remote.connect-timeout", options.Remote.ConnectTimeout);
        Add("remote.request-timeout", options.Remote.RequestTimeout);
        Add("remote.sync-endpoints", options.Remote.SyncEndpoints);
        Add("name", options.Name);
        Add("initial-cluster", options.InitialCluster);
        Add("initial-cluster-state", options.JoinsExistingCluster ? "existing" : null, nameof(options.JoinsExistingCluster));
        Add("initial-cluster-token", options.InitialClusterToken);
        Add("listen-peer-urls", options.ListenPeerUrls);
        Add("listen-for-peers", string.IsNullOrEmpty(options.InitialCluster) ? null : "on", nameof(options.InitialCluster));
        Add("client-urls", options.ClientUrls);
        Add(SettingTable.HeartbeatInterval.Key, options.HeartbeatInterval);
        Add(SettingTable.ElectionTimeout.Key, options.ElectionTimeout);
        Add(SettingTable.QuotaBytes.Key, options.QuotaBytes);
        Add("store.memory-quota-percent", options.MemoryQuotaPercent);
        Add("wal-directory", options.WalDirectory);
        Add("advertise-client-urls", options.AdvertiseClientUrls);
        Add("force-new-cluster", options.ForceNewCluster);
        Add(SettingTable.RevisionBump.Key, options.BumpRevision);
        Add(SettingTable.ShortFirstElection.Key, options.InitialElectionTickAdvance);
        Add(SettingTable.PreVote.Key, options.PreVote);
        Add(SettingTable.LeaderPriority.Key, options.LeaderPriority);
        Add(SettingTable.StrictReconfigurationCheck.Key, options.StrictReconfigCheck);
        Add(SettingTable.LearnersMax.Key, options.MaxLearners);
        Add(SettingTable.AutoPromoteLearners.Key, options.AutoPromoteLearners);
        Add(SettingTable.SnapshotCount.Key, options.SnapshotCount);
        Add(SettingTable.CatchUpEntries.Key, options.SnapshotCatchUpEntries);
        Add(SettingTable.SnapshotsMax.Key, options.MaxSnapshots);
        Add(SettingTable.TxnOpsMax.Key, options.MaxTxnOps);
        Add(SettingTable.RequestBytesMax.Key, options.MaxRequestBytes);
        Add("auto-compaction.retention-period", options.RetentionPeriod);
        Add("auto-compaction.retention-revisions", options.RetentionRevisions);
        Add("auto-compaction.near-quota", options.CompactNearQuota);
        Add("initial-corrupt-check", options.InitialCorruptCheck);
        Add(SettingTable.CorruptCheckTime.Key, options.CorruptCheckTime);
        Add("compact-hash-check-time", options.CompactHashCheckTime);
        Add(SettingTable.WatchProgressInterval.Key, options.WatchProgressNotifyInterval);
        Add(SettingTable.WarningApplyDuration.Key, options.WarningApplyDuration);
        Add("backup.url", options.BackupUrl);
        Add("backup.key-file", options.BackupKeyFile);
        Add("backup.retention", options.BackupRetention);
        Add("arbiter", options.Arbiter);
        Add("arbiter-cacert", options.ArbiterCaFile);
        Add("arbiter-cert", options.ArbiterCertFile);
        Add("arbiter-key", options.ArbiterKeyFile);
        Add("arbiter-user", options.ArbiterUser);
        Add("arbiter-password-file", options.ArbiterPasswordFile);
        Add("compat-version", options.CompatVersion);
        foreach (var (flag, value) in options.Security)
        {
            Add($"security.{flag}", value);
        }

        foreach (var (flag, value) in ListenerTlsFlags.Of(options))
        {
            Add($"security.{flag}", value);
        }

        foreach (var (flag, value) in options.Server)
        {
            Add($"server.{flag}", value);
        }

        hocon.Append('}');
        foreach (var (name, value) in options.Settings.Where(static setting => setting.Value is not null))
        {
            var path = PathOf(name);
            hocon.Append(paths.Add(path)
                ? $"\n{path} = {Quote(path, value)}"
                : throw new ConfigurationException($"EtcdOptions.Settings: another option sets \"{name}\"; keep one"));
        }

        return hocon.ToString();

        void Add(string key, object? value, [CallerArgumentExpression(nameof(value))] string property = "")
        {
            properties?.Add(key, property.Replace("options.", string.Empty, StringComparison.Ordinal));
            var text = value switch
            {
                null => null,
                string plain => Quote($"akka.etcd.{key}", plain),
                bool isOn => isOn ? "on" : "off",
                TimeSpan time => string.Create(CultureInfo.InvariantCulture, $"{(long)time.TotalMilliseconds}ms"),
                _ => Convert.ToString(value, CultureInfo.InvariantCulture),
            };
            if (text is not null)
            {
                hocon.Append(CultureInfo.InvariantCulture, $"  {key} = {text}\n");
                paths.Add($"akka.etcd.{key}");
            }
        }
    }

    private static string Quote(string path, string text)
        => MemberHocon.Quote(path == "akka.etcd.remote.password" ? HiddenPasswords.Hide(text) : text);

    private static string PathOf(string name)
    {
        var isFullPath = name.StartsWith("akka.", StringComparison.OrdinalIgnoreCase);
        var path = (isFullPath ? name : $"akka.etcd.{name}").ToLowerInvariant();
        return IsIn(EtcdConfig.Default()) || IsIn(PersistenceConfig.Default())
            ? path
            : throw new ConfigurationException($"EtcdOptions.Settings: \"{name}\" is unknown; see reference.conf");

        bool IsIn(Akka.Configuration.Config defaults) => path.Split('.')
            .Aggregate((HoconValue?)defaults.Root, static (section, key) => section?.GetObject()?.GetKey(key))
            ?.IsString() == true;
    }
}
