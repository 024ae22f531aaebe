using System.Diagnostics;
using System.Globalization;
using ActorEtcd.Specs.Processes.Host.Server;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Repo;

/// <summary>Uses the built sample as its page describes, through the gateway alone.</summary>
internal sealed class CartSample(ServerRun run, HttpClient gateway)
{
    public static async Task CheckAsync(string assembly)
    {
        using var data = new TempDir();
        var port = FreePorts.Consecutive(7);
        using var gateway = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        gateway.BaseAddress = new Uri($"http://127.0.0.1:{port}");
        await using var run = ServerRun.Start(
            new ProcessStartInfo("dotnet"), [assembly, $"--port={port}"], workingDirectory: data.Path);
        var sample = new CartSample(run, gateway);
        await sample.ChangeDiscountAsync(10);

        // Leadership passes on in turn, so a long run kills every instance.
        for (var round = 1; round <= SpecEnvironment.Length(brief: 1, full: 3); round++)
        {
            await sample.KillLeaderAsync();
            await sample.ChangeDiscountAsync(10 + round);
        }

        // This also waits for the instances, which share the launcher's output.
        Assert.Equal(0, await run.EndAsync());
    }

    private async Task ChangeDiscountAsync(int percent)
    {
        await UntilAsync("the write", async () =>
            (await gateway.PutAsync($"/discount/{percent}", content: null)).IsSuccessStatusCode);
        foreach (var instance in Enumerable.Range(1, 3))
        {
            var expected = $"cart-{instance}: the discount is {percent}%\n";
            await UntilAsync(expected, async () => await gateway.GetStringAsync("/") == expected);
        }
    }

    private async Task KillLeaderAsync()
    {
        var leader = string.Empty;
        await UntilAsync("a report", async () => (leader = await ReporterAsync()).Length > 0);
        var started = run.Output.Last(line => line.StartsWith($"{leader}: process ", StringComparison.Ordinal));
        using var process = Process.GetProcessById(int.Parse(started.Split()[^1], CultureInfo.InvariantCulture));
        process.Kill();

        // The dead instance is still registered.
        for (var request = 0; request < 20; request++)
        {
            Assert.Contains("the discount is", await gateway.GetStringAsync("/"), StringComparison.Ordinal);
        }

        await UntilAsync("a successor's report", async () => await ReporterAsync() != leader);
    }

    private async Task<string> ReporterAsync() => (await gateway.GetStringAsync("/stocktaking")).Split(':')[0].Trim();

    private async Task UntilAsync(string what, Func<Task<bool>> condition)
    {
        var failure = await Record.ExceptionAsync(() => Poll.UntilAsync(what, TimeSpan.FromMinutes(4), condition));
        Assert.True(failure is null, $"{failure?.Message}\n{run.Log}");
    }
}
