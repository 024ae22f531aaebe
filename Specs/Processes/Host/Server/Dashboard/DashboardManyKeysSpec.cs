using System.Diagnostics;
using System.Globalization;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Microsoft.Playwright;
using Xunit;
using static Microsoft.Playwright.Assertions;

namespace ActorEtcd.Specs.Processes.Host.Server.Dashboard;

/// <summary>A store of a million keys; in the short form, of a hundred thousand.</summary>
[Collection(AloneCollection.Name)]
[Trait("Category", "Long")]
public sealed class DashboardManyKeysSpec(Browser browser) : IClassFixture<Browser>
{
    private const int KeysAtOnce = 10_000;
    private const int Attempts = 20;
    private const int Folders = 100;

    private static readonly int Keys = SpecEnvironment.Length(brief: 100_000, full: 1_000_000);
    private static readonly TimeSpan FirstPageWithin = TimeSpan.FromSeconds(1);

    [BrowserTheory]
    [InlineData(ServerKind.ActorEtcd)]
    [LongInlineData(ServerKind.Etcd)]
    public async Task First_page_of_keys_is_there_within_a_second(ServerKind kind)
    {
        await using SingleServer server = await SingleServer.StartAsync(kind, $"--max-txn-ops={KeysAtOnce}");
        await using DashboardProcess? beside = kind == ServerKind.Etcd ? await DashboardProcess.StartAsync(server.Process.Endpoint) : null;
        for (int from = 0; from < Keys; from += KeysAtOnce)
        {
            await server.Channel.UntilDoneAsync(EtcdMethods.Txn, new TxnRequest { Success = { Enumerable.Range(from, KeysAtOnce).Select(Put) } });
        }

        IPage page = await browser.OpenAsync(beside?.Address ?? server.Process.Endpoint, "keys");
        foreach (string path in (string[])["keys", "keys?view=list", "keys?prefix=/registry/pods/"])
        {
            // Take the best attempt, because other load on the machine delays some.
            TimeSpan best = TimeSpan.MaxValue;
            for (int attempt = 0; attempt < Attempts && best > FirstPageWithin; attempt++)
            {
                await page.GotoAsync("about:blank");
                long start = Stopwatch.GetTimestamp();
                await page.GotoAsync($"http://{beside?.Address ?? server.Process.Endpoint}/dashboard/#/{path}");
                await page.Locator("tbody tr").First.WaitForAsync();
                best = TimeSpan.FromTicks(Math.Min(best.Ticks, Stopwatch.GetElapsedTime(start).Ticks));
            }

            Assert.True(best <= FirstPageWithin, $"{path} took {best.TotalMilliseconds:F0} ms");
        }

        // Folders that take etcd longer to list load automatically.
        await Expect(page.Locator("tbody tr")).ToHaveCountAsync(Folders);

        string all = Keys.ToString("N0", CultureInfo.InvariantCulture).Replace(',', '\u202f');
        await page.GotoAsync($"http://{beside?.Address ?? server.Process.Endpoint}/dashboard/#/keys");
        await Expect(page.GetByRole(AriaRole.Status).GetByText($"{all} keys")).ToBeVisibleAsync();
    }

    private static RequestOp Put(int number) => new()
    {
        RequestPut = new PutRequest
        {
            Key = ByteString.CopyFromUtf8($"/registry/pods/{number % Folders:D2}/{number:D7}"),
            Value = ByteString.CopyFromUtf8("a value"),
        },
    };
}
