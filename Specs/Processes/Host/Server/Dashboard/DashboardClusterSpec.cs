using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Microsoft.Playwright;
using Xunit;
using static Microsoft.Playwright.Assertions;

namespace ActorEtcd.Specs.Processes.Host.Server.Dashboard;

/// <summary>
/// The dashboard during membership changes, leader changes and failures. <see cref="EtcdDashboardSpec"/> is the shorter equivalent for
/// etcd.
/// </summary>
public sealed class DashboardClusterSpec(Browser browser) : IClassFixture<Browser>
{
    private static readonly TimeSpan AgreedWithin = TimeSpan.FromSeconds(120);

    [BrowserTheory]
    [InlineData(ServerKind.ActorEtcd)]
    [LongInlineData(ServerKind.Etcd)]
    public async Task Leader_moves_and_a_member_that_fails_is_named(ServerKind kind)
    {
        await using ThreeNodeCluster cluster = await ThreeNodeCluster.StartAsync(kind);
        await using DashboardProcess? beside = kind == ServerKind.Etcd ? await DashboardProcess.StartAsync(cluster.Endpoints) : null;
        await cluster.GuardAsync(async () =>
        {
            MemberProcess next = await cluster.FollowerAsync();
            IPage page = await browser.OpenAsync(beside?.Address ?? next.Endpoint);
            await Expect(page.GetByText("The cluster is healthy")).ToBeVisibleAsync();
            ILocator row = page.GetByRole(AriaRole.Row, new() { Name = next.Settings.Name });
            string release = $"ActorEtcd {typeof(MemberId).Assembly.GetName().Version!.ToString(3)}";
            await Expect(page.GetByText(release)).ToHaveCountAsync(beside is null ? 3 : 0);
            await row.GetByRole(AriaRole.Button, new() { Name = "Make leader" }).ClickAsync();
            await page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Make leader" }).ClickAsync();
            await Expect(row.GetByText("Leader", new() { Exact = true })).ToBeVisibleAsync();
            MemberProcess lost = await cluster.FollowerAsync();
            await lost.KillAsync();
            await Expect(page.GetByText($"{lost.Settings.Name} is unreachable")).ToBeVisibleAsync();
            await Expect(page.GetByText("The cluster cannot tolerate another failure.")).ToBeVisibleAsync();
            await page.GetByRole(AriaRole.Link, new() { Name = "docs/operating/cluster.md#" }).First.ClickAsync();
            await Expect(page.Locator("h2[data-wanted]")).ToBeInViewportAsync();
            await page.GoBackAsync();
            await lost.StartAndWaitAsync();
            string after = beside is null ? "has restarted without an orderly stop" : "The cluster is healthy";
            await Expect(page.GetByText(after)).ToBeVisibleAsync();
        });
    }

    [BrowserTheory]
    [InlineData(ServerKind.ActorEtcd)]
    [LongInlineData(ServerKind.Etcd)]
    public async Task Member_joins_with_the_flags_of_the_page_gets_a_vote_and_leaves(ServerKind kind)
    {
        using var dir = new TempDir();
        await using SingleServer first = await SingleServer.StartAsync(kind);
        await using DashboardProcess? beside = kind == ServerKind.Etcd ? await DashboardProcess.StartAsync(first.Process.Endpoint) : null;
        IPage page = await browser.OpenAsync(beside?.Address ?? first.Process.Endpoint);
        ILocator question = page.GetByRole(AriaRole.Dialog);
        MemberSettings settings = MemberSettings.Alone(dir.Path, "second");

        await page.GetByRole(AriaRole.Button, new() { Name = "Add a member" }).ClickAsync();
        await question.GetByLabel("Peer URLs").FillAsync(settings.PeerUrl);
        await question.GetByRole(AriaRole.Button, new() { Name = "Add", Exact = true }).ClickAsync();
        string[] flags = (await question.Locator("pre").InnerTextAsync()).Replace("NAME", settings.Name, StringComparison.Ordinal)
            .Split([' ', '\n', '\\'], StringSplitOptions.RemoveEmptyEntries);
        await question.GetByRole(AriaRole.Button, new() { Name = "Done" }).ClickAsync();

        await using MemberProcess second = MemberProcess.Of(kind, settings with { ExtraArguments = flags });
        second.Start();
        ILocator row = page.GetByRole(AriaRole.Row, new() { Name = settings.Name });
        await Expect(row.GetByText("Learner")).ToBeVisibleAsync();
        await row.GetByRole(AriaRole.Button, new() { Name = "Promote" }).ClickAsync();
        await ConfirmUntilAcceptedAsync(question, "Promote");
        await Expect(row.GetByText("Follower")).ToBeVisibleAsync();

        await row.GetByRole(AriaRole.Button, new() { Name = "Remove second" }).ClickAsync();
        await ConfirmUntilAcceptedAsync(question, "Remove the member", settings.Name);
        await Expect(page.GetByText("1 of 1 voting member reachable.")).ToBeVisibleAsync();

        await page.Button("Add a member\u2026").ClickAsync();
        await question.GetByLabel("Peer URLs").FillAsync(MemberSettings.Alone(dir.Path, "third").PeerUrl);
        await question.Button("Add").ClickAsync();
        await question.Button("Done").ClickAsync();
        ILocator remove = page.GetByRole(AriaRole.Row, new() { Name = "not started yet" }).Locator("button.danger");
        string id = (await remove.GetAttributeAsync("aria-label"))!["Remove ".Length..];
        await remove.ClickAsync();
        await ConfirmUntilAcceptedAsync(question, "Remove the member", id);
        await Expect(page.GetByText($"{id} is removed", new() { Exact = true })).ToBeVisibleAsync();
    }

    /// <summary>Retries the dialog: the cluster rejects the change until the member has caught up and is healthy.</summary>
    private static Task ConfirmUntilAcceptedAsync(ILocator question, string button, string? typed = null) => Poll.UntilAsync($"the cluster to take \"{button}\"", AgreedWithin, async () =>
    {
        try
        {
            // The question is asked anew if a member was too slow for one of its two reads.
            if (typed is not null)
            {
                await question.GetByRole(AriaRole.Textbox).FillAsync(typed, new() { Timeout = 1_000 });
            }

            await question.GetByRole(AriaRole.Button, new() { Name = button }).ClickAsync(new() { Timeout = 1_000 });
        }
        catch (TimeoutException)
        {
            // The dialog has closed, or its last request is still in flight.
        }

        return await question.CountAsync() == 0;
    });
}
