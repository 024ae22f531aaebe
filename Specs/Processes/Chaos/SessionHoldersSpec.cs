using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Chaos;

/// <summary>The mutual exclusion check, on real holders with and without a planted fault.</summary>
public sealed class SessionHoldersSpec
{
    [Theory]
    [InlineData(1, false)]
    [InlineData(100, true)]
    public async Task Partitioned_holder_overlaps_with_the_next_only_if_its_clock_is_too_slow(int slowdown, bool overlaps)
    {
        await using var server = await SingleServer.StartAsync(ServerKind.ActorEtcd);
        var log = new ChaosLog();
        await using (var holders = new SessionHolders([server.Process], tls: null, log, seed: 1, new SkewedClock(slowdown)))
        {
            await holders.UntilHeldAgainAsync(times: 3);
        }

        Assert.Equal(overlaps, ChaosChecks.Run([], log).Any(static violation => violation.StartsWith("two holders", StringComparison.Ordinal)));
    }
}
