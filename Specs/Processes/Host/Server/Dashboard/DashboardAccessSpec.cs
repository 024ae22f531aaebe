using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Microsoft.Playwright;
using Xunit;
using static Microsoft.Playwright.Assertions;

namespace ActorEtcd.Specs.Processes.Host.Server.Dashboard;

/// <summary>Managing users and roles in the dashboard of a TLS cluster.</summary>
public sealed class DashboardAccessSpec(Browser browser) : IClassFixture<Browser>
{
    [BrowserTheory]
    [InlineData(ServerKind.ActorEtcd)]
    [InlineData(ServerKind.Etcd)]
    public async Task Users_made_on_the_page_sign_in_there_and_see_what_they_may(ServerKind kind)
    {
        using var dir = new TempDir();
        using var authority = new TestAuthority(dir.Path, "ca");
        IssuedCertificate own = authority.Issue("server");
        string[] certificate = ["--cert-file", own.CertificatePath, "--key-file", own.KeyPath];
        await using MemberProcess member = MemberProcess.Of(kind, MemberSettings.Alone(dir.Path) with
        {
            ClientTls = ClientTls.Load("", "", authority.Path, "", skipsVerification: false, isDefault: true).OptionsFor("127.0.0.1"),
            ExtraArguments = [GuardedServer.CheapHashes, .. certificate],
        });
        await member.StartAndWaitAsync();
        await using DashboardProcess? beside = kind == ServerKind.Etcd
            ? await DashboardProcess.StartAsync("https://" + member.Endpoint, ["--cacert", authority.Path, .. certificate])
            : null;
        IPage page = await browser.OpenAsync(beside?.Address ?? member.Endpoint, "access", "https");

        await RespondAsync(page, "Add a role\u2026", "Add", ("Name", "app"));
        await RespondAsync(page, "Grant to app", "Grant", ("Prefix or key", "/app/"));
        await RespondAsync(page, "Add a user\u2026", "Add", ("Name", "alice"), ("Password", "pw"));
        await page.GetByRole(AriaRole.Button, new() { Name = "Roles of alice" }).ClickAsync();
        await page.GetByLabel("app", new() { Exact = true }).CheckAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Save" }).ClickAsync();
        await RespondAsync(page, "Add a user\u2026", "Add", ("Name", "root"), ("Password", "secret"));
        await Expect(page.GetByRole(AriaRole.Button, new() { Name = "Roles of root" })).ToBeVisibleAsync();
        await RespondAsync(page, "Turn authentication on\u2026", "Turn on");

        // etcd 3.4 lists users to anonymous clients, so only the keys page prompts for sign-in.
        await page.EvaluateAsync("location.hash = '#/keys'");
        await page.SignInAsync("alice", "pw");
        await page.Button("Delete these keys\u2026").ClickAsync();
        await Expect(page.Question()).ToContainTextAsync("alice lacks permission");
        await page.Button("Close").ClickAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "everything under /app/" }).ClickAsync();
        await Expect(page.GetByText("No keys found.")).ToBeVisibleAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "Watch live" }).ClickAsync();
        await page.ShowsAsync("Watching for changes.");

        await page.GetByRole(AriaRole.Button, new() { Name = "Sign out alice" }).ClickAsync();
        await page.SignInAsync("root", "secret");
        await page.GetByRole(AriaRole.Link, new() { Name = "Users", Exact = true }).ClickAsync();
        await Expect(page.Button("Delete alice")).ToBeVisibleAsync();
        await Expect(page.Button("Delete root")).ToHaveCountAsync(0);
        await RespondAsync(page, "Turn authentication off\u2026", "Turn off");
        await Expect(page.GetByText("Authentication is off")).ToBeVisibleAsync();

        await RespondAsync(page, "Password of alice", "Change", ("New password", "other"));
        await RespondAsync(page, "Revoke /app/ from app", "Revoke");
        await Expect(page.GetByText("everything under")).ToHaveCountAsync(0);
        await RespondAsync(page, "Delete app", "Delete");
        await RespondAsync(page, "Delete alice", "Delete");
        await Expect(page.GetByText("alice")).ToHaveCountAsync(0);
        Assert.Empty(browser.Faults);
    }

    /// <summary>Clicks a button, then fills in and confirms its dialog.</summary>
    private static async Task RespondAsync(IPage page, string button, string confirmation, params (string Label, string Text)[] fields)
    {
        await page.GetByRole(AriaRole.Button, new() { Name = button, Exact = true }).ClickAsync();
        ILocator taken = page.GetByRole(AriaRole.Button, new() { Name = confirmation, Exact = true });

        // Another dialog may open immediately.
        ILocator question = page.GetByRole(AriaRole.Dialog).Filter(new() { Has = taken });
        foreach ((string label, string text) in fields)
        {
            await question.GetByLabel(label).FillAsync(text);
        }

        await question.Locator(taken).ClickAsync();
        await Expect(question).ToHaveCountAsync(0);
    }
}
