using System.Text.Json.Nodes;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Microsoft.Playwright;
using Xunit;
using static Microsoft.Playwright.Assertions;

namespace ActorEtcd.Specs.Processes.Host.Server.Dashboard;

/// <summary>Continuous backup, standby and sick members in the dashboard's verdict.</summary>
public sealed class VerdictSpec(Browser browser) : IClassFixture<Browser>
{
    [BrowserFact]
    public async Task Member_that_is_isolated_is_named_with_the_reason()
    {
        await using ThreeNodeCluster cluster = await ThreeNodeCluster.StartAsync(ServerKind.ActorEtcd);
        await Task.WhenAll(cluster.Members.Skip(1).Select(static member => member.KillAsync()));
        IPage page = await browser.OpenAsync(cluster.Members[0].Endpoint);
        await Expect(page.GetByText("infra0 reaches neither a leader nor a quorum.")).ToBeVisibleAsync(new() { Timeout = 60_000 });
    }

    [BrowserFact]
    [Trait("Category", "Long")]
    public Task Pair_is_healthy_while_protected_and_degraded_while_alone() => ServerPair.RunAsync(async pair =>
    {
        IPage page = await browser.OpenAsync(pair.First.Endpoint);
        await Expect(page.GetByText("The cluster is healthy")).ToBeVisibleAsync(new() { Timeout = 60_000 });
        await Expect(page.Locator("dl.facts")).ToContainTextAsync("Pairprotected");

        await pair.UntilProtectedAsync();
        await pair.Second.KillAsync();

        await Expect(page.GetByText("m1 continues alone.")).ToBeVisibleAsync(new() { Timeout = 60_000 });
        await Expect(page.GetByText("The cluster is degraded")).ToBeVisibleAsync();
    });

    [BrowserFact]
    [Trait("Category", "Long")]
    public async Task Old_backup_and_a_lagging_or_diverged_standby_change_the_verdict()
    {
        using var dir = new TempDir();
        await using SingleServer source = await SingleServer.StartAsync(ServerKind.Etcd);
        await using SingleServer standby = await SingleServer.StartAsync(ServerKind.ActorEtcd, "--backup-url", dir.Path, "--standby-of", source.Process.Endpoint);
        IPage page = await browser.OpenAsync(standby.Process.Endpoint);
        await Expect(page.GetByText("This is a standby cluster")).ToBeVisibleAsync();
        await Expect(page.Locator("dl.facts")).ToContainTextAsync("Backup");
        await Expect(page.GetByText("The cluster is healthy")).ToBeVisibleAsync();

        // The member must report each gauge, but the values that take minutes to arise are put into its response.
        (string Gauge, int Value, string Line, string Verdict)[] cases =
        [
            ("backupAge", 3700, "The backup is 1 h 1 min behind.", "degraded"),
            ("standbyLag", 90, "This standby is 1 min 30 s behind its source.", "degraded"),
            ("standbyDiverged", 1, "This standby has diverged from its source.", "unhealthy"),
        ];
        var current = cases[0];
        await page.RouteAsync("**/api/cluster", async route =>
        {
            JsonNode overview = JsonNode.Parse(await (await route.FetchAsync()).TextAsync())!;
            overview["members"]![0]!["gauges"]?[current.Gauge]?.ReplaceWith(current.Value);
            await route.FulfillAsync(new() { ContentType = "application/json", Body = overview.ToJsonString() });
        });
        foreach (var next in cases)
        {
            current = next;
            await Expect(page.GetByText(next.Line)).ToBeVisibleAsync();
            await Expect(page.GetByText($"The cluster is {next.Verdict}")).ToBeVisibleAsync();
        }

        await page.UnrouteAllAsync(new() { Behavior = UnrouteBehavior.IgnoreErrors });
        Assert.Empty(browser.Faults);
    }
}
