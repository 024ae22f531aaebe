using System.Collections.Immutable;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Members;
using ActorEtcd.Persistence.Files;

namespace ActorEtcd.Host.Server.Startup;

/// <summary>Translates a server's flags into the lifecycle's settings.</summary>
internal static class ServerStartup
{
    /// <summary>Without one of these, a first start would found another cluster than the one that was meant.</summary>
    private static readonly string[] ChoosesCluster =
    [
        "initial-cluster", "initial-cluster-state", "discovery", "discovery-srv", "discovery-token", "standby-of",
    ];

    public static StartupSettings SettingsOf(ServerOptions options) => new()
    {
        DataDirectory = options.DataDirectory,
        HasDefaultDataDirectory = options.Flags?.HasDefaultDataDirectory == true,
        DiscardedDataDirectory = options.Flags?.Discarded switch
        {
            { } lost when lost.TryGetValue("data-dir", out var path) => DurableFiles.FullPath(path),
            { } lost when lost.TryGetValue("name", out var name) => DurableFiles.FullPath($"{name}.etcd"),
            _ => null,
        },
        WalDirectory = options.WalDirectory,
        Name = options.Name,
        PeerUrls = TextsOf(options.AdvertisePeerUrls),
        HasDefaultPeerUrls = !options.AdvertisesPeerUrls,
        SourceAddress = options.PeerSourceAddress,
        InitialCluster = UrlsByName(options.InitialCluster),
        InitialClusterToken = options.InitialClusterToken,
        IsJoining = options.IsJoining,
        ExitIfBootstrapped = true,
        MatchAllMembers = true,
        ForceNewCluster = options.ForceNewCluster,
        Version = options.CompatVersion,
        CheckInitialCluster = () => CheckFirstStart(options),
    };

    /// <summary>The members of a new cluster, and which of them has the name.</summary>
    /// <exception cref="ConfigException">No member has the name, or that member advertises other URLs.</exception>
    public static (MemberId Self, MemberTable Members) MembersOf(
        ImmutableArray<InitialMember> cluster, string name, IReadOnlyList<EtcdUrl> advertisePeerUrls, string token)
    {
        ServerOptionsReader.CheckBootstrap(cluster, name, advertisePeerUrls);
        return InitialCluster.MembersOf(UrlsByName(cluster), name, token);
    }

    private static void CheckFirstStart(ServerOptions options)
    {
        // A failed template or a full disk leaves such a file, and the data is then in the directory that it named.
        if (options.Flags is { HasEmptyFile: true, File: var file })
        {
            throw new ConfigException(
                $"{file} has no settings, so this member would begin an empty store without auth in "
                + $"{options.DataDirectory}; restore the file, or set data-dir in it");
        }

        if (options.Flags is { } flags && Array.Find(ChoosesCluster, name => IsLost(flags, name)) is { } lost)
        {
            throw new ConfigException(
                $"--{lost} is given, but only {flags.File} counts, so this member would found another cluster; "
                + $"set {lost} in that file, or remove it");
        }

        _ = options.IsJoining ? ServerOptionsReader.CheckJoin(options) : ServerOptionsReader.CheckBootstrap(options);
    }

    // A list of one URL means a cluster of one, which the member founds without it too.
    private static bool IsLost(FlagValues flags, string name) => !flags.IsGiven(name)
        && flags.Discarded.TryGetValue(name, out var value)
        && (name != "initial-cluster" || value.Contains(',', StringComparison.Ordinal));

    private static Dictionary<string, ImmutableArray<string>> UrlsByName(ImmutableArray<InitialMember> cluster) =>
        cluster.ToDictionary(static member => member.Name, static member => TextsOf(member.PeerUrls));

    private static ImmutableArray<string> TextsOf(IEnumerable<EtcdUrl> urls) => [.. urls.Select(static url => url.ToString())];
}
