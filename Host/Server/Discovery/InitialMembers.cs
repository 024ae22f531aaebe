using System.Collections.Immutable;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Logging;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Host.Server.Config;
using ActorEtcd.Members;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Problems;
using ActorEtcd.Wire;

namespace ActorEtcd.Host.Server.Discovery;

/// <summary>Discovers the initial cluster, through DNS or a discovery service, for a member without data or peers.</summary>
internal static class InitialMembers
{
    private static readonly TimeSpan RivalsTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Returns the options with the discovered initial cluster and cluster token.</summary>
    /// <exception cref="ClusterFullException">The cluster has reached its size without this member.</exception>
    /// <exception cref="ConfigException">Discovery failed.</exception>
    public static async Task<ServerOptions> FindAsync(ServerOptions options, LogWriter log, CancellationToken cancellation)
    {
        if (options.Discovery is not { } discovery)
        {
            return options;
        }

        if (HasData(options.DataDirectory))
        {
            return !options.ForceNewCluster && WasAlwaysAlone(options.DataDirectory)
                ? await WithRivalsAsync(options, discovery, log, cancellation)
                : options;
        }

        if (discovery.SrvDomain is { } domain)
        {
            var found = SrvMembers.Find(domain, discovery.SrvName, options.Name, options.AdvertisePeerUrls);
            LogMembers(log, found);
            return options with { InitialCluster = found };
        }

        var token = discovery.Url ?? discovery.Token!;
        var id = ClusterIdentity.MemberId(options.AdvertisePeerUrls.Select(static url => url.ToString()), token).ToString();
        var text = string.Join(',', options.AdvertisePeerUrls.Select(url => $"{options.Name}={url}"));
        await using var registry = Open(discovery);
        var members = await new DiscoveryProtocol(registry, log, TimeProvider.System).JoinAsync(id, text, cancellation);
        LogMembers(log, members);
        return options with { InitialCluster = members, InitialClusterToken = token };
    }

    /// <summary>Discovers the members without registering. Used by proxies.</summary>
    /// <exception cref="ConfigException">Discovery failed.</exception>
    public static async Task<ImmutableArray<InitialMember>> GetClusterAsync(
        ServerOptions options, LogWriter log, CancellationToken cancellation)
    {
        switch (options.Discovery)
        {
            case null: return options.InitialCluster;
            case { SrvDomain: { } domain }:
                return SrvMembers.Find(domain, options.Discovery.SrvName, name: null, []);
            default:
                await using (var registry = Open(options.Discovery))
                {
                    return await new DiscoveryProtocol(registry, log, TimeProvider.System).GetClusterAsync(cancellation);
                }
        }
    }

    // The start then refuses if one of those members runs another cluster. A discovery that fails is no evidence.
    private static async Task<ServerOptions> WithRivalsAsync(
        ServerOptions options, DiscoveryOptions discovery, LogWriter log, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(RivalsTimeout);
        ImmutableArray<InitialMember>? found;
        try
        {
            await using var registry = discovery.SrvDomain is null ? Open(discovery) : null;
            found = registry is null
                ? await Task.Run(FindRecords, limit.Token).WaitAsync(limit.Token)
                : await new DiscoveryProtocol(registry, log, TimeProvider.System).FindClusterAsync(limit.Token);
        }
        catch (Exception failure) when (failure is ConfigException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            return options;
        }

        var paths = new DataPaths(options.DataDirectory, options.WalDirectory);
        return found is not { } members ? throw new ConfigException(JoinProblems.AloneBeforeDiscovery(paths).Line)
            : members.Length > 1 ? options with { InitialCluster = members }
            : options;

        ImmutableArray<InitialMember> FindRecords()
            => SrvMembers.Find(discovery.SrvDomain!, discovery.SrvName, options.Name, options.AdvertisePeerUrls);
    }

    private static bool WasAlwaysAlone(string dataDirectory)
    {
        try
        {
            var file = File.ReadAllBytes(Path.Combine(dataDirectory, "member", MembersFile.FileName));
            return ForcedStartCheck.MemberIdsOf(MembersFile.Decode(file).Known) == 1;
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException or DataDirException
            or MalformedMessageException)
        {
            // The start reports what is wrong with the directory.
            return false;
        }
    }

    // The member directory alone proves nothing: a refused or interrupted first start leaves it behind, with the lock file.
    private static bool HasData(string dataDirectory)
    {
        var member = Path.Combine(dataDirectory, "member");
        return File.Exists(Path.Combine(member, MetadataFile.FileName)) || File.Exists(Path.Combine(member, "snap", "db"));
    }

    private static IRegistry Open(DiscoveryOptions discovery)
        => discovery.Url is { } url ? new V2Registry(url, discovery.HttpProxy) : new V3Registry(discovery);

    private static void LogMembers(LogWriter log, ImmutableArray<InitialMember> members) => log.Write(
        LogSeverity.Info,
        "discovery",
        "found the initial members",
        ("initial-cluster", string.Join(',', members.SelectMany(static one => one.PeerUrls.Select(url => $"{one.Name}={url}")))));
}
