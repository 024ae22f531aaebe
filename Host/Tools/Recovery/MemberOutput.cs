using ActorEtcd.Host.Member.Import;
using ActorEtcd.Host.Server.Startup;
using ActorEtcd.Host.Tools.Import;
using ActorEtcd.Host.Tools.Recovery.Installing;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Members;
using ActorEtcd.Persistence.Import;

namespace ActorEtcd.Host.Tools.Recovery;

/// <summary>One member's new data directory. The same sources and flags give every member the same cluster.</summary>
internal sealed class MemberOutput : IRecoveryOutput
{
    private readonly ImportPaths _paths;
    private readonly MemberId _self;
    private readonly string _name;

    public MemberOutput(RestoreOptions options)
    {
        (_self, Members) = ServerStartup.MembersOf(
            options.InitialCluster, options.Name, options.AdvertisePeerUrls, options.InitialClusterToken);
        (_paths, _name) = (new ImportPaths(options.DataDirectory, options.WalDirectory), options.Name);
        MemberImport.CheckFree(_paths);
    }

    public string Description => $"the data of {_name} to {_paths.Data}";

    public MemberTable Members { get; }

    public RecoveryAttempt[] Attempts => [];

    public string ScratchParent => NearestDirectory(_paths.Data);

    public RecoveryStep[] Write(RecoveredCluster cluster, RestoreProgress progress, CancellationToken cancellation)
    {
        cluster.CreateMember(_paths, _self, _name, progress, cancellation);
        RecoveryStep others = new(
            "Recover every other member from the same sources before you start any. Each must report this cluster id.");
        var first = cluster.IsCopy
            ? "Give the copy neither the original's backup URL nor its arbiter"
            : "Stop all old members";
        RecoveryStep start = new($"{first}. Start {_name} on {_paths.Data}, and check your keys.");
        return Members.Members.Count > 1 ? [others, start] : [start];
    }

    private static string NearestDirectory(string path)
        => Directory.Exists(path) || Path.GetDirectoryName(path) is not { } parent ? path : NearestDirectory(parent);
}
