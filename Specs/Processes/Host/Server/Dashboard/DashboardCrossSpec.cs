using System.Security.Cryptography;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Microsoft.Playwright;
using Xunit;
using Xunit.Abstractions;
using static Microsoft.Playwright.Assertions;

namespace ActorEtcd.Specs.Processes.Host.Server.Dashboard;

/// <summary>
/// Every page and an open question of each kind, in tabs of one browser, while something happens to the cluster.
/// Afterwards each page must agree with the store, and each action must do what its question showed.
/// </summary>
/// <remarks><c>ACTOR_ETCD_SPECS_CONDITION</c> names the only condition to run, such as <c>Compaction</c>.</remarks>
[Trait("Category", "Long")]
public sealed class DashboardCrossSpec(Browser browser, ITestOutputHelper output) : IClassFixture<Browser>
{
    private enum Condition
    {
        ConcurrentWriter,
        Compaction,
        OwnMemberRestarts,
        OtherMembersRestart,
        NoQuorum,
    }

    [BrowserFact]
    public Task Member_with_simple_tokens_stays_true() => CrossAsync(ServerKind.ActorEtcd, "simple", tls: false);

    [BrowserFact]
    public Task Member_with_short_jwts_stays_true_over_tls() => CrossAsync(ServerKind.ActorEtcd, "jwt", tls: true);

    [BrowserFact]
    public Task Member_without_users_stays_true() => CrossAsync(ServerKind.ActorEtcd, tokens: null, tls: false);

    [BrowserFact]
    public Task Etcd_with_simple_tokens_stays_true_over_tls() => CrossAsync(ServerKind.Etcd, "simple", tls: true);

    private async Task CrossAsync(ServerKind kind, string? tokens, bool tls)
    {
        using var dir = new TempDir();
        using var authority = new TestAuthority(dir.Path, "ca");
        IssuedCertificate issued = authority.Issue("server");
        string[] certificate = tls ? ["--cert-file", issued.CertificatePath, "--key-file", issued.KeyPath] : [];
        var trust = ClientTls.Load("", "", authority.Path, "", skipsVerification: false, isDefault: true);
        string secret = Path.Combine(dir.Path, "jwt.key");
        await File.WriteAllTextAsync(secret, RandomNumberGenerator.GetHexString(32));
        string[] jwt = tokens == "jwt" ? [$"--auth-token=jwt,priv-key={secret},sign-method=HS256,ttl=20s"] : [];
        await using var cluster = await ThreeNodeCluster.StartAsync(
            kind,
            settings => settings with { ClientTls = tls ? trust.OptionsFor("127.0.0.1") : null },
            [GuardedServer.CheapHashes, "--enable-v2=true", .. certificate, .. jwt]);
        await using DashboardProcess? beside = kind == ServerKind.Etcd || tls
            ? await DashboardProcess.StartAsync(
                cluster.Members[0].Settings.ClientUrl, tls ? ["--cacert", authority.Path, .. certificate] : [])
            : null;
        if (tokens is not null)
        {
            await using EtcdChannel channel = await cluster.Members[0].ConnectAsync();
            await GuardedServer.EnableAsync(channel);
        }

        string address = beside?.Address ?? cluster.Members[0].Endpoint;
        string? only = Environment.GetEnvironmentVariable("ACTOR_ETCD_SPECS_CONDITION");
        Condition[] conditions = only is null ? Enum.GetValues<Condition>() : [Enum.Parse<Condition>(only)];
        foreach (Condition condition in conditions)
        {
            var round = new Round(cluster, condition, hasUsers: tokens is not null, async path =>
            {
                IPage tab = await browser.OpenTabAsync(address, path, tls ? "https" : "http");
                await tab.AddLocatorHandlerAsync(tab.SignInPrompt(), () => tab.SignInAsync());
                return tab;
            });
            output.WriteLine($"{condition}");
            await round.RunAsync();
            await browser.CloseTabsAsync();
        }

        Assert.Empty(browser.Faults);
    }

    private sealed class Round(
        ThreeNodeCluster cluster, Condition condition, bool hasUsers, Func<string, Task<IPage>> open)
    {
        private readonly string _at = $"/{condition}/";
        private readonly string _role = $"role-{condition}";

        public async Task RunAsync()
        {
            var (lease, holder, old) = await FillAsync();
            IPage members = await OpenAsync("", "Raft term");
            IPage live = await OpenAsync($"watch?prefix={_at}seen", "Watching for changes.");
            IPage locks = await OpenAsync("locks", $"{_at}lock");
            IPage leases = await OpenAsync("leases", $"{_at}leased");
            IPage charts = await OpenAsync("charts", "Leader changes");
            IPage edit = await OpenAsync($"key?k={_at}edited", "Modified at");
            await edit.EditAsync("mine");
            IPage tree = await AskAsync($"keys?prefix={_at}tree/", "Delete these keys\u2026", "Delete 1 key");
            await tree.Question().GetByRole(AriaRole.Textbox).FillAsync("1");
            IPage delete = await AskAsync($"key?k={_at}deleted", "Delete\u2026", "Delete");
            IPage restore = await AskAsync($"key?k={_at}restored&rev={old}", "Restore this version\u2026", "Restore");
            IPage revoke = await AskAsync($"leases?id={lease:x}", $"Revoke {lease:x}", "Revoke");
            IPage users = await AskAsync("access", $"Delete {_role}", "Delete");

            await HappenAsync(lease, holder, [live, locks, leases, edit], revoke);

            await live.Locator("tbody tr", new() { HasTextRegex = new($"{_at}seen|Gap") }).First.WaitForAsync();
            await Expect(locks.Locator("section", new() { HasText = $"{_at}lock" }))
                .Not.ToContainTextAsync($"{holder:x}");
            await leases.ShowsAsync($"{_at}seen");
            await Expect(members.Locator(".members .badge:not(.bad)", new() { HasTextRegex = new("Leader|Follower") }))
                .ToHaveCountAsync(3);
            foreach (IPage page in (IPage[])[members, live, locks, leases, charts, edit])
            {
                await Expect(page.Locator(".fault")).ToHaveCountAsync(0);
            }

            await edit.Button("Save").ClickAsync();
            if (condition == Condition.ConcurrentWriter)
            {
                await edit.Button("Overwrite").ClickAsync();
            }

            await edit.ShowsAsync("Saved");
            await ConfirmAsync(tree, "deleted");
            await ConfirmAsync(delete, "Deleted");
            await ConfirmAsync(restore, "Restored");
            await ConfirmAsync(revoke, "Revoked");
            await ConfirmAsync(users, "Done");
            await Expect(delete.Versions()).ToHaveCountAsync(condition == Condition.ConcurrentWriter ? 3 : 2);

            await using OtherClient store = await ConnectAsync();
            string[] keys = ["edited", "restored", "deleted", "tree/a", "leased"];
            string?[] expected = ["mine", "old", null, null, null];
            Assert.Equal(expected, await Task.WhenAll(keys.Select(key => store.ValueAsync(_at + key))));
            Assert.DoesNotContain(_role, (await store.Channel.UntilDoneAsync(AuthMethods.RoleList, new())).Roles);
        }

        private Task<OtherClient> ConnectAsync() => OtherClient.ConnectAsync(cluster.Members[1], hasUsers);

        private async Task<(long Lease, long Holder, long Old)> FillAsync()
        {
            await using (OtherClient admin = await ConnectAsync())
            {
                await admin.Channel.UntilDoneAsync(AuthMethods.RoleAdd, new AuthRoleAddRequest { Name = _role });
            }

            await using OtherClient other = await ConnectAsync();
            long old = await other.PutAsync($"{_at}restored", "old");
            await PutAllAsync(other, "1", "edited", "restored", "deleted", "tree/a");
            long holder = await other.QueueAsync($"{_at}lock");
            await other.QueueAsync($"{_at}lock");
            return (await other.GrantAsync($"{_at}leased"), holder, old);
        }

        private async Task PutAllAsync(OtherClient other, string value, params string[] keys)
        {
            foreach (string key in keys)
            {
                await other.PutAsync(_at + key, value);
            }
        }

        private async Task HappenAsync(long lease, long holder, IPage[] livePages, IPage revoke)
        {
            MemberProcess[] others = [.. cluster.Members.Skip(1)];
            switch (condition)
            {
                case Condition.OwnMemberRestarts:
                    await cluster.Members[0].KillAsync();
                    await AllFailAsync(livePages);
                    break;
                case Condition.OtherMembersRestart:
                    foreach (MemberProcess member in others)
                    {
                        await member.TerminateAsync();
                        await member.StartAndWaitAsync();
                    }

                    break;
                case Condition.NoQuorum:
                    await Task.WhenAll(others.Select(static member => member.KillAsync()));
                    await AllFailAsync(livePages);
                    await cluster.StartAllAsync();
                    break;
            }

            await using (OtherClient other = await ConnectAsync())
            {
                await other.GrantAsync($"{_at}seen");
                await other.RevokeAsync(holder);
                if (condition is Condition.Compaction or Condition.OwnMemberRestarts)
                {
                    await other.CompactAsync();
                }
                else if (condition == Condition.ConcurrentWriter)
                {
                    await PutAllAsync(other, "theirs", "edited", "restored", "deleted", "tree/b");
                    await other.PutAsync($"{_at}attached", "", lease);
                    await other.Channel.UntilDoneAsync(
                        AuthMethods.RoleGrantPermission,
                        new() { Name = _role, Perm = GuardedServer.Prefix(_at, default) });
                }
            }

            await cluster.StartAllAsync();
            await Expect(revoke.Question().First).ToContainTextAsync("1 key will be deleted");
        }

        // A sign-in needs the quorum too, so a page whose token expires meanwhile waits at its prompt.
        private static Task AllFailAsync(IPage[] pages) => Task.WhenAll(pages.Select(static async page =>
        {
            await page.RemoveLocatorHandlerAsync(page.SignInPrompt());
            await page.Locator(".fault").Or(page.SignInPrompt()).First.WaitForAsync();
            await Expect(page.Locator(".empty")).ToHaveCountAsync(0);
            await page.AddLocatorHandlerAsync(page.SignInPrompt(), () => page.SignInAsync());
        }));

        private async Task<IPage> OpenAsync(string path, string text)
        {
            IPage page = await open(path);
            await page.ShowsAsync(text);
            return page;
        }

        private async Task<IPage> AskAsync(string path, string button, string confirmation)
        {
            IPage page = await open(path);
            await page.Button(button).ClickAsync();
            await Expect(page.Question().Button(confirmation)).ToBeVisibleAsync();
            return page;
        }

        private async Task ConfirmAsync(IPage page, string notice)
        {
            ILocator confirm = page.Locator("dialog:not([data-stays]) [type=submit]");
            await confirm.ClickAsync();
            if (condition == Condition.ConcurrentWriter)
            {
                await page.ShowsAsync("This has changed meanwhile, so nothing was done.");
                foreach (ILocator number in await page.Locator("dialog [name=number]").AllAsync())
                {
                    await number.FillAsync("2");
                }

                await confirm.ClickAsync();
            }

            // A revocation cannot be made conditional, so the page does not repeat it by itself after a sign-in.
            ILocator again = page.GetByText("you had to sign in first; confirm again");
            await Expect(page.Locator("#notices").GetByText(notice).Or(again).First).ToBeVisibleAsync();
            if (await again.IsVisibleAsync())
            {
                await confirm.ClickAsync();
            }

            await Expect(page.Locator("#notices")).ToContainTextAsync(notice);
        }
    }
}
