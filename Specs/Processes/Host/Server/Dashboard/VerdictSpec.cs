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
    public async Task Standby_shows_its_backup_and_is_degraded_once_its_source_is_gone()
    {
        using var dir = new TempDir();
        await using SingleServer source = await SingleServer.StartAsync(ServerKind.Etcd);
        await using SingleServer standby = await SingleServer.StartAsync(ServerKind.ActorEtcd, "--backup-url", dir.Path, "--standby-of", source.Process.Endpoint);
        IPage page = await browser.OpenAsync(standby.Process.Endpoint);
        await Expect(page.GetByText("This is a standby cluster")).ToBeVisibleAsync();
        await Expect(page.Locator("dl.facts")).ToContainTextAsync("Backup");
        await Expect(page.GetByText("The cluster is healthy")).ToBeVisibleAsync();

        await source.Process.KillAsync();
        await Expect(page.GetByText("behind its source.")).ToBeVisibleAsync(new() { Timeout = 180_000 });
        await Expect(page.GetByText("The cluster is degraded")).ToBeVisibleAsync();
        Assert.Empty(browser.Faults);
    }
}
