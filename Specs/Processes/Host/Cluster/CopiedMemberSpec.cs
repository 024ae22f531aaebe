using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Cluster;

/// <summary>A member's directory runs at another address than the registered one: as a clone, or after a move.</summary>
public sealed class CopiedMemberSpec
{
    [Fact]
    [Trait("Category", "Long")]
    public async Task Clones_of_all_members_exit_and_leave_the_originals_alone()
    {
        await using ThreeNodeCluster cluster = await ThreeNodeCluster.StartAsync(ServerKind.ActorEtcd);
        await cluster.GuardAsync(async () =>
        {
            foreach (MemberProcess original in cluster.Members)
            {
                MemberSettings copy = Elsewhere(original.Settings) with { DataDir = $"{original.Settings.DataDir}.copy" };
                original.Pause();
                await DirectoryCopy.MakeAsync(original.Settings.DataDir, copy.DataDir);
                original.Resume();

                await using var clone = MemberProcess.Of(ServerKind.ActorEtcd, copy);
                clone.Start();
                Assert.Equal(1, await clone.WaitForExitAsync());
                Assert.Contains($"runs at {original.Settings.PeerUrl}", clone.Log, StringComparison.Ordinal);
            }

            (await Etcdctl.UntilTakenAsync(cluster.Endpoints, "put", "after", "clones")).Succeeded();
            await ClusterChecks.EveryMemberHasAsync(cluster, new Dictionary<string, string> { ["after"] = "clones" });
            Assert.All(cluster.Members, static member => Assert.DoesNotContain("recovers its log", member.Log, StringComparison.Ordinal));
        });
    }

    [Fact]
    public async Task Member_that_moves_before_its_url_is_updated_serves_and_counts_for_the_quorum()
    {
        await using ThreeNodeCluster cluster = await ThreeNodeCluster.StartAsync(ServerKind.ActorEtcd);
        await cluster.GuardAsync(async () =>
        {
            MemberProcess old = cluster.Members[0];
            await old.TerminateAsync();
            await using var moved = MemberProcess.Of(ServerKind.ActorEtcd, Elsewhere(old.Settings));
            await moved.StartAndWaitAsync();
            await cluster.Members[1].KillAsync();

            string list = (await Etcdctl.UntilTakenAsync(moved.Endpoint, "member", "list")).Succeeded();
            string id = list.Split('\n').Single(line => line.Contains(old.Settings.PeerUrl, StringComparison.Ordinal)).Split(',')[0];
            (await Etcdctl.UntilTakenAsync(moved.Endpoint, "member", "update", id, $"--peer-urls={moved.Settings.PeerUrl}")).Succeeded();
            (await Etcdctl.UntilTakenAsync(moved.Endpoint, "put", "after", "move")).Succeeded();
        });
    }

    [Fact]
    public async Task Clone_of_a_member_that_does_not_respond_at_its_registered_url_exits_too()
    {
        await using ThreeNodeCluster cluster = await ThreeNodeCluster.StartAsync(ServerKind.ActorEtcd);
        await cluster.GuardAsync(async () =>
        {
            MemberSettings old = cluster.Members[0].Settings;
            await cluster.Members[0].TerminateAsync();
            MemberSettings copy = Elsewhere(old) with { DataDir = $"{old.DataDir}.copy" };
            await DirectoryCopy.MakeAsync(old.DataDir, copy.DataDir);
            await using var moved = MemberProcess.Of(ServerKind.ActorEtcd, Elsewhere(old));
            await moved.StartAndWaitAsync();
            await Poll.UntilAsync("both peers to admit the moved member", TimeSpan.FromMinutes(2), () => Task.FromResult(
                moved.Log.Split('\n').Count(static line => line.Contains("peer became active", StringComparison.Ordinal)) >= 2));

            await using var clone = MemberProcess.Of(ServerKind.ActorEtcd, copy);
            clone.Start();
            Assert.Equal(1, await clone.WaitForExitAsync());
            Assert.Contains("another process is connected as member", clone.Log, StringComparison.Ordinal);
            (await Etcdctl.UntilTakenAsync(moved.Endpoint, "put", "after", "clone")).Succeeded();
        });
    }

    private static MemberSettings Elsewhere(MemberSettings settings) => settings with { ClientPort = FreePorts.Next(), PeerPort = FreePorts.Next() };
}
