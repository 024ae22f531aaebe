using System.Text.Json;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Actors.Members;

/// <summary>What an operator sees of a member that is away: real processes.</summary>
public sealed class ReachabilityMetricsSpec
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(120);

    [Fact]
    public async Task Member_that_is_killed_is_no_active_peer_until_it_is_back()
    {
        await using ThreeNodeCluster cluster = await ThreeNodeCluster.StartAsync(ServerKind.ActorEtcd);
        await cluster.GuardAsync(async () =>
        {
            MemberProcess leader = await cluster.LeaderAsync();
            MemberProcess victim = await cluster.FollowerAsync();
            await ActiveAsync(leader, 2);

            await victim.KillAsync();
            await ActiveAsync(leader, 1);

            await victim.StartAndWaitAsync();
            await ActiveAsync(leader, 2);
            await ActiveAsync(victim, 2);
            await Poll.UntilAsync("the leader to be notified of it", WaitTimeout, async () =>
            {
                await ReportsAsync(leader, victim);
                return true;
            });
        });
    }

    // Waits for Akka.Cluster to propagate a member's client URLs and version.
    private static async Task ReportsAsync(MemberProcess member, MemberProcess other)
    {
        using var http = new HttpClient();
        using var variables = JsonDocument.Parse(await http.GetStringAsync($"http://{member.Endpoint}/debug/vars"));
        using var version = JsonDocument.Parse(await http.GetStringAsync($"http://{other.Endpoint}/version"));
        JsonElement[] reported =
        [
            .. variables.RootElement.GetProperty("peers").EnumerateObject().Select(static peer => peer.Value)
                .Where(peer => peer.GetProperty("clientURLs").EnumerateArray().Any(url => url.GetString() == $"http://{other.Endpoint}")),
        ];
        JsonElement peer = Assert.Single(reported);
        Assert.True(peer.GetProperty("reachable").GetBoolean());
        Assert.Equal(version.RootElement.GetProperty("etcdserver").GetString(), peer.GetProperty("version").GetString());
    }

    private static async Task ActiveAsync(MemberProcess member, int expected)
    {
        using var http = new HttpClient();
        await Poll.UntilAsync($"{expected} active peers of {member.Endpoint}", WaitTimeout, async () =>
        {
            string metrics = await http.GetStringAsync($"http://{member.Endpoint}/metrics");
            return metrics.Split('\n').Count(static line =>
                line.StartsWith("etcd_network_active_peers{", StringComparison.Ordinal)
                && line.EndsWith(" 1", StringComparison.Ordinal)) == expected;
        });
    }
}
