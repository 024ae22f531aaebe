using ActorEtcd.Host.Config;
using ActorEtcd.Host.Server;
using ActorEtcd.Members;

namespace ActorEtcd.Host.Tools.Demo;

/// <summary>Three members with their clients, in a temporary directory. Disposal removes all of them.</summary>
internal sealed class DemoCluster : IAsyncDisposable
{
    public const int Ports = 2 * Size;
    public const string ArbiterName = "arbiter";
    private const int Size = 3;

    /// <summary>Starts the clients, but no member yet.</summary>
    public DemoCluster(int firstPort, bool isPair)
    {
        string[] urls = [.. Enumerable.Range(firstPort, Ports).Select(static port => $"http://127.0.0.1:{port}")];
        ListenPorts.CheckFree(urls.Select(static url => EtcdUrl.Parse(url)));
        var places = Enumerable.Range(0, Size)
            .Select(index => new Place($"m{index + 1}", urls[index], urls[Size + index])).ToArray();
        Root = CreateRoot();
        string[] backup = [$"--backup-url={Backup}", "--backup-retention=1h"];
        if (!isPair)
        {
            Members = Voters = ClusterOf(places, backup);
            return;
        }

        // A wiped arbiter has no peer to join, so it starts anew.
        var arbiter = places[^1] with { Name = ArbiterName };
        Voters = ClusterOf(places[..^1], [.. backup, $"--arbiter={arbiter.Client}/pairs"]);
        Members = [.. Voters, .. ClusterOf([arbiter], ["--initial-cluster-state=new"])];
    }

    public string Root { get; }

    public string Backup => Path.Combine(Root, "backup");

    /// <summary>Includes a pair's arbiter, which is a cluster of one.</summary>
    public IReadOnlyList<DemoMember> Members { get; }

    public IReadOnlyList<DemoMember> Voters { get; }

    public bool IsPair => Voters.Count < Size;

    public bool IsQuorumRunning => Members.Count(static member => member.IsRunning) > Size / 2;

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Members.Select(static member => member.KillAsync()));
        await Task.WhenAll(Members.Select(static member => member.Client.DisposeAsync().AsTask()));
        if (Directory.Exists(Root))
        {
            Directory.Delete(Root, recursive: true);
        }
    }

    private static string CreateRoot()
    {
        try
        {
            // With a relative TMPDIR even the full name is relative, and the members have another working directory.
            return Path.GetFullPath(Directory.CreateTempSubdirectory("actor-etcd-demo-").FullName);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new DemoException($"cannot create a temporary directory in {Path.GetTempPath()}: {failure.Message}");
        }
    }

    private DemoMember[] ClusterOf(Place[] places, string[] flags)
    {
        // A random token gives a cluster id that no other server has, not even another demo on the same ports.
        string token = $"demo-{Guid.NewGuid():N}";
        ulong id = ClusterIdentity.ClusterId(places.Select(place => ClusterIdentity.MemberId([place.Peer], token)));
        return
        [
            .. places.Select(place => new DemoMember(
                place.Name,
                Root,
                new DemoClient(new Uri(place.Client), id, $"/demo/{place.Name}"),
                [
                    .. flags,
                    $"--initial-cluster={string.Join(',', places.Select(static one => $"{one.Name}={one.Peer}"))}",
                    $"--initial-cluster-token={token}",
                    $"--listen-client-urls={place.Client}",
                    $"--advertise-client-urls={place.Client}",
                    $"--listen-peer-urls={place.Peer}",
                    $"--initial-advertise-peer-urls={place.Peer}",

                    // The clients never stop writing, and a demo may be left running.
                    "--auto-compaction-retention=30m",
                ])),
        ];
    }

    private sealed record Place(string Name, string Client, string Peer);
}
