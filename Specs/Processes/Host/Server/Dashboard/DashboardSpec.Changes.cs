using System.Text.RegularExpressions;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using Google.Protobuf;
using Microsoft.Playwright;
using Xunit;
using static Microsoft.Playwright.Assertions;

namespace ActorEtcd.Specs.Processes.Host.Server.Dashboard;

/// <summary>Pages and questions stay true while the store changes under them.</summary>
public abstract partial class DashboardSpec
{
    private const string AskedAgain = "This has changed meanwhile, so nothing was done.";

    [BrowserFact]
    public async Task Force_release_names_all_keys_of_the_lease_and_asks_again_if_one_is_added()
    {
        long lease = await Other.QueueAsync("forced");
        IPage page = await browser.OpenAsync(Address, "locks");
        ILocator release = page.Locator("section", new() { HasText = "forced" }).GetByRole(AriaRole.Button);
        await Expect(release).ToBeVisibleAsync();
        await PutAsync("/forced/a", "1", lease);
        await release.ClickAsync();
        await page.ShowsAsync("2 keys will be deleted");

        await PutAsync("/forced/b", "2", lease);
        await page.Button("Revoke").ClickAsync();
        await page.ShowsAsync(AskedAgain);
        await Expect(page.Question()).ToContainTextAsync("/forced/b");
        Assert.Equal("1", await ValueAsync("/forced/a"));

        await page.Button("Revoke").ClickAsync();
        await page.ShowsAsync("Revoked");
        Assert.Null(await ValueAsync("/forced/b"));
    }

    [BrowserFact]
    public async Task Leases_and_locks_follow_the_store_and_count_down()
    {
        long holder = await Other.QueueAsync("followed");
        IPage leases = await browser.OpenAsync(Address, "leases");
        IPage locks = await browser.OpenTabAsync(Address, "locks");
        ILocator queue = locks.Locator("section", new() { HasText = "followed" }).GetByRole(AriaRole.Listitem);
        await Expect(queue).ToContainTextAsync($"{holder:x}");
        ILocator row = leases.Locator($"tr[data-key='{holder}']");
        ILocator time = row.Locator("[data-name='Expires in']");
        string first = (await time.TextContentAsync())!;

        long next = await Other.QueueAsync("followed");
        await PutAsync("/followed", "", holder);
        await Expect(row).ToContainTextAsync("/followed");
        await Expect(time).Not.ToHaveTextAsync(first);
        await Other.RevokeAsync(holder);

        await Expect(row).ToHaveCountAsync(0);
        await Expect(queue.First).ToContainTextAsync($"lock holder lease {next:x}");
    }

    [BrowserFact]
    public async Task Deletion_names_the_typed_prefix_and_spares_a_key_that_was_not_counted()
    {
        await PutAsync("/typed/a", "1");
        IPage page = await browser.OpenAsync(Address, "keys?from=/a&to=/z");
        await page.GetByLabel("Key prefix").FillAsync("/typed/");
        await page.Button("Delete these keys\u2026").ClickAsync();
        await page.ShowsAsync("All keys that begin with /typed/ will be deleted");

        await PutAsync("/typed/b", "2");
        await page.Question().GetByRole(AriaRole.Textbox).FillAsync("1");
        await page.Button("Delete 1 key").ClickAsync();
        await page.ShowsAsync(AskedAgain);
        await Expect(page.Button("Delete 2 keys")).ToBeVisibleAsync();
        Assert.Equal(("1", "2"), (await ValueAsync("/typed/a"), await ValueAsync("/typed/b")));
    }

    [BrowserFact]
    public async Task Slash_focuses_the_search_and_going_back_closes_a_question()
    {
        await PutAsync("/back/a", "1");
        IPage page = await browser.OpenAsync(Address, "watch");
        foreach (string path in (string[])["#/watch", "#/keys?prefix=/back/"])
        {
            await page.EvaluateAsync(GoTo, path);
            await Expect(page.Locator("main[aria-busy=false] h1")).ToBeVisibleAsync();
            await page.Keyboard.PressAsync("/");
            await Expect(page.GetByLabel("Key prefix")).ToBeFocusedAsync();
            Assert.Equal(path, await page.EvaluateAsync<string>("location.hash"));
        }

        await page.ShowsAsync("Read at");
        await page.Button("Delete these keys\u2026").ClickAsync();
        await Expect(page.Button("Delete 1 key")).ToBeVisibleAsync();
        await page.GoBackAsync();
        await Expect(page.Question()).ToHaveCountAsync(0);
    }

    [BrowserFact]
    public async Task Value_that_a_compaction_kept_is_restored_after_its_deletion()
    {
        long gone = await PutAsync("/kept", "first");
        await PutAsync("/kept", "second");
        IPage page = await browser.OpenAsync(Address, "key?k=/kept");
        await Expect(page.Versions()).ToHaveCountAsync(2);
        await Expect(page.Locator(".history")).Not.ToContainTextAsync("compacted");
        await Other.CompactAsync();
        await page.ShowsAsync("Older versions have been compacted.");

        await page.EvaluateAsync(GoTo, $"#/key?k=/kept&rev={gone}");
        await page.GetByRole(AriaRole.Link, new() { Name = "Show the latest" }).ClickAsync();
        await ConfirmAsync(page, "Delete\u2026", "Delete");
        await page.ShowsAsync("This key does not exist.");
        await Expect(page.Versions()).ToHaveCountAsync(2);
        await page.Versions().GetByRole(AriaRole.Link).ClickAsync();
        await ConfirmAsync(page, "Restore this version\u2026", "Restore");
        await page.ShowsAsync("Restored");
        Assert.Equal("second", await ValueAsync("/kept"));
    }

    [BrowserFact]
    public async Task Save_in_the_seventh_tab_after_a_compaction_adds_just_the_typed_letter()
    {
        await PutAsync("/tabs", "a\r\nb\r\n");
        await Other.CompactAsync();
        IPage page = await browser.OpenAsync(Address, "key?k=/tabs");
        for (int tab = 2; tab <= 7; tab++)
        {
            await Expect(page.Versions()).ToHaveCountAsync(1);
            page = await browser.OpenTabAsync(Address, "key?k=/tabs");
        }

        await page.Button("Edit").ClickAsync();
        await page.Editor().PressAsync("Control+End");
        await page.Editor().PressAsync("c");
        await page.Button("Save").ClickAsync();
        await Expect(page.Versions()).ToHaveCountAsync(2);
        Assert.Equal("a\r\nb\r\nc", await ValueAsync("/tabs"));
    }

    [BrowserFact]
    public async Task Unsaved_text_survives_a_change_of_the_key_and_is_left_only_after_a_question()
    {
        await PutAsync("/unsaved", "1");
        IPage page = await browser.OpenAsync(Address, "key?k=/unsaved");
        await page.EditAsync("mine");
        await PutAsync("/unsaved", "2");
        await page.ShowsAsync("The key has changed since you began to edit.");

        await page.EvaluateAsync("() => { window.confirm = () => { window.wasAsked = true; return false; }; }");
        await page.Versions().GetByRole(AriaRole.Link).First.ClickAsync();
        await page.EvaluateAsync(
            "new Promise(done => window.wasAsked ? done() : addEventListener('hashchange', done))");
        await Expect(page.Editor()).ToHaveValueAsync("mine");
        Assert.Equal("#/key?k=/unsaved", await page.EvaluateAsync<string>("location.hash"));
    }

    [BrowserFact]
    public async Task Live_says_what_it_drops_and_whether_it_is_paused_and_keeps_the_time_of_held_changes()
    {
        IPage page = await browser.OpenAsync(Address, "watch?prefix=/paused/");
        await page.ShowsAsync("Watching for changes.");
        await page.Button("Pause").ClickAsync();
        foreach (int[] numbers in Enumerable.Range(0, 501).Chunk(100))
        {
            var puts = numbers.Select(static number
                => new PutRequest { Key = ByteString.CopyFromUtf8($"/paused/{number}") });
            var all = new TxnRequest { Success = { puts.Select(static put => new RequestOp { RequestPut = put }) } };
            await Other.Channel.UntilDoneAsync(EtcdMethods.Txn, all);
        }

        await page.ShowsAsync("501 changes so far; only the newest 500 are kept; paused");
        double resumed = await page.EvaluateAsync<double>("Date.now()");
        await page.Button("Resume").ClickAsync();

        await Expect(page.Locator("tbody tr")).ToHaveCountAsync(500);
        await Expect(page.GetByText("changes so far")).Not.ToContainTextAsync("paused");
        ILocator seen = page.Locator("tbody time").First;
        Assert.InRange(await seen.EvaluateAsync<double>("at => Date.parse(at.dateTime)"), 0, resumed);
    }

    [BrowserFact]
    public async Task Key_of_v2_keeps_its_expiry_through_an_edit()
    {
        IPage page = await browser.OpenAsync(Address, "leases");
        string url = $"http://{desk.Server.Process.Endpoint}/v2/keys/expiring";
        await page.APIRequest.PutAsync($"{url}?value=1&ttl=3600");
        await page.EvaluateAsync(GoTo, "#/v2?path=/expiring");
        await page.Button("Edit\u2026").ClickAsync();
        await page.Question().GetByLabel("Value").FillAsync("2");
        await page.Button("Save").ClickAsync();
        await Expect(page.Locator("pre.value")).ToHaveTextAsync("2");

        var node = (await (await page.APIRequest.DeleteAsync(url)).JsonAsync())!.Value.GetProperty("prevNode");
        Assert.InRange(node.GetProperty("ttl").GetInt32(), 3000, 3600);
    }

    [BrowserFact]
    public async Task Deletion_that_was_sent_to_a_stalled_member_offers_no_cancel_and_reports_its_end()
    {
        await PutAsync("/stalled", "1");
        IPage page = await browser.OpenAsync(Address, "key?k=/stalled");
        await page.Button("Delete\u2026").ClickAsync();
        await Expect(page.Button("Delete")).ToBeVisibleAsync();
        desk.Server.Process.Pause();
        try
        {
            await page.Button("Delete").ClickAsync();
            await Expect(page.Question()).ToContainTextAsync("has been sent");
            await page.Button("Close").ClickAsync();
            await Expect(page.Locator("#notices")).ToContainTextAsync("cannot be cancelled");
        }
        finally
        {
            desk.Server.Process.Resume();
        }

        await Expect(page.Locator("#notices")).ToContainTextAsync("Deleted");
    }

    [BrowserFact]
    public async Task Action_that_failed_halfway_is_not_called_undone_and_refreshes_its_page()
    {
        IPage page = await browser.OpenAsync(Address, "v2");
        await page.APIRequest.PutAsync($"http://{desk.Server.Process.Endpoint}/v2/keys/lost/a?value=1");
        await page.APIRequest.PutAsync($"http://{desk.Server.Process.Endpoint}/v2/keys/lost/b?value=1");
        await page.EvaluateAsync(GoTo, "#/v2?path=/lost");
        await page.RouteAsync(new Regex("/lost/b"), static route => route.AbortAsync(), new() { Times = 1 });
        await ConfirmAsync(page, "Delete this folder\u2026", "Delete");
        await page.ShowsAsync("may or may not have been made");
        await page.Button("Delete").ClickAsync();
        await page.ShowsAsync("possibly through the attempt that failed");
        await page.Button("Cancel").ClickAsync();
        await Expect(page.Locator("tbody th")).ToHaveTextAsync(["b"]);
        await page.APIRequest.DeleteAsync($"http://{desk.Server.Process.Endpoint}/v2/keys/lost?recursive=true");
    }

    [BrowserFact]
    public async Task Page_whose_refresh_hangs_says_how_old_it_is()
    {
        IPage page = await browser.OpenAsync(Address, "locks");
        await Expect(page.Locator("main[aria-busy=false] h1")).ToBeVisibleAsync();
        desk.Server.Process.Pause();
        try
        {
            await page.ShowsAsync("This page has not been updated since");
        }
        finally
        {
            desk.Server.Process.Resume();
        }

        await Expect(page.GetByText("This page has not been updated since")).ToHaveCountAsync(0);
    }
}
