using System.Collections.Immutable;
using System.Text.RegularExpressions;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Specs.Host.Server;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Member.Lifecycle;

public sealed class StartWarningsSpec : IDisposable
{
    private readonly TempDir _dir = new();
    private readonly Dictionary<string, ImmutableArray<string>> _urls = new()
    {
        ["m1"] = [$"http://127.0.0.1:{FreePorts.Next()}"],
        ["m2"] = [$"http://127.0.0.1:{FreePorts.Next()}"],
    };

    public void Dispose() => _dir.Dispose();

    [Theory]
    [InlineData("etcd", "etcd/default.etcd")]
    [InlineData("etcd/default.etcd", "etcd")]
    [InlineData("etcd/old", "etcd/new")]
    public async Task New_store_beside_data_names_that_directory(string existing, string empty)
    {
        Assert.Empty(await StartAsync(existing, "m1"));

        string warning = Assert.Single(await StartAsync(empty, "m1"));

        Assert.Contains($"--data-dir {PathOf(existing)} ", warning, StringComparison.Ordinal);
    }

    [Fact]
    public async Task New_store_beside_the_data_of_etcd_names_that_directory()
    {
        Directory.CreateDirectory(PathOf("etcd/default/member/snap"));
        await File.WriteAllTextAsync(PathOf("etcd/default/member/snap/db"), "bbolt");

        Assert.Contains(PathOf("etcd/default"), Assert.Single(await StartAsync("etcd", "m1")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Members_of_one_cluster_side_by_side_cause_no_warning()
    {
        Assert.Empty(await StartAsync("a", "m1", "m2"));
        Assert.Empty(await StartAsync("b", "m2", "m1"));
    }

    [Fact]
    public async Task Member_that_was_always_alone_warns_when_given_peers()
    {
        using var node = new Node();
        await using (var first = await node.ServeAsync())
        {
            Assert.Equal(0, await first.EndAsync());
        }

        await using var run = await node.ServeAsync($"--initial-cluster=default={node.PeerUrl},m2={_urls["m2"][0]}");

        Assert.Contains("--initial-cluster has no effect", run.Log, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Forced_member_names_the_update_of_its_peer_url_only_if_it_moved(bool hasMoved)
    {
        using var node = new Node();
        await using (var first = await node.ServeAsync())
        {
            Assert.Equal(0, await first.EndAsync());
        }

        string url = hasMoved ? _urls["m2"][0] : node.PeerUrl;
        await using var run = await node.ServeAsync("--force-new-cluster", $"--initial-advertise-peer-urls={url}");

        Assert.Equal(hasMoved, Regex.IsMatch(run.Log, $"member update [0-9a-f]+ --peer-urls {Regex.Escape(url)}"));
    }

    private string PathOf(string directory) => Path.GetFullPath(Path.Combine(_dir.Path, directory));

    private async Task<List<string>> StartAsync(string directory, params string[] members)
    {
        var settings = new StartupSettings
        {
            DataDirectory = PathOf(directory),
            Name = members[0],
            PeerUrls = _urls[members[0]],
            InitialCluster = members.ToDictionary(static name => name, name => _urls[name]),
        };
        List<string> lines = [];
        using var start = await new MemberLifecycle(settings) { Log = (_, line) => lines.Add(line) }.StartAsync();
        return lines;
    }
}
