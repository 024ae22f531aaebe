using System.Diagnostics;
using ActorEtcd.Specs.Simulation.Cluster;
using ActorEtcd.Specs.Support;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Host.Simulation;

/// <summary>
/// Whole clusters of the actors' own code under faults, with the invariants of <c>Specs/Simulation/Cluster</c>. A failure names its seed;
/// <c>dotnet run --project Specs/Simulation/Cluster -- --seed N</c> replays it with its trace, <c>--seeds A..B</c> runs more.
/// </summary>
[StartsEarly]
public sealed class ClusterSimulationSpec(ITestOutputHelper output)
{
    private const int SeedsToFindBug = 300;
    private const int SeedsToFindFault = 1500;
    private const int SeedsMore = 10;
    private const int Threads = 2;

    /// <summary>The last bytes of a log change in few runs; in this one they do.</summary>
    private const int SeedWithRareFault = 64;

    private static readonly int Seeds = SpecEnvironment.Length(brief: 25, full: 1000);
    private static readonly int ForcedSeeds = SpecEnvironment.Length(brief: 6, full: 300);
    private static readonly SimFault[] ForceFaults = [SimFault.Forced, SimFault.ForceRefused, SimFault.ReturnedAfterForce];

    private static readonly SimFault[] FeatureFaults =
    [
        SimFault.QuotaRefusal, SimFault.LockAwaited, SimFault.Defragmented, SimFault.BackupReplayed,
        SimFault.BurstServed,
    ];

    private static readonly SimFault[] PairFaults =
        [SimFault.RecordClaimed, SimFault.RecordLost, SimFault.ArbiterCutOff];

    private static readonly SimFault[] Exemptions = [SimFault.BurstTimedOut, SimFault.BurstSkippedForSpace];

    /// <summary>The seeds that found the bugs come first; those that are not named were found with the first of all.</summary>
    private static readonly Dictionary<SimBug, int> SeedsThatFound = new()
    {
        [SimBug.VoteForgotten] = 16,
        [SimBug.TruncationBelowCommit] = 4,
        [SimBug.StaleReadIndex] = 4,
        [SimBug.LeaseExpiredByDeposed] = 17,
        [SimBug.VoteNotFlushed] = 2,
        [SimBug.ReadWithoutRound] = 27,
        [SimBug.RenewalForgotten] = 22,
        [SimBug.AlarmForgotten] = 15,
        [SimBug.AuthRevisionIgnored] = 5,
        [SimBug.V2ClockOfMember] = 3,
        [SimBug.RetriedEarly] = 4,
        [SimBug.ServedAfterTimer] = 9,
        [SimBug.ServedDuringRecovery] = 14,
        [SimBug.AnyProcessAdmitted] = 8,
        [SimBug.ResponsesIgnored] = 5,
    };

    /// <summary>A sample for the default tier, from seeds that the next spec rarely reaches.</summary>
    [Fact]
    public void Cluster_in_a_few_runs_keeps_every_invariant()
        => Assert.Empty(RunSeeds(SpecEnvironment.Seed is { } seed ? [seed] : Enumerable.Range(SeedsToFindFault, 6), SimSettings.Random, [SimFault.Crash]));

    [Fact]
    [Trait("Category", "Extended")]
    public void Cluster_under_random_faults_keeps_every_invariant_and_recovers()
    {
        var wanted = Enum.GetValues<SimFault>()
            .Except([.. ForceFaults, .. FeatureFaults, .. PairFaults, .. Exemptions]);
        SimFault[] missing = RunSeeds(SeedsOf(Seeds).Append(SeedWithRareFault), SimSettings.Random, [.. wanted]);

        // Any change to the product gives the seeds other runs, and a rare fault may move to one that comes later.
        for (int next = Math.Max(Seeds, SeedWithRareFault) + 1; missing.Length > 0 && next <= SeedsToFindFault; next += SeedsMore)
        {
            missing = RunSeeds(Enumerable.Range(next, SeedsMore), SimSettings.Random, missing);
        }

        Assert.Empty(missing);
    }

    /// <summary>The run in which the planted bug shows must be sound without it.</summary>
    [Fact]
    [Trait("Category", "Extended")]
    public void Wiped_first_member_forks_only_if_it_ignores_its_callers()
    {
        var seeds = Enumerable.Range(1, SeedsToFindBug)
            .Prepend(SeedsThatFound.GetValueOrDefault(SimBug.CallersIgnored, 1));
        SimRun? found = SimSoak.FindBug(SimBug.CallersIgnored, seeds, Threads);

        Assert.NotNull(found);
        output.WriteLine($"seed {found.Seed}: {found.Violation!.Split('\n')[0]}");
        Assert.Empty(RunSeeds([found.Seed], SimSettings.Growth, [SimFault.FounderDialed]));
    }

    /// <summary>Replay a seed with <c>--force</c>.</summary>
    [Fact]
    [Trait("Category", "Extended")]
    public void Forced_member_keeps_every_invariant_and_serves()
    {
        SimFault[] missing = RunSeeds(SeedsOf(ForcedSeeds), SimSettings.Forced, ForceFaults);
        for (int next = ForcedSeeds + 1; missing.Length > 0 && next <= SeedsToFindBug; next += Threads)
        {
            missing = RunSeeds(Enumerable.Range(next, Threads), SimSettings.Forced, missing);
        }

        Assert.Empty(missing);
    }

    /// <summary>Replay a seed with <c>--pair</c>.</summary>
    [Fact]
    [Trait("Category", "Extended")]
    public void Pair_with_an_arbiter_keeps_every_invariant_and_is_protected_again()
        => Assert.Empty(RunSeeds(SeedsOf(SpecEnvironment.Length(8, 500)), SimSettings.Pair, PairFaults));

    /// <summary>The manual states this limit.</summary>
    [Fact]
    [Trait("Category", "Extended")]
    public void Pair_whose_arbiter_goes_back_to_a_backup_is_found_out()
    {
        var run = SimRun.Of(new SimSettings { Seed = 1, Members = 2, HasArbiter = true, Script = Restore });
        Assert.StartsWith("the record admits", run.Violation, StringComparison.Ordinal);

        static void Restore(SimWorld world)
        {
            world.RunUntil(TimeSpan.FromSeconds(10), () => world.Pair!.IsProtected);
            ulong name = world.Members[0].Raft!.Configuration.Epoch.Record;
            var backup = world.Pair!.Arbiter.Find(name)!;
            world.Network.Cut(0, 1);
            world.Network.Cut(1, 0);
            world.RunUntil(world.Now + TimeSpan.FromSeconds(8));
            world.Pair.Arbiter.Write(store: 0, name, backup);
        }
    }

    /// <summary>Replay a seed with <c>--features</c>.</summary>
    [Fact]
    [Trait("Category", "Extended")]
    public void Features_together_keep_every_invariant()
        => Assert.Empty(RunSeeds(SeedsOf(SpecEnvironment.Length(16, 630)), SimSettings.Combined, FeatureFaults));

    /// <summary>Replay a seed with <c>--catch-up</c>.</summary>
    [Fact]
    [Trait("Category", "Extended")]
    public void Member_that_falls_behind_under_load_catches_up_at_a_bounded_cost_and_leaves_nothing_over() =>
        Assert.Empty(RunSeeds(
            SeedsOf(SpecEnvironment.Length(20, 600)), SimCatchUpPlan.Settings, [SimFault.CheckpointInstalled]));

    /// <summary>Replay a seed with <c>--overload</c>.</summary>
    [Fact]
    [Trait("Category", "Extended")]
    public void Members_whose_stages_cannot_keep_up_stay_within_their_plan_and_make_progress() =>
        Assert.Empty(RunSeeds(
            SeedsOf(SpecEnvironment.Length(24, 720)), SimOverloadPlan.Settings, [SimFault.WriteThrottled]));

    /// <summary>Replay a seed with <c>--copies</c>.</summary>
    [Fact]
    [Trait("Category", "Extended")]
    public void Quorum_on_older_copies_waits_for_its_newer_directories() => Assert.Empty(
        RunSeeds(SeedsOf(SpecEnvironment.Length(4, 200)), SimFormerQuorum.Settings, [SimFault.RolledBack]));

    /// <summary>Replay a seed with <c>--mistakes</c>.</summary>
    [Fact]
    [Trait("Category", "Extended")]
    public void Members_that_are_renamed_or_ran_alone_start_no_second_history() => Assert.Empty(
        RunSeeds(SeedsOf(SpecEnvironment.Length(4, 200)), SimSecondHistory.Settings, [SimFault.StartRefused]));

    /// <summary>Replay a seed with <c>--lagging</c>.</summary>
    [Fact]
    [Trait("Category", "Extended")]
    public void Member_that_lags_in_applying_serves_the_quorum_from_its_wal() => Assert.Empty(RunSeeds(
        SeedsOf(SpecEnvironment.Length(8, 200)), SimOverloadPlan.Lagging, [SimFault.EntriesReadBack]));

    /// <summary>Replay a seed with <c>--rolling</c>.</summary>
    [Fact]
    [Trait("Category", "Extended")]
    public void Rolling_restart_costs_no_election_and_cuts_off_no_call() => Assert.Empty(RunSeeds(
        SeedsOf(SpecEnvironment.Length(4, 200)), SimRollingRestart.Settings, [SimFault.Drained, SimFault.Stopped]));

    [Fact]
    [Trait("Category", "Extended")]
    public void Cluster_across_zones_keeps_every_invariant()
        => Assert.Empty(RunSeeds(SeedsOf(SpecEnvironment.Length(6, 200)), SimSettings.Zones, [SimFault.Crash]));

    [Fact]
    [Trait("Category", "Extended")]
    public void Leases_through_a_failover_end_neither_early_nor_late()
        => Assert.Empty(RunSeeds(SeedsOf(SpecEnvironment.Length(8, 200)), SimLeaseFailover.Settings, []));

    [Fact]
    [Trait("Category", "Extended")]
    public void Leases_through_a_failover_without_late_renewals_continue_from_their_checkpoints()
        => Assert.Empty(RunSeeds(SeedsOf(SpecEnvironment.Length(4, 200)), SimLeaseFailover.WithoutLateHolders, []));

    [Fact]
    public void Entry_of_an_older_term_on_a_quorum_is_overwritten_without_a_violation()
        => Assert.Null(SimRun.Of(SimSettings.ToFind(SimBug.OlderTermCommitted, 1) with { Bug = SimBug.None }).Violation);

    [Fact]
    public void Lease_that_outlives_two_transfers_ends()
        => Assert.Null(SimRun.Of(SimLeaseFailover.TwoTransfers).Violation);

    [Theory]
    [InlineData(7)]
    [LongInlineData(28)]
    public void Seed_gives_the_same_run_again(int seed)
    {
        SimRun first = SimRun.Of(SimSettings.Random(seed));
        SimRun again = SimRun.Of(SimSettings.Random(seed));
        Assert.Equal((first.Steps, first.TraceHash), (again.Steps, again.TraceHash));
        Assert.NotEqual(first.TraceHash, SimRun.Of(SimSettings.Random(seed + 1)).TraceHash);
    }

    [Fact]
    [Trait("Category", "Extended")]
    public void Planted_bugs_are_found()
    {
        var missed = new List<SimBug>();
        foreach (SimBug bug in Enum.GetValues<SimBug>().Where(static bug => bug != SimBug.None))
        {
            var watch = Stopwatch.StartNew();
            SimRun? found = SimSoak.FindBug(bug, Enumerable.Range(1, SeedsToFindBug).Prepend(SeedsThatFound.GetValueOrDefault(bug, 1)), Threads);
            output.WriteLine(found is null
                ? $"{bug} was not found with {SeedsToFindBug} seeds"
                : $"{bug} was found with seed {found.Seed} after {found.Steps} steps, {watch.Elapsed.TotalSeconds:F1} s: {found.Violation!.Split('\n')[0]}");
            if (found is null)
            {
                missed.Add(bug);
            }
        }

        Assert.Empty(missed);
    }

    private static IEnumerable<int> SeedsOf(int count) => SpecEnvironment.Seed is { } seed
        ? [seed]
        : Enumerable.Range(SpecEnvironment.IsLong ? Random.Shared.Next(1 << 30) : 1, count);

    /// <summary>Returns those of the faults that never happened.</summary>
    private SimFault[] RunSeeds(IEnumerable<int> seeds, Func<int, SimSettings> settingsOf, SimFault[] wanted)
    {
        SimSoak soak = SimSoak.Run(seeds.Select(settingsOf), Threads);
        using var table = new StringWriter();
        soak.Print(table);
        output.WriteLine(table.ToString());
        Assert.True(!soak.Violations.Any(), table.ToString());
        if (SpecEnvironment.Seed is not null)
        {
            return [];
        }

        Assert.InRange(CountOf(SimFault.BurstTimedOut), 0, CountOf(SimFault.BurstServed) / 5);

        // About five in eight seeds with features draw a small quota.
        Assert.InRange(CountOf(SimFault.BurstSkippedForSpace), 0, 1 + (soak.Runs.Count * 3 / 4));
        return [.. wanted.Where(fault => CountOf(fault) == 0)];

        long CountOf(SimFault fault) => soak.Runs.Sum(run => run.Faults[(int)fault]);
    }
}
