using System.Diagnostics;
using ActorEtcd.Host.Tools.Bench;
using Xunit;

namespace ActorEtcd.Specs.Host.Tools.Cli;

public sealed class LoadRunSpec
{
    [Fact]
    public async Task Latency_of_a_paced_request_never_counts_from_after_it_is_sent()
    {
        var run = new LoadRun(BenchOptions.Parse(["put", "--rate", "2000"]));
        for (int number = 0; number < 200; number++)
        {
            Assert.InRange(await run.DueAsync(number), 0, Stopwatch.GetTimestamp());
        }
    }

    [Fact]
    public async Task Latency_of_an_overdue_request_counts_from_when_it_was_due()
    {
        var run = new LoadRun(BenchOptions.Parse(["put", "--rate", "100"]));
        await run.DueAsync(5);

        Assert.Equal(Stopwatch.Frequency / 100, await run.DueAsync(1) - await run.DueAsync(0));
    }
}
