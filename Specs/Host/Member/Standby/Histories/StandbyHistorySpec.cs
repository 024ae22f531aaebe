using ActorEtcd.Specs.Support;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Host.Member.Standby.Histories;

/// <summary>
/// The invariants of <c>docs/internals/standby.md</c> in generated histories. A failure names its seeds; <c>ACTOR_ETCD_SPECS_SEED</c> runs one
/// alone and prints its events.
/// </summary>
[Trait("Speed", "Slow")]
[Trait("Category", "Extended")]
public sealed class StandbyHistorySpec(ITestOutputHelper output)
{
    private const int NewSeeds = 0;

    [Theory]
    [InlineData(1, 100)]
    [InlineData(1324, 1)]
    [InlineData(2980, 1)]
    [LongInlineData(1000, 1000)]
    [LongInlineData(2000, 1000)]
    [LongInlineData(NewSeeds, 1000)]
    public Task Standby_in_generated_histories_equals_the_reference_or_says_that_it_does_not(int first, int count)
        => CheckAsync(SpecEnvironment.Seed is { } seed
            ? [seed]
            : [.. Enumerable.Range(first == NewSeeds ? Random.Shared.Next(1 << 30) : first, count)]);

    [Fact]
    public async Task Seed_gives_the_same_history_again()
    {
        using var dir = new TempDir();
        foreach (var seed in Enumerable.Range(1, 5))
        {
            Assert.Equal(TimesOf(await RunAsync(seed, dir)), TimesOf(await RunAsync(seed, dir)));
        }

        // The texts have random ids.
        static string[] TimesOf(StandbyHistory history) => [.. history.Log.Select(static line => line.Split(' ')[0])];
    }

    // Without the test's synchronization context, so that every continuation runs inline.
    private static Task<StandbyHistory> RunAsync(int seed, TempDir dir) => Task.Run(() =>
    {
        var history = new StandbyHistory(seed, dir.Path);
        history.Run();
        return history;
    });

    private async Task CheckAsync(int[] seeds)
    {
        using var dir = new TempDir();
        output.WriteLine($"seeds {seeds[0]} to {seeds[^1]}");
        var found = new List<(string Kind, int Seed, string Detail)>();
        foreach (var seed in seeds)
        {
            var history = await RunAsync(seed, dir);
            found.AddRange(history.Violations.Select(violation => (violation.Key, seed, violation.Value)));
            if (seeds.Length == 1)
            {
                history.Log.ForEach(output.WriteLine);
            }
        }

        var kinds = found.GroupBy(static violation => violation.Kind)
            .Select(static kind => $"{kind.Key}: {kind.Count()} seeds ({string.Join(' ', kind.Take(8).Select(static violation => violation.Seed))}): {kind.First().Detail}");
        Assert.True(found.Count == 0, string.Join('\n', kinds));
    }
}
