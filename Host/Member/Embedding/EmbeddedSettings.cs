using System.Collections.Immutable;
using System.Diagnostics;
using ActorEtcd.Alarms;
using ActorEtcd.Compaction;
using ActorEtcd.Host.Client.Dialing;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Member.Arbiter;
using ActorEtcd.Host.Member.Backup;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Host.Member.Runtime;
using ActorEtcd.Host.Member.Standby;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Nodes;
using ActorEtcd.Persistence.Files;
using Akka.Configuration;

namespace ActorEtcd.Host.Member.Embedding;

/// <summary>Fills <see cref="MemberSettings"/> from <c>akka.etcd</c>; <c>hocon/reference.conf</c> explains each key.</summary>
internal static class EmbeddedSettings
{
    /// <summary>The section with its defaults, also before the extension has added them to the system.</summary>
    public static Akka.Configuration.Config SectionOf(Akka.Configuration.Config config) => config.GetConfig("akka.etcd").SafeWithFallback(EtcdConfig.Default().GetConfig("akka.etcd"));

    /// <exception cref="ConfigurationException">A value is invalid; the message names the key.</exception>
    public static MemberSettings Read(Akka.Configuration.Config etcd)
    {
        var values = ValuesOf(etcd);
        if (values.Get(SettingTable.ElectionTimeout).Ticks / 5 < values.Get(SettingTable.HeartbeatInterval).Ticks)
        {
            throw new ConfigurationException("akka.etcd: election-timeout must be at least five times heartbeat-interval");
        }

        return new MemberSettings
        {
            Startup = StartupOf(etcd),
            IsEmbedded = true,
            PeerListeners = [.. Parts(Text(etcd, "listen-peer-urls")).Select(MemberTransport.ListenerAt)],
            AdvertiseClientUrls = [.. ClientUrlsOf(etcd)],
            Values = values,
            AutoCompaction = AutoCompactionOf(etcd) with
            {
                CompactsNearQuota = Switch(etcd, "auto-compaction.near-quota"),
            },
            HashCheck = new HashCheckSettings
            {
                CheckAtStart = Switch(etcd, "initial-corrupt-check"),
                CheckTime = values.Get(SettingTable.CorruptCheckTime),
                CompactionCheckTime = Duration(etcd, "compact-hash-check-time"),
            },
            Backup = BackupSettings.Read(etcd),
            Standby = StandbySettings.Read(etcd),
            Arbiter = ArbiterOf(etcd),
        };
    }

    /// <summary>The class of the <see cref="IServerPlugin"/>; null if no setting needs it.</summary>
    public static string? PluginClassOf(Akka.Configuration.Config etcd)
        => TextOrNull(etcd, "client-urls") is null && etcd.GetConfig("security").IsNullOrEmpty() && etcd.GetConfig("server").IsNullOrEmpty()
            ? null
            : etcd.GetString("server-plugin-class");

    /// <summary>Whether the node listens for peers.</summary>
    public static bool HasTransport(Akka.Configuration.Config config)
    {
        var etcd = SectionOf(config);
        return Parts(Text(etcd, "initial-cluster")).DistinctBy(static member => member.Split('=')[0]).Count() > 1
            || TextOrNull(etcd, "listen-peer-urls") is not null
            || IsJoining(etcd)
            || Switch(etcd, "listen-for-peers");
    }

    public static TimeSpan Interval(Akka.Configuration.Config etcd, string key)
        => Value(key, key => Duration(etcd, key), static time => time > TimeSpan.Zero, "a duration above zero");

    private static SettingValues ValuesOf(Akka.Configuration.Config etcd)
    {
        return SettingTable.All.Aggregate(SettingValues.Default, (values, row) => row switch
        {
            Setting<bool> isOn => values.With(isOn, Switch(etcd, row.Key)),
            Setting<int> number => values.With(number, (int)NumberOf(row)),
            Setting<long> number => values.With(number, NumberOf(row)),
            Setting<TimeSpan> time when row.IsInterval => values.With(time, Interval(etcd, row.Key)),
            Setting<TimeSpan> time => values.With(time, Duration(etcd, row.Key)),
            _ => throw new UnreachableException($"akka.etcd.{row.Key} has a type without a reader"),
        });

        long NumberOf(Setting row) => row.IsSize
            ? Size(etcd, row.Key, Math.Max(row.Min, 1), row.Max)
            : Number(etcd, row.Key, row.Min, row.Max);
    }

    private static StartupSettings StartupOf(Akka.Configuration.Config etcd)
    {
        var name = Text(etcd, "name");
        var cluster = ClusterOf(Text(etcd, "initial-cluster"), name);
        return new StartupSettings
        {
            DataDirectory = DurableFiles.FullPath(Value("data-directory", key => Text(etcd, key), static path => path.Length > 0, "a path")),
            WalDirectory = TextOrNull(etcd, "wal-directory") is { } wal ? DurableFiles.FullPath(wal) : null,
            Name = name,
            PeerUrls = cluster[name],
            HasDefaultPeerUrls = TextOrNull(etcd, "initial-cluster") is null,
            InitialCluster = cluster,
            InitialClusterToken = etcd.GetString("initial-cluster-token"),
            IsJoining = IsJoining(etcd),
            ExitIfBootstrapped = false,
            ForceNewCluster = Switch(etcd, "force-new-cluster"),
            Version = Value("compat-version", key => Version.Parse(etcd.GetString(key)).ToString(3), static _ => true, "a version such as 3.5.13"),
        };
    }

    private static bool IsJoining(Akka.Configuration.Config etcd) => Value(
        "initial-cluster-state",
        key => FixedChoices.Find(["new", "existing"], etcd.GetString(key)),
        static state => state is not null,
        "new or existing") == "existing";

    private static string[] ClientUrlsOf(Akka.Configuration.Config etcd)
        => Parts(TextOrNull(etcd, "advertise-client-urls") ?? Text(etcd, "client-urls"));

    private static ArbiterSettings? ArbiterOf(Akka.Configuration.Config etcd)
    {
        const string Scope = "akka.etcd.";
        try
        {
            string TextOf(string key) => HoconText.Of(etcd.GetValue(key), Scope + key);
            return ArbiterSettings.Read(Scope, TextOf, Switch(etcd, SettingTable.PreVote.Key), ClientUrlsOf(etcd))
                ?? (Array.Find(ArbiterSettings.CredentialNames, key => TextOf(key).Length > 0) is { } unused
                    ? throw new ConfigurationException($"{Scope}{unused} needs {Scope}{ArbiterSettings.Name}")
                    : null);
        }
        catch (ConfigException invalid)
        {
            throw new ConfigurationException(invalid.Message);
        }
    }

    private static AutoCompactionSettings AutoCompactionOf(Akka.Configuration.Config etcd)
        => (Duration(etcd, "auto-compaction.retention-period"), Number(etcd, "auto-compaction.retention-revisions")) switch
        {
            ({ Ticks: 0 }, 0) => new(null, null),
            (var period, 0) => new(period, null),
            ({ Ticks: 0 }, var revisions) => new(null, revisions),
            _ => throw new ConfigurationException("akka.etcd.auto-compaction: set either retention-period or retention-revisions"),
        };

    /// <summary>Reads a key that has a default. Akka reads a list or an object as null.</summary>
    public static string Text(Akka.Configuration.Config etcd, string key) => etcd.GetString(key)
        ?? throw new ConfigurationException($"akka.etcd.{key} is invalid, expected one string and not a list");

    private static string? TextOrNull(Akka.Configuration.Config etcd, string key) => etcd.GetString(key) is { Length: > 0 } text ? text : null;

    public static bool Switch(Akka.Configuration.Config etcd, string key) => HoconSwitch.Read(etcd, "akka.etcd.", key);

    private static long Number(Akka.Configuration.Config etcd, string key, long min = 0, long max = long.MaxValue)
    {
        var expected = max == long.MaxValue ? $"a number of {min} or more" : $"a number from {min} to {max}";
        return Value(key, key => etcd.GetLong(key), number => number >= min && number <= max, expected);
    }

    private static long Size(Akka.Configuration.Config etcd, string key, long min, long max)
    {
        var expected = $"a size such as 16MiB, from {min} to {max} bytes";
        return Value(key, key => etcd.GetByteSize(key) ?? 0, size => size >= min && size <= max, expected);
    }

    private static TimeSpan Duration(Akka.Configuration.Config etcd, string key)
        => Value(key, key => etcd.GetTimeSpan(key, allowInfinite: false), static time => time >= TimeSpan.Zero, "a duration such as 10s");

    private static T Value<T>(string key, Func<string, T> read, Func<T, bool> isValid, string expected)
    {
        try
        {
            var value = read(key);
            return isValid(value) ? value : throw new FormatException($"{value} is out of range");
        }
        catch (Exception invalid) when (invalid is FormatException or OverflowException or ArgumentException or NotSupportedException)
        {
            throw new ConfigurationException($"akka.etcd.{key} is invalid, expected {expected}", invalid);
        }
    }

    private static ImmutableSortedDictionary<string, ImmutableArray<string>> ClusterOf(string text, string self)
    {
        var members = Parts(text).Select(static part => part.Split('=', 2) is [var name, var url] && PeerUrl.Parse(url) is { } parsed
                ? (Name: name, Url: parsed.ToString())
                : throw new ConfigurationException($"akka.etcd.initial-cluster: \"{part}\" is not of the form name=http://host:port"))
            .GroupBy(static member => member.Name, StringComparer.Ordinal)
            .ToImmutableSortedDictionary(
                static member => member.Key,
                static member => member.Select(static one => one.Url).Order(StringComparer.Ordinal).ToImmutableArray(),
                StringComparer.Ordinal);

        // A member's id comes from its URLs.
        if (members.Values.DistinctBy(static urls => string.Join(',', urls)).Count() < members.Count)
        {
            throw new ConfigurationException("akka.etcd.initial-cluster: give each member a URL of its own");
        }

        return members.IsEmpty ? members.Add(self, [MemberTransport.AloneUrl])
            : members.ContainsKey(self) ? members
            : throw new ConfigurationException($"akka.etcd.initial-cluster does not have this member's name, \"{self}\"");
    }

    private static string[] Parts(string text) => text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
}
