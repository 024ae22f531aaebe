using System.Collections.Concurrent;
using ActorEtcd.Specs.Support;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Host.Backup.Oracle;

/// <summary>
/// The invariants of <c>docs/internals/backup.md</c> on generated histories. ACTOR_ETCD_SPECS_SEED replays one, and
/// BACKUP_ORACLE_RUNS sets their number.
/// </summary>
[Trait("Speed", "Slow")]
public sealed class BackupOracleSpec(ITestOutputHelper output)
{
    private const int StoriesMax = 8;

    [Fact]
    public Task Time_that_was_shown_twice_stays_uncertain_after_retention() => new GeneratedHistory(1021, static _ => { }, isRelease020: false).RunAsync();

    [Fact]
    public async Task Seed_replays_the_same_history_and_archive()
    {
        var first = SpecEnvironment.Seed ?? 1;
        for (var seed = first; seed < first + SpecEnvironment.Length(brief: 4, full: 100); seed++)
        {
            output.WriteLine($"ACTOR_ETCD_SPECS_SEED={seed}");
            Assert.Equal(await TraceAsync(seed), await TraceAsync(seed));
        }

        static async Task<string[]> TraceAsync(int seed)
        {
            ConcurrentBag<string> outcomes = [];
            var history = new GeneratedHistory(seed, outcomes.Add, isRelease020: false);
            await history.RunAsync();
            return [.. history.Story, .. history.Names, .. outcomes.Order(StringComparer.Ordinal)];
        }
    }

    [Theory]
    [InlineData(2394)]
    [InlineData(390659047)]
    public Task Latest_state_beside_a_run_without_a_readable_header_is_offered(int seed)
        => AssertExemptAsync(BackupOracle.OfferExemption, seed);

    [Fact]
    public Task Second_stand_in_under_a_short_retention_may_add_to_a_deleted_run()
        => AssertExemptAsync(BackupOracle.StandInExemption, 390658163);

    [Fact]
    public Task Branch_beside_an_unreadable_one_must_be_named_and_has_the_times_of_its_uploader()
        => AssertExemptAsync(BackupOracle.BranchExemption, 40001144);

    [Theory]
    [InlineData(524)]
    [InlineData(2584)]
    public Task Run_that_another_branch_has_replaced_is_reported_if_lost_and_expires_once(int seed)
        => new GeneratedHistory(seed, static _ => { }, isRelease020: false).RunAsync();

    [Fact]
    public Task Revision_that_a_cut_off_leader_still_reports_may_expire()
        => new GeneratedHistory(390472517, static _ => { }, isRelease020: false).RunAsync();

    [Theory]
    [InlineData(390472436)]
    [InlineData(390473941)]
    public Task Time_of_a_write_that_a_cut_off_follower_uploaded_may_be_uncertain(int seed)
        => new GeneratedHistory(seed, static _ => { }, isRelease020: false).RunAsync();

    [Theory]
    [InlineData(973488217)]
    [InlineData(973490545)]
    public Task Step_forward_before_the_restart_of_an_idle_member_may_pass_for_a_pause(int seed)
        => AssertExemptAsync(BackupOracle.StepExemption, seed);

    [Theory]
    [InlineData(764499527)]
    [InlineData(764499940)]
    public Task Deposed_leader_that_returns_after_the_retention_adds_nothing_to_its_deleted_run(int seed)
        => new GeneratedHistory(seed, static _ => { }, isRelease020: false).RunAsync();

    [Theory]
    [Trait("Category", "Extended")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Every_restore_and_undo_equals_the_reference_or_refuses_with_cause_and_the_metrics_are_true(bool isRelease020)
    {
        var runs = int.TryParse(Environment.GetEnvironmentVariable("BACKUP_ORACLE_RUNS"), out var given) ? given
            : SpecEnvironment.Seed is null ? SpecEnvironment.Length(brief: isRelease020 ? 20 : 40, full: isRelease020 ? 1000 : 5000) : 1;
        var first = SpecEnvironment.Seed ?? (SpecEnvironment.IsLong ? Random.Shared.Next(1 << 30) : 1);
        output.WriteLine($"{runs} seeds from ACTOR_ETCD_SPECS_SEED={first}");
        ConcurrentDictionary<string, int> outcomes = new();
        List<string> failures = [];
        List<string> stories = [];
        for (var seed = first; seed < first + runs; seed++)
        {
            var history = new GeneratedHistory(seed, outcome => outcomes.AddOrUpdate(outcome, 1, static (_, count) => count + 1), isRelease020);
            if (await Record.ExceptionAsync(history.RunAsync) is { } failure)
            {
                failures.Add($"ACTOR_ETCD_SPECS_SEED={seed} ({history.Story[0]}): {failure.Message.ReplaceLineEndings(" ")}");
                stories.AddRange(failures.Count <= StoriesMax ? [$"seed {seed}:", .. history.Story, $"{failure}"] : []);
            }
        }

        output.WriteLine(string.Join(", ", outcomes.Select(static outcome => $"{outcome.Value} {outcome.Key}")));
        stories.ForEach(output.WriteLine);
        Assert.True(failures.Count == 0, $"{failures.Count} of {runs} histories failed:\n{string.Join('\n', failures)}");

        Assert.All(
            BackupOracle.Ceilings,
            ceiling => Assert.InRange(outcomes.GetValueOrDefault(ceiling.Key), 0, ceiling.Value * (runs + 100) / 1000));

        // A checker that owes nothing would accept a tool that always refuses.
        string[] expected = runs < 20 ? [] :
        [
            "times restored as owed", "times refused as uncertain", "histories with retention", "histories with merging",
            "undos planned as owed", "undos refused as foreign", "undos refused as beyond the backup", "directories with a fork",
        ];
        Assert.Empty(expected.Except(outcomes.Keys));
        Assert.True(runs < 20 || outcomes.ContainsKey("times restored with the warning of release 0.2.0") == isRelease020);
    }

    private static async Task AssertExemptAsync(string exemption, int seed, bool isRelease020 = false)
    {
        ConcurrentBag<string> outcomes = [];

        await new GeneratedHistory(seed, outcomes.Add, isRelease020).RunAsync();

        Assert.Contains(exemption, outcomes);
    }
}
