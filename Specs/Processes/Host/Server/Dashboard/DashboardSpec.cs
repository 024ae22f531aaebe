using System.Text.RegularExpressions;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Deque.AxeCore.Commons;
using Google.Protobuf;
using Microsoft.Playwright;
using Xunit;
using static Microsoft.Playwright.Assertions;

namespace ActorEtcd.Specs.Processes.Host.Server.Dashboard;

/// <summary>Drives the dashboard in a real browser while other clients change the same keys.</summary>
public abstract partial class DashboardSpec(Browser browser, Desk desk) : IClassFixture<Browser>
{
    /// <summary>Resolves when the page starts to change.</summary>
    private const string GoTo = """
        hash => new Promise(done => {
          if (location.hash === hash) {
            done();
            return;
          }
          addEventListener('hashchange', () => done(), { once: true });
          location.hash = hash;
        })
        """;

    /// <summary>Runs all axe rules in the light theme, and only the contrast rule in the dark theme.</summary>
    private const string FindFaults = """
        async () => {
          const found = [];
          for (const [theme, rules] of [['light', {}], ['dark', { runOnly: ['color-contrast'] }]]) {
            document.documentElement.dataset.theme = theme;
            const { violations } = await axe.run(document, { resultTypes: ['violations'], ...rules });
            found.push(...violations.flatMap(({ help, nodes }) => nodes.map(({ html }) => `${theme}: ${help}: ${html}`)));
          }
          return found;
        }
        """;

    private static readonly string[] Pages = ["", "keys", "keys?view=list", "key?k=/axe/json", "watch", "leases", "locks", "access", "usage", "charts", "v2"];

    private string Address => desk.Address;

    private OtherClient Other => new(desk.Server.Channel);

    [BrowserFact]
    public async Task Names_and_values_stay_text_whatever_they_contain()
    {
        const string Name = "/text/<img src=x onerror=alert(1)>";
        IPage page = await browser.OpenAsync(Address, "key?new=1");
        await page.GetByLabel("Key", new() { Exact = true }).FillAsync(Name);
        await page.GetByLabel("Value").FillAsync("<script>alert(1)</script>");
        await page.GetByRole(AriaRole.Button, new() { Name = "Create" }).ClickAsync();
        await Expect(page.GetByRole(AriaRole.Heading, new() { Level = 1 })).ToHaveTextAsync(Name);
        await Expect(page.Locator("pre.value")).ToHaveTextAsync("<script>alert(1)</script>");
        Assert.Equal("<script>alert(1)</script>", await ValueAsync(Name));
        await page.GotoAsync($"http://{Address}/dashboard/#/keys?prefix=/text/");
        await Expect(page.GetByRole(AriaRole.Link, new() { Name = Name["/text/".Length..] })).ToBeVisibleAsync();
        Assert.Empty(browser.Faults);
    }

    [BrowserFact]
    public async Task Usage_drills_down_by_prefix_or_says_that_etcd_lacks_it()
    {
        const string Name = "/usage/<img src=x onerror=alert(1)>/";
        await PutAsync(Name + "a", "1");
        await PutAsync(Name + "b", "2");
        await PutAsync("/usage/other/c", new string('v', 200));
        IPage page = await browser.OpenAsync(Address, "usage?prefix=/usage/");
        if (desk is not Desk.AtMember)
        {
            await Expect(page.GetByText("This cluster does not report usage.")).ToBeVisibleAsync();
            return;
        }

        await desk.Server.Channel.UntilDoneAsync(QuotaMethods.Set, new() { Prefix = ByteString.CopyFromUtf8("/usage/"), MaxKeys = 4 });
        await Expect(page.Locator("[aria-label=Quotas] td[data-name=Keys]")).ToHaveTextAsync("3 of 4");
        await page.GetByRole(AriaRole.Link, new() { Name = Name, Exact = true }).ClickAsync();
        await Expect(page.GetByRole(AriaRole.Link, new() { Name = Name + "b", Exact = true })).ToBeVisibleAsync();
        await Expect(page.Locator("tr.total td[data-name=Keys]")).ToHaveTextAsync("2");

        await page.EvaluateAsync(GoTo, "#/");
        Assert.InRange(await page.Locator(".members meter").EvaluateAsync<double>("bar => bar.value / bar.max"), 1e-12, 0.1);
        Assert.Empty(browser.Faults);
    }

    [BrowserFact]
    public async Task Concurrent_change_is_shown_before_it_is_overwritten()
    {
        await PutAsync("/edit/limit", "10");
        IPage page = await browser.OpenAsync(Address, "key?k=/edit/limit");
        await page.GetByRole(AriaRole.Button, new() { Name = "Edit" }).ClickAsync();
        await PutAsync("/edit/limit", "theirs");
        await page.GetByLabel("Value").FillAsync("mine");
        await page.GetByRole(AriaRole.Button, new() { Name = "Save", Exact = true }).ClickAsync();
        await Expect(page.GetByText("Another client has modified this key")).ToBeVisibleAsync();
        await Expect(page.Locator(".diff .old")).ToContainTextAsync("theirs");
        Assert.Equal("theirs", await ValueAsync("/edit/limit"));
        await page.GetByRole(AriaRole.Button, new() { Name = "Overwrite" }).ClickAsync();
        await Expect(page.Locator("pre.value")).ToHaveTextAsync("mine");
        Assert.Equal("mine", await ValueAsync("/edit/limit"));
    }

    [BrowserFact]
    public async Task Old_value_comes_back_from_the_history()
    {
        await PutAsync("/history/config", """{"id":12345678901234567890,"on":true}""");
        await PutAsync("/history/config", """{"id":12345678901234567890,"on":false}""");
        IPage page = await browser.OpenAsync(Address, "key?k=/history/config");
        await page.GetByRole(AriaRole.Button, new() { Name = "What changed" }).First.ClickAsync();
        await Expect(page.Locator(".diff .new")).ToContainTextAsync("\"on\": false");
        await page.GetByRole(AriaRole.Region, new() { Name = "Versions" }).GetByRole(AriaRole.Link).Last.ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Restore this version" }).ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Restore", Exact = true }).ClickAsync();
        await Expect(page.GetByText("Restored", new() { Exact = true })).ToBeVisibleAsync();
        Assert.Equal("""{"id":12345678901234567890,"on":true}""", await ValueAsync("/history/config"));
    }

    [BrowserFact]
    public async Task Invalid_json_is_not_saved_as_json()
    {
        await PutAsync("/json/a", "{}");
        IPage page = await browser.OpenAsync(Address, "key?k=/json/a");
        await page.GetByRole(AriaRole.Button, new() { Name = "Edit" }).ClickAsync();
        await page.GetByLabel("Value").FillAsync("""{"a":""");
        await page.GetByRole(AriaRole.Button, new() { Name = "Save", Exact = true }).ClickAsync();
        await Expect(page.GetByText("Invalid JSON")).ToBeVisibleAsync();
        Assert.Equal("{}", await ValueAsync("/json/a"));
        await page.GetByLabel("Validate as").SelectOptionAsync("text");
        await page.GetByRole(AriaRole.Button, new() { Name = "Save", Exact = true }).ClickAsync();
        await Expect(page.Locator("pre.value")).ToHaveTextAsync("""{"a":""");
    }

    [BrowserFact]
    public async Task Keys_are_found_by_prefix_and_by_range_page_by_page()
    {
        foreach (int number in Enumerable.Range(100, 120))
        {
            await PutAsync($"/found/{number}", "");
        }

        IPage page = await browser.OpenAsync(Address, "keys");
        ILocator rows = page.Locator("tbody tr");
        await page.GetByLabel("Key prefix").FillAsync("/found/20");
        await page.Keyboard.PressAsync("Enter");
        await Expect(rows).ToHaveCountAsync(10);
        await page.GetByText("Range", new() { Exact = true }).ClickAsync();
        await page.GetByLabel("from").FillAsync("/found/110");
        await page.GetByLabel("to (exclusive)").FillAsync("/found/215");
        await page.Keyboard.PressAsync("Enter");
        await Expect(page.GetByText("105 keys")).ToBeVisibleAsync();
        await Expect(rows).ToHaveCountAsync(100);
        await page.GetByRole(AriaRole.Button, new() { Name = "Show more" }).ClickAsync();
        await Expect(rows).ToHaveCountAsync(105);
        await Expect(rows.Last).ToContainTextAsync("/found/214");
    }

    [BrowserFact]
    public async Task Prefix_is_deleted_after_it_has_been_shown_what_goes()
    {
        await PutAsync("/old/a", "1");
        await PutAsync("/old/b/c", "2");
        await PutAsync("/older", "3");
        IPage page = await browser.OpenAsync(Address, "keys?prefix=/old/");
        await page.GetByRole(AriaRole.Button, new() { Name = "Delete these keys" }).ClickAsync();
        ILocator question = page.GetByRole(AriaRole.Dialog);
        await Expect(question.GetByText("/old/b/c")).ToBeVisibleAsync();
        await question.GetByRole(AriaRole.Textbox).FillAsync("2");
        await question.GetByRole(AriaRole.Button, new() { Name = "Delete 2 keys" }).ClickAsync();
        await Expect(page.GetByText("No keys found.")).ToBeVisibleAsync();
        Assert.Null(await ValueAsync("/old/a"));
        Assert.Equal("3", await ValueAsync("/older"));
    }

    [BrowserFact]
    public async Task Changes_below_a_prefix_show_as_they_happen()
    {
        IPage page = await browser.OpenAsync(Address, "watch?prefix=/live/");
        await page.ShowsAsync("Watching for changes.");
        await PutAsync("/live/door", "open");
        await PutAsync("/elsewhere", "x");
        await PutAsync("/live/door", "shut");
        ILocator rows = page.Locator("tbody tr");
        await Expect(rows).ToHaveCountAsync(2);
        await Expect(rows.First).ToContainTextAsync("shut");
    }

    [BrowserFact]
    public async Task Holder_of_a_lock_is_named_until_the_lock_is_taken_away()
    {
        long first = await Other.GrantAsync();
        long second = await Other.GrantAsync();
        await PutAsync("deploy/2024", "data", second);
        await PutAsync($"deploy/{first:x}", "", first);
        await PutAsync($"deploy/{second:x}", "", second);
        IPage page = await browser.OpenAsync(Address, "locks");
        ILocator queue = page.Locator("section", new() { HasText = "deploy" }).GetByRole(AriaRole.Listitem);
        await Expect(queue.First).ToContainTextAsync($"{first:x}");
        await Expect(queue).ToHaveCountAsync(2);
        await queue.First.GetByRole(AriaRole.Button).ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Revoke", Exact = true }).ClickAsync();
        await Expect(queue).ToHaveCountAsync(1);
        await Expect(queue.First).ToContainTextAsync("lock holder");
        await Expect(queue.First).ToContainTextAsync($"{second:x}");
    }

    [BrowserFact]
    public async Task Lease_is_granted_holds_a_key_and_takes_it_along()
    {
        IPage page = await browser.OpenAsync(Address, "leases");
        await page.GetByRole(AriaRole.Button, new() { Name = "Grant a lease" }).ClickAsync();
        await page.GetByLabel("TTL in seconds").FillAsync("600");
        await page.GetByRole(AriaRole.Button, new() { Name = "Grant", Exact = true }).ClickAsync();
        await Expect(page).ToHaveURLAsync(new Regex("id=[0-9a-f]+"));
        string lease = page.Url.Split("id=")[1];

        await page.GotoAsync($"http://{Address}/dashboard/#/key?new=1&k=/leased/door");
        await page.GetByLabel("Value").FillAsync("open");
        await page.GetByLabel("Lease").FillAsync(lease);
        await page.GetByRole(AriaRole.Button, new() { Name = "Create" }).ClickAsync();
        await Expect(page.Locator("pre.value")).ToHaveTextAsync("open");

        await page.GetByRole(AriaRole.Link, new() { Name = lease }).ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Renew" }).ClickAsync();
        await Expect(page.GetByText("Renewed for 10 min")).ToBeVisibleAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = $"Revoke {lease}" }).ClickAsync();
        await Expect(page.GetByRole(AriaRole.Dialog).GetByText("/leased/door")).ToBeVisibleAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Revoke", Exact = true }).ClickAsync();
        await Expect(page.GetByText("This lease does not exist or has expired.")).ToBeVisibleAsync();
        Assert.Null(await ValueAsync("/leased/door"));
    }

    [BrowserFact]
    public async Task Store_is_compacted_and_defragmented_and_takes_writes_again_after_an_alarm()
    {
        long old = await PutAsync("/compacted", "1");
        await PutAsync("/compacted", "2");
        IPage page = await browser.OpenAsync(Address);
        await ConfirmAsync(page, "Compact\u2026", "Compact");
        await Expect(page.GetByText("The history is compacted")).ToBeVisibleAsync();
        var question = new RangeRequest { Key = ByteString.CopyFromUtf8("/compacted"), Revision = old };
        Assert.Contains("compacted", (await Assert.ThrowsAsync<GrpcCallException>(
            async () => await desk.Server.Channel.UnaryAsync(EtcdMethods.Range, question, TimeSpan.FromSeconds(60)))).Detail, StringComparison.Ordinal);

        await ConfirmAsync(page, "Defragment\u2026", "Defragment");
        await Expect(page.GetByText("default is defragmented")).ToBeVisibleAsync();

        StatusResponse status = await desk.Server.Channel.UntilDoneAsync(EtcdMethods.Status, new StatusRequest());
        var alarm = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, MemberID = status.Header.MemberId, Alarm = AlarmType.Nospace };
        await desk.Server.Channel.UntilDoneAsync(EtcdMethods.Alarm, alarm);
        await Expect(page.GetByText("NOSPACE on default.")).ToBeVisibleAsync();

        // Deleting keys is the way out of a full store.
        IPage keys = await browser.OpenTabAsync(Address, "keys?prefix=/compacted");
        await keys.Button("Delete these keys\u2026").ClickAsync();
        await keys.Question().GetByRole(AriaRole.Textbox).FillAsync("1");
        await keys.Button("Delete 1 key").ClickAsync();
        await keys.ShowsAsync("1 key deleted");

        alarm.MemberID = 7_770_000_042_000_000_001;
        await desk.Server.Channel.UntilDoneAsync(EtcdMethods.Alarm, alarm);
        await Expect(page.GetByText("A standby has fenced this cluster")).ToBeVisibleAsync();
        await ConfirmAsync(page, "Disarm alarms\u2026", "Disarm");
        await Expect(page.GetByText("The cluster is healthy")).ToBeVisibleAsync();
        await PutAsync("/compacted", "3");
    }

    [BrowserFact]
    public async Task Snapshot_arrives_as_a_file()
    {
        await PutAsync("/saved", "1");
        IPage page = await browser.OpenAsync(Address);
        await page.GetByRole(AriaRole.Button, new() { Name = "Save a snapshot" }).ClickAsync();
        IDownload download = await page.RunAndWaitForDownloadAsync(() => page.GetByRole(AriaRole.Button, new() { Name = "Download" }).ClickAsync());
        EtcdctlResult status = await Etcdctl.RunAsync(Address, "snapshot", "status", await download.PathAsync());
        Assert.True(status.ExitCode == 0, status.All);
    }

    [BrowserFact]
    public async Task Keys_of_v2_are_created_edited_and_deleted()
    {
        IPage page = await browser.OpenAsync(Address, "v2");
        await page.GetByRole(AriaRole.Button, new() { Name = "Create a key" }).ClickAsync();
        await page.GetByLabel("Name").FillAsync("house/door");
        await page.GetByLabel("Value").FillAsync("open");
        await page.GetByRole(AriaRole.Button, new() { Name = "Create", Exact = true }).ClickAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "house/" }).ClickAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "door", Exact = true }).ClickAsync();
        await Expect(page.Locator("pre.value")).ToHaveTextAsync("open");
        await page.GetByRole(AriaRole.Button, new() { Name = "Edit" }).ClickAsync();
        await page.GetByLabel("Value").FillAsync("shut");
        await page.GetByRole(AriaRole.Button, new() { Name = "Save" }).ClickAsync();
        await Expect(page.Locator("pre.value")).ToHaveTextAsync("shut");
        await ConfirmAsync(page, "Delete\u2026", "Delete");
        await Expect(page.GetByText("No keys are listed here.")).ToBeVisibleAsync();
    }

    [BrowserFact]
    public async Task Every_page_serves_screen_readers_and_narrow_screens()
    {
        // Short runs check each page once, against either ActorEtcd or etcd.
        bool isHere = desk is Desk.AtMember;
        await PutAsync("/axe/json", """{"a":[1,2,{"b":null}]}""");
        IPage page = await browser.OpenAsync(Address, width: 390);
        await page.EvaluateAsync(new BundledAxeScriptProvider().GetScript());
        foreach (string path in Pages.Where((_, i) => SpecEnvironment.IsLong || i / 2 % 2 == 0 == isHere))
        {
            await page.EvaluateAsync(GoTo, $"#/{path}");
            await Expect(page.Locator("main[aria-busy=false] h1")).ToBeVisibleAsync();
            Assert.True(await page.EvaluateAsync<bool>("document.documentElement.scrollWidth <= innerWidth"), $"/{path} is wider than the screen");
            string[] faults = await page.EvaluateAsync<string[]>(FindFaults);
            Assert.True(faults.Length == 0, $"/{path} {string.Join('\n', faults)}");
        }
    }

    /// <summary>Clicks a button and confirms its dialog.</summary>
    private static async Task ConfirmAsync(IPage page, string button, string confirmation)
    {
        await page.GetByRole(AriaRole.Button, new() { Name = button, Exact = true }).First.ClickAsync();
        await page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = confirmation, Exact = true }).ClickAsync();
    }

    private Task<long> PutAsync(string key, string value, long lease = 0) => Other.PutAsync(key, value, lease);

    private Task<string?> ValueAsync(string key) => Other.ValueAsync(key);
}
