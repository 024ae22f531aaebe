using System.Collections.Concurrent;
using System.Diagnostics;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Processes.Chaos.Faults;
using ActorEtcd.Specs.Support;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Processes.Chaos.Machines;

/// <summary>Short chaos runs on many drawn machines, and planted faults for the checks that only they have.</summary>
public sealed class MachinesSpec(ITestOutputHelper output)
{
    /// <summary>A run mostly waits: for faults to pass, for elections, and for leases to end.</summary>
    private const int RunsAtOnce = 2;

    private static readonly ChaosMachine Plain = new(Processors: 2, HeapMib: 1024);

    [Fact]
    public void Machines_outside_long_runs_vary_only_in_what_a_busy_machine_bears()
    {
        ChaosMachine[] drawn = [.. Enumerable.Range(1, 100).Select(static seed => ChaosMachine.Draw(seed, false))];

        Assert.All(drawn, static machine => Assert.True(
            machine is { Millicores: null, ShortRetention: null, OpenSsl: null }, $"{machine}"));
        Assert.Contains(drawn, static machine => machine is { Processors: 64, HeapMib: 192 });
        Assert.Contains(drawn, static machine => machine is { Processors: 1, Retention: not null });
    }

    /// <summary>The part <c>machines</c> of <c>Specs/long.sh</c>. Its seeds follow each other.</summary>
    [LongFact]
    public async Task Clusters_on_drawn_machines_keep_their_promises()
    {
        IEnumerable<int> seeds = Enumerable.Range(SpecEnvironment.NextSeed(), ChaosSpec.Number("MACHINES") ?? 2);
        var failures = new ConcurrentQueue<string>();
        var options = new ParallelOptions { MaxDegreeOfParallelism = RunsAtOnce };

        await Parallel.ForEachAsync(seeds, options, async (seed, _) =>
        {
            ChaosSettings settings = ShortRun(seed);
            var run = new ChaosRun(settings);
            long start = Stopwatch.GetTimestamp();
            Exception? crash = await Record.ExceptionAsync(run.RunAsync);
            bool hasFailed = crash is not null || run.Report.Violations.Count > 0;
            ProgressFile.Add(
                "machines",
                $"{(hasFailed ? "FAILED" : "passed")} in {Stopwatch.GetElapsedTime(start).TotalSeconds:F0} s, "
                    + $"light client within {run.Report.LightWait?.TotalSeconds:F1} s: {settings}");
            output.WriteLine(run.Report.Summary());
            if (hasFailed)
            {
                failures.Enqueue($"{run.Report.Summary()}{crash?.ToString() ?? $"kept in {run.Folder}"}");
            }
        });

        Assert.True(failures.IsEmpty, string.Join("\n\n", failures));
    }

    [LongFact]
    public async Task Watch_that_a_retention_overtakes_leaves_the_history_whole()
    {
        var machine = Plain with { Retention = TimeSpan.FromSeconds(2) };
        ChaosLog? seen = null;
        var run = new ChaosRun(new ChaosSettings { Seed = 1, Length = TimeSpan.Zero, Machine = machine })
        {
            BesideFaults = (cluster, log, _) => FallBehindAsync(cluster, seen = log),
        };

        ChaosReport report = await run.RunAsync();

        output.WriteLine(report.Summary());
        Assert.True(report.Violations.Count == 0, $"{report.Summary()}\nkept in {run.Folder}");
        Assert.Contains(RetentionJudge.Overtaken, seen!.Operations.Keys);
    }

    [LongFact]
    public Task Members_that_keep_less_than_their_retention_are_found() => IsFoundAsync(
        RetentionJudge.TooEarly,
        new ChaosRun(new ChaosSettings
        {
            Seed = 2,
            Length = TimeSpan.FromSeconds(8),
            Members = 1,
            Machine = Plain with { Retention = TimeSpan.FromSeconds(30) },
            MemberArguments = ["--auto-compaction-retention", "2s"],
        }));

    [LongFact]
    public Task Member_that_keeps_the_light_client_waiting_is_found() => IsFoundAsync(
        Bursts.Starved,
        new ChaosRun(new ChaosSettings { Seed = 3, Length = TimeSpan.Zero, Members = 1, HasBursts = true })
        {
            BeforeLightClient = static cluster =>
            {
                cluster.Members[0].Pause();
                return ResumeLaterAsync(cluster);
            },
        });

    private static async Task ResumeLaterAsync(ChaosCluster cluster)
    {
        await Pauses.OrStopAsync(TimeSpan.FromSeconds(5), CancellationToken.None);
        cluster.Members[0].Resume();
    }

    private static ChaosSettings ShortRun(int seed) => new()
    {
        Seed = seed,
        Length = TimeSpan.FromSeconds(4),
        Machine = ChaosMachine.Draw(seed),
        HasBursts = true,
        PeerTls = seed % 2 == 0,
        ClientTls = seed % 2 == 0,
        MemberFaults = [.. ChaosSpec.Kills, .. ChaosSpec.Disks, FaultKind.ReplaceMember],
        LinkFaults = [.. ChaosSpec.Links, FaultKind.SlowFlush],
    };

    /// <summary>Keeps a member down until it needs a checkpoint whose compaction is past its watch.</summary>
    private static async Task FallBehindAsync(ChaosCluster cluster, ChaosLog log)
    {
        await cluster.CrashAsync([0], powerLoss: null);
        await using var client = new ChaosClient(cluster.Members, log) { IsRoot = true };
        async Task<HashKVResponse?> HashAsync()
            => (await client.AskAsync("hash", 1, EtcdMethods.HashKV, new HashKVRequest())).Value;
        long left = (await Poll.UntilAsync("a hash", ChaosCluster.ReadyWithin, HashAsync)).Header.Revision;
        HashKVResponse compacted = await UntilAsync("a compaction", hash => hash.CompactRevision > left);
        await UntilAsync("two checkpoints", hash => hash.Header.Revision > compacted.Header.Revision + 700);

        Task<HashKVResponse> UntilAsync(string what, Func<HashKVResponse, bool> isReached) => Poll.UntilAsync(
            what, ChaosCluster.ReadyWithin, async () => await HashAsync() is { } hash && isReached(hash) ? hash : null);
    }

    private async Task IsFoundAsync(string expected, ChaosRun run)
    {
        ChaosReport report = await run.RunAsync();
        output.WriteLine(report.Summary());
        Assert.Contains(report.Violations, violation => violation.Contains(expected, StringComparison.Ordinal));
        Directory.Delete(run.Folder, recursive: true);
    }
}
