using System.Text.Json.Nodes;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Microsoft.Playwright;
using Xunit;
using static Microsoft.Playwright.Assertions;

namespace ActorEtcd.Specs.Processes.Host.Server.Dashboard;

/// <summary>The dashboard of a cluster with users, while members stop and start.</summary>
public sealed class DashboardRestartSpec(Browser browser) : IClassFixture<Browser>
{
    [BrowserFact]
    public async Task Sign_in_after_a_restart_keeps_the_edit_and_the_position_of_live()
    {
        await using var server = await SingleServer.StartAsync(ServerKind.ActorEtcd, GuardedServer.CheapHashes);
        await new OtherClient(server.Channel).PutAsync("/k", "1");
        await GuardedServer.EnableAsync(server.Channel);
        string address = server.Process.Endpoint;
        IPage key = await browser.OpenAsync(address, "key?k=/k");
        IPage live = await browser.OpenTabAsync(address, "watch?prefix=/live/");
        IPage late = await browser.OpenTabAsync(address, "watch?prefix=/live/");
        foreach (IPage page in (IPage[])[key, live, late])
        {
            await page.SignInAsync();
        }

        await Task.WhenAll(live.ShowsAsync("Watching for changes."), late.ShowsAsync("Watching for changes."));
        await key.EditAsync("mine");
        await server.Process.KillAsync();
        await key.Button("Save").ClickAsync();
        await key.ShowsAsync("may or may not have been made, and is not repeated");
        await live.ShowsAsync("the dashboard server is unreachable");

        await server.Process.StartAndWaitAsync();
        await using OtherClient other = await OtherClient.ConnectAsync(server.Process, asRoot: true);
        await other.PutAsync("/live/missed", "1");
        await live.SignInAsync();
        await live.ShowsAsync("/live/missed");
        await Expect(live.GetByRole(AriaRole.Alert)).ToHaveCountAsync(0);

        await other.CompactAsync();
        await late.SignInAsync();
        await late.ShowsAsync("were compacted before this page could read them");

        await key.SignInAsync();
        await Expect(key.Locator(".history .fault")).ToHaveCountAsync(0);
        await key.Button("Save").ClickAsync();
        await Expect(key.Locator("pre.value")).ToHaveTextAsync("mine");
        Assert.Empty(browser.Faults);
    }

    [BrowserFact]
    public async Task Another_user_sees_nothing_of_the_last_one_and_no_page_asks_for_v2_keys_unbidden()
    {
        await using var server = await SingleServer.StartAsync(ServerKind.ActorEtcd, GuardedServer.CheapHashes);
        await new OtherClient(server.Channel).PutAsync("/k", "1");
        await GuardedServer.EnableWithUserAsync(server.Channel);
        IPage page = await browser.OpenAsync(server.Process.Endpoint, "key?k=/k");
        await page.SignInAsync();
        await page.EditAsync("mine");
        await Expect(page.Versions()).ToHaveCountAsync(1);

        await server.Process.KillAsync();
        await server.Process.StartAndWaitAsync();
        await page.SignInAsync("u", "pw");
        await page.ShowsAsync("u lacks permission");
        await Expect(page.Editor().Or(page.Versions())).ToHaveCountAsync(0);

        // The member would count the refusals, and diagnose would report them.
        string[] urls = await page.EvaluateAsync<string[]>("performance.getEntriesByType('resource').map(e => e.name)");
        Assert.DoesNotContain(urls, static url => url.Contains("/v2/keys", StringComparison.Ordinal));
    }

    [BrowserFact]
    [Trait("Category", "Long")]
    public async Task Live_of_the_standalone_dashboard_leaves_a_member_that_freezes()
    {
        await using var cluster = await ThreeNodeCluster.StartAsync(ServerKind.ActorEtcd);
        await using var dashboard = await DashboardProcess.StartAsync(cluster.Endpoints);
        IPage live = await browser.OpenAsync(dashboard.Address, "watch");
        await live.ShowsAsync("Watching for changes.");
        using var http = new HttpClient();
        string[] metrics = await Task.WhenAll(
            cluster.Members.Select(member => http.GetStringAsync(new Uri($"{member.Settings.ClientUrl}/metrics"))));
        int watched = Array.FindIndex(
            metrics, static text => text.Contains("\netcd_debugging_mvcc_watcher_total 1", StringComparison.Ordinal));
        cluster.Members[watched].Pause();
        try
        {
            await using var other = await OtherClient.ConnectAsync(cluster.Members[(watched + 1) % 3], asRoot: false);
            await other.PutAsync("/during", "1");
            await live.ShowsAsync("/during");
        }
        finally
        {
            cluster.Members[watched].Resume();
        }
    }

    [BrowserFact]
    public async Task Member_is_alive_after_its_restart_and_down_at_once_after_its_end_and_locks_need_a_quorum()
    {
        await using var cluster = await ThreeNodeCluster.StartAsync(ServerKind.ActorEtcd, GuardedServer.CheapHashes);
        var (own, restarted, killed) = (cluster.Members[0], cluster.Members[1], cluster.Members[2]);
        await using EtcdChannel channel = await own.ConnectAsync();
        await GuardedServer.EnableAsync(channel);
        IPage page = await browser.OpenAsync(own.Endpoint);
        await page.SignInAsync();
        await page.ShowsAsync("Raft term");

        await restarted.TerminateAsync();
        await restarted.StartAndWaitAsync();
        await page.ShowsAsync("Sign in again to see the status of infra1");
        await Expect(page.GetByText("nreachable")).ToHaveCountAsync(0);
        await page.Locator("main").Button("Sign in").ClickAsync();
        await page.SignInAsync();
        await Expect(page.Locator(".members td.none")).ToHaveCountAsync(0);

        // The samples of ten seconds still say that both peers reach the member.
        string root = (await GuardedServer.LoginAsync(channel, "root", "root"))[0].Value;
        await killed.KillAsync();
        await Task.WhenAll(UntilLinkIsDownAsync(own), UntilLinkIsDownAsync(restarted));
        using var viewer = new DashboardClient(own.Endpoint);
        JsonArray findings = JsonNode.Parse((await viewer.PostAsync("api/cluster", root)).Body)!["findings"]!.AsArray();
        Assert.Contains("infra2 is unreachable.", findings.Select(static finding => (string?)finding!["summary"]));

        await restarted.KillAsync();
        foreach (string path in (string[])["locks", "leases", "watch"])
        {
            await page.EvaluateAsync($"location.hash = '#/{path}'");
            await Expect(page.Locator($"#nav [aria-current][href='#/{path}']")).ToBeVisibleAsync();
            await page.ShowsAsync("etcdserver: no leader");
            await Expect(page.Locator(".empty")).ToHaveCountAsync(0);
        }
    }

    private static async Task UntilLinkIsDownAsync(MemberProcess member)
    {
        using var http = new HttpClient();
        await Poll.UntilAsync("the member to miss its peer", TimeSpan.FromSeconds(60), async () =>
            (await http.GetStringAsync(new Uri($"{member.Settings.ClientUrl}/metrics"))).Split('\n')
                .Any(static line => line.StartsWith("actor_etcd_peer_link_down", StringComparison.Ordinal)
                    && line.EndsWith(" 1", StringComparison.Ordinal)));
    }
}
