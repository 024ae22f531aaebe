using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Specs.Host.Member.Transport;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Persistence.Support;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Cluster;

/// <summary>Real servers meet a data directory and a peer that use the next feature level.</summary>
public sealed class OlderBinarySpec
{
    private static readonly int Next = FeatureTable.Current.Supported + 1;

    [Fact]
    public async Task This_build_below_the_level_in_use_is_refused_by_peers_and_at_start()
    {
        using var dir = new TempDir();
        await using var server = new ActorEtcdProcess(MemberSettings.Alone(dir.Path));
        await server.StartAndWaitAsync();
        await AssertRefusedByPeerAsync(server);
        await server.TerminateAsync();

        using (var data = StoredFiles.OpenDirectory(server.Settings.DataDir))
        {
            data.RaiseFeatureLevel(Next);
        }

        string[] before = Contents(server.Settings.DataDir);
        server.Start();
        Assert.NotEqual(0, await server.WaitForExitAsync());
        Assert.Contains($"it uses feature level {Next}", server.Log, StringComparison.Ordinal);
        Assert.Equal(before, Contents(server.Settings.DataDir));
    }

    private static async Task AssertRefusedByPeerAsync(MemberProcess server)
    {
        var learner = PeerSystem.NewMember(1);
        (await Etcdctl.RunAsync(server.Endpoint, "member", "add", "newer", "--learner", $"--peer-urls={learner.PeerUrls[0]}")).Succeeded();
        await using EtcdChannel channel = await server.ConnectAsync();
        MemberListResponse list = await channel.UntilDoneAsync(EtcdMethods.MemberList, new MemberListRequest());
        var peers = new PeerBook(MemberTable.Of(list.Header.ClusterId, []))
        {
            Levels = new FeatureLevels(FeatureTable.Current with { Supported = Next }, inUse: Next, persist: static _ => { }),
        };
        await using var newer = new PeerEnd(new PeerTransportSetup
        {
            Self = new MemberId(list.Members.Single(static member => member.IsLearner).ID),
            ClusterId = list.Header.ClusterId,
            Peers = peers,
            Listen = PeerSystem.SetupOf(learner, peers).Listen,
        });

        await Poll.UntilAsync("the server to log the refusal", TimeSpan.FromMinutes(2), () => Task.FromResult(
            server.Log.Contains($"the cluster uses feature level {Next}, but member {list.Header.MemberId:x}", StringComparison.Ordinal)));
        Assert.False(newer.Heard.TryRead(out _));
    }

    private static string[] Contents(string directory) =>
    [
        .. Directory.GetFiles(directory, "*", SearchOption.AllDirectories)
            .Where(static file => Path.GetFileName(file) != "LOCK")
            .Order(StringComparer.Ordinal)
            .Select(static file => $"{file} {Crc32C.Compute(File.ReadAllBytes(file))}"),
    ];
}
