using System.Collections.Concurrent;
using Xunit;

namespace ActorEtcd.Specs.Host.Backup.Oracle;

/// <summary>The oracle on rare sequences. Each must need exactly the exemption that it names, or none.</summary>
[Trait("Category", "Extended")]
public sealed class ScriptedHistorySpec
{
    [Fact]
    public Task Time_that_was_shown_twice_stays_uncertain_after_retention() =>
        RunAsync(static history => history.StepBackAndExpireAsync(), retentionSeconds: 60);

    [Fact]
    public Task Time_that_was_shown_twice_stays_uncertain_in_a_kept_stretch() =>
        RunAsync(static history => history.StepBackRestartAndExpireAsync(), retentionSeconds: 60);

    [Fact]
    public Task Step_forward_before_the_restart_of_an_idle_member_may_pass_for_a_pause() =>
        RunAsync(static history => history.StepForwardAndRestartAsync(), BackupOracle.StepExemption);

    [Fact]
    public Task Latest_state_beside_a_run_without_a_readable_header_is_offered() =>
        RunAsync(static history => history.CorruptHeaderOfEmptyBranchAsync(), BackupOracle.OfferExemption);

    [Fact]
    public Task Second_stand_in_under_a_short_retention_may_add_to_a_deleted_run() => RunAsync(
        static history => history.ReturnFirstStandInAsync(), BackupOracle.StandInExemption, retentionSeconds: 4);

    [Fact]
    public Task Branch_beside_an_unreadable_one_must_be_named_and_has_the_times_of_its_uploader() =>
        RunAsync(static history => history.UploadTwiceWithTwoClocksAsync(), BackupOracle.BranchExemption);

    [Fact]
    public Task Run_that_another_branch_has_replaced_is_reported_if_lost_and_expires_once() =>
        RunAsync(static history => history.FillGapFromBranchAndExpireAsync(), retentionSeconds: 120);

    [Fact]
    public Task Deposed_leader_that_returns_after_the_retention_adds_nothing_to_its_deleted_run() =>
        RunAsync(static history => history.CutOffLeaderBeyondRetentionAsync(), retentionSeconds: 60);

    [Fact]
    public Task Time_of_a_write_that_a_cut_off_follower_uploaded_may_be_uncertain() =>
        RunAsync(static history => history.UploadFromCutOffFollowerAsync(), BackupOracle.CutOffExemption);

    private static async Task RunAsync(
        Func<GeneratedHistory, Task> script, string? exemption = null, int retentionSeconds = 0)
    {
        ConcurrentBag<string> outcomes = [];
        var rig = new BackupRig
        {
            Ids = new Random(1),
            Retention = TimeSpan.FromSeconds(retentionSeconds),
            BaseObjects = retentionSeconds > 0 ? 3 : 2000,
        };
        var history = new GeneratedHistory(seed: 1, outcomes.Add, isRelease020: false, rig.Start(3));

        await script(history);
        Assert.Equal(exemption ?? "", string.Join(", ", outcomes.Where(BackupOracle.Ceilings.ContainsKey)));

        await history.FinishAsync();
        Assert.Equal(retentionSeconds > 0, outcomes.Contains("histories with retention"));
    }
}
