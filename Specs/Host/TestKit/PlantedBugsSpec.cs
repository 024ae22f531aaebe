using System.Collections.Concurrent;
using System.Diagnostics;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Xunit;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace ActorEtcd.Specs.Host.TestKit;

/// <summary>Measures the detection rates on the test kit's page. Ten clusters run at a time.</summary>
[Trait("Category", "Long")]
public sealed class PlantedBugsSpec(ITestOutputHelper output)
{
    [Theory]
    [InlineData(typeof(UnfencedLock))]
    [InlineData(typeof(DeafWorker))]
    [InlineData(typeof(RepeatedWrite))]
    [InlineData(typeof(LostUpdate))]
    [InlineData(typeof(StaleCache))]
    public async Task Default_schedule_finds_the_bug_within_a_minute_for_nine_seeds_of_ten(Type kind)
    {
        var times = await Task.WhenAll(Seeds().Select(async seed =>
        {
            var application = (PlantedApplication)Activator.CreateInstance(kind)!;
            application.IsWrong = true;
            await using var cluster = await PlantedApplication.StartAsync(seed, members: 3, clients: 0, application);
            using var minute = new CancellationTokenSource(TimeSpan.FromMinutes(1));
            var begun = Stopwatch.StartNew();
            var schedule = new EtcdFaultSchedule { AfterFault = () => application.CheckAsync(cluster) };
            var failure = await Record.ExceptionAsync(() => cluster.RunFaultsAsync(schedule, minute.Token));
            output.WriteLine(failure?.Message ?? $"seed {seed} passed");
            return failure?.InnerException is XunitException ? begun.Elapsed : default(TimeSpan?);
        }));

        var found = times.Count(static time => time is not null);
        output.WriteLine($"{kind.Name}: found for {found} of {times.Length} seeds, at the latest after {times.Max()}");
        Assert.InRange(found, 9, 10);
    }

    /// <summary>Some take the whole schedule, so they share their clusters. Each has its own keys and check.</summary>
    [Fact]
    public async Task Default_schedule_finds_each_further_bug_for_nine_seeds_of_ten()
    {
        var runs = await Task.WhenAll(Seeds().Select(async seed =>
        {
            var (all, times) = (Further(), new ConcurrentDictionary<Type, (int Round, TimeSpan Time)>());
            Array.ForEach(all, static one => one.IsWrong = true);
            await using var cluster = await PlantedApplication.StartAsync(seed, members: 3, clients: 0, all);
            var (begun, round) = (Stopwatch.StartNew(), 0);
            var report = await cluster.RunFaultsAsync(new() { AfterFault = CheckAllAsync });
            output.WriteLine(string.Join('\n', report.Prepend($"seed {seed}")));
            return times;

            async Task CheckAllAsync()
            {
                round++;
                foreach (var one in all.Where(one => !times.ContainsKey(one.GetType())))
                {
                    try
                    {
                        await one.CheckAsync(cluster);
                    }
                    catch (XunitException)
                    {
                        times[one.GetType()] = (round, begun.Elapsed);
                    }
                }
            }
        }));

        var found = runs.SelectMany(static times => times).ToLookup(static one => one.Key, static one => one.Value);
        foreach (var times in found)
        {
            var rounds = string.Join(' ', times.Select(static one => one.Round).Order());
            output.WriteLine($"{times.Key.Name}: found in the rounds {rounds}, by {times.Max(static one => one.Time)}");
        }

        Assert.All(Further(), one => Assert.InRange(found[one.GetType()].Count(), 9, 10));
    }

    [Fact]
    public async Task Default_schedule_fails_no_right_application_and_applies_no_refused_write()
    {
        var refusals = await Task.WhenAll(Seeds().Select(async seed =>
        {
            var writes = new RefusedWrites();
            PlantedApplication[] all =
            [
                new UnfencedLock(), new DeafWorker(), new RepeatedWrite(), new LostUpdate(), new StaleCache(), writes,
                .. Further(),
            ];
            await using var cluster = await PlantedApplication.StartAsync(seed, members: 3, clients: seed % 2, all);
            await cluster.RunFaultsAsync(
                new() { AfterFault = () => Task.WhenAll(all.Select(one => one.CheckAsync(cluster))) });
            return writes.Count;
        }));

        output.WriteLine($"checked {refusals.Sum()} refused writes");
        Assert.NotEqual(0, refusals.Sum());
    }

    private static PlantedApplication[] Further() =>
    [
        new HalfTransfer(), new RetriedHalfTransfer(), new SeparateOffset(), new LapsedRegistration(),
        new StaleRevocation(), new ReadThenWatch(), new EarlyReply(), new MissingSupervisor(), new StuckPager(),
        new EarlyDeletion(), new ForgottenOrders(),
    ];

    private IEnumerable<int> Seeds()
    {
        var first = SpecEnvironment.NextSeed();
        output.WriteLine($"ACTOR_ETCD_SPECS_SEED={first}");
        return Enumerable.Range(first, 10);
    }
}
