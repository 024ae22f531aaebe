using System.Text.RegularExpressions;
using ActorEtcd.Specs.Processes.Chaos.Faults;
using ActorEtcd.Specs.Processes.Chaos.Machines;
using ActorEtcd.Specs.Support;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Processes.Chaos.Races;

/// <summary>Chaos runs whose threads pause at handovers, and planted races that show what the pauses find.</summary>
public sealed partial class RaceSpec(ITestOutputHelper output) : IDisposable
{
    private const int RunsAtOnce = 2;

    private readonly TempDir _dir = new();

    private static int Runs => ChaosSpec.Number("RUNS") ?? 8;

    [LongFact]
    public async Task Cluster_whose_threads_pause_keeps_its_promises()
    {
        using var program = new WovenProgram();
        int seed = SpecEnvironment.NextSeed();
        var settings = new ChaosSettings
        {
            Seed = seed,
            Length = TimeSpan.FromSeconds(ChaosSpec.Number("SECONDS") ?? 60),

            // The JIT build needs more CPU time to start than a quota leaves it.
            Machine = ChaosMachine.Draw(seed).Mild(),
            MemberArguments = [.. SmallSegments()],
            HasBursts = true,
            MemberFaults = ChaosSpec.Kills,
            LinkFaults = ChaosSpec.Links,
        };
        var run = new ChaosRun(program.For(settings, pauses: true));

        ChaosReport report = await run.RunAsync();

        output.WriteLine($"{program.Points} points\n{report.Summary()}\n{report.Errors()}\n{report.Faults()}");
        Assert.True(report.Violations.Count == 0, $"{report.Summary()}\nkept in {run.Folder}");
    }

    /// <summary>Also the control of the planted races: without one, the same runs find nothing.</summary>
    [LongFact]
    public async Task Member_whose_threads_pause_fails_no_request()
    {
        using var program = new WovenProgram();

        int found = await CountFindingsAsync("none", program, pauses: true, hasBursts: static seed => seed % 2 == 0);

        Assert.Equal(0, found);
    }

    [LongFact]
    public Task Buffer_that_is_returned_early_is_found() => IsFoundAsync("buffer");

    [LongFact]
    public Task Segment_whose_pages_are_released_early_is_found() => IsFoundAsync("segment");

    [LongFact]
    public Task View_that_is_published_late_is_found() => IsFoundAsync("view");

    /// <summary>Otherwise only a long run would show that a race no longer fits the code.</summary>
    [Fact]
    public void Every_race_can_be_planted()
    {
        foreach (PlantedRace race in PlantedRace.All.Values)
        {
            using var program = new WovenProgram(race);
            Assert.True(program.Points > 0, $"{race} has no pauses");
        }
    }

    public void Dispose() => _dir.Dispose();

    private async Task IsFoundAsync(string name)
    {
        PlantedRace race = PlantedRace.All[name];
        using var program = new WovenProgram(race);

        int with = await CountFindingsAsync(name, program, pauses: true, _ => race.NeedsBursts);
        int without = await CountFindingsAsync(name, program, pauses: false, _ => race.NeedsBursts);

        string counts = $"{name}: found in {with} of {Runs} runs with pauses, and in {without} without";
        ProgressFile.Add("races", counts);
        Assert.True(with > 0, counts);
        Assert.True(without < Runs, $"{counts}; this mutant needs no pause");
    }

    private async Task<int> CountFindingsAsync(
        string name, WovenProgram program, bool pauses, Func<int, bool> hasBursts)
    {
        int found = 0;
        string[] arguments = SmallSegments();
        var options = new ParallelOptions { MaxDegreeOfParallelism = RunsAtOnce };
        await Parallel.ForEachAsync(Enumerable.Range(SpecEnvironment.NextSeed(), Runs), options, async (seed, _) =>
        {
            var settings = new ChaosSettings
            {
                Seed = seed,
                Length = TimeSpan.FromSeconds(6),
                Members = 1,
                MemberArguments = [.. arguments],
                SnapshotCount = 50,
                HasBursts = hasBursts(seed),
            };
            var run = new ChaosRun(program.For(settings, pauses))
            {
                BesideFaults = static (cluster, log, stop) =>
                    Task.WhenAll(StaysIntactAsync(cluster, log, stop), ReadOldSetsAsync(cluster, log, stop)),
            };
            string? finding = (await FindAsync(run))?.Split('\n')[0];
            ProgressFile.Add("races", $"  {name}, {(pauses ? "with" : "no")} pauses, seed {seed}: {finding ?? "-"}");
            if (finding is not null)
            {
                Interlocked.Increment(ref found);
                if (PlantedRace.All.ContainsKey(name) && Directory.Exists(run.Folder))
                {
                    Directory.Delete(run.Folder, recursive: true);
                }
            }
        });
        return found;
    }

    private async Task<string?> FindAsync(ChaosRun run)
    {
        string? finding;
        try
        {
            finding = (await run.RunAsync()).Violations.FirstOrDefault();
        }
        catch (InvalidOperationException failure) when (failure.InnerException is ServerExitedException)
        {
            // A race can also end the start.
            output.WriteLine(failure.Message);
            return failure.Message;
        }

        if (finding is not null)
        {
            output.WriteLine($"{run.Report.Summary()}kept in {run.Folder}");
        }

        return finding;
    }

    /// <summary>Other runs must put down an exit or an error to their faults. These runs have none.</summary>
    private static async Task StaysIntactAsync(ChaosCluster cluster, ChaosLog log, CancellationToken stop)
    {
        await Pauses.OrStopAsync(TimeSpan.FromHours(1), stop);
        string? failure = !cluster.Members[0].IsRunning ? "the member has exited"
            : log.Errors.Keys.FirstOrDefault(Broken().IsMatch) ?? cluster.Logged(Broken().ToString());
        if (failure is not null)
        {
            throw new InvalidOperationException(failure);
        }
    }

    /// <summary>The other clients read what was just written, which is seldom in a segment that is sealed.</summary>
    private static async Task ReadOldSetsAsync(ChaosCluster cluster, ChaosLog log, CancellationToken stop)
    {
        await using var client = new ChaosClient(cluster.Members, log);
        for (int read = 0; !stop.IsCancellationRequested; read++)
        {
            await client.ReadAllAsync(member: 0, "set/", linearizable: read % 2 == 0);
            await Pauses.OrStopAsync(TimeSpan.FromMilliseconds(1), stop);
        }
    }

    /// <summary>A short run then seals and maps many.</summary>
    private string[] SmallSegments()
    {
        string file = Path.Combine(_dir.Path, "segments.conf");
        File.WriteAllText(file, "akka.etcd.store.segment-bytes = 4KiB");
        return ["--hocon-file", file];
    }

    [GeneratedRegex("^(Internal|Unknown|DataLoss)|is corrupt|mismatch|Unhandled exception")]
    private static partial Regex Broken();
}
