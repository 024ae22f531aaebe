using ActorEtcd.Apply;
using ActorEtcd.Log;
using Xunit;

namespace ActorEtcd.Specs.Actors.Apply;

public sealed class CheckpointPolicySpec
{
    private static readonly TimeSpan Now = TimeSpan.FromHours(1);
    private static readonly TimeSpan Later = Now + ApplySettings.CheckpointRetry;

    private static readonly CheckpointPolicy Policy =
        new(new(SnapshotCount: 100) { CheckpointBytes = 800, WindowBytes = 5000 * Window.CheckpointDivisor }, Index: 7);

    [Fact]
    public void Checkpoint_at_any_one_limit_is_due()
    {
        (CheckpointLag Below, CheckpointLag At)[] limits =
        [
            (new(Entries: 99), new(Entries: 100)),
            (new(LogBytes: 799), new(LogBytes: 800)),
            (new(HeldBytes: 4999), new(HeldBytes: 5000)),
            (new(ReclaimedBytes: 799), new(ReclaimedBytes: 800)),
            (new(LogBytes: 99, IsLogShort: true), new(LogBytes: 100, IsLogShort: true)),
            (new(HasCompacted: true, Voters: 2), new(HasCompacted: true, Voters: 1)),
            (new(HasPurged: false), new(HasPurged: true)),
        ];

        Assert.All(limits, static limit =>
            Assert.Equal((false, true), (Policy.IsDue(limit.Below, Now), Policy.IsDue(limit.At, Now))));
    }

    [Fact]
    public void Checkpoint_that_raft_needs_is_due_until_one_covers_its_index()
    {
        var needed = Policy with { NeededIndex = 9 };

        Assert.True(needed.Taken(8, stateBytes: 0).IsDue(default, Now));
        Assert.False(needed.Taken(9, stateBytes: 0).IsDue(default, Now));
    }

    [Fact]
    public void Checkpoint_while_another_is_in_progress_is_not_due() =>
        Assert.False(Policy.Begun(Now, savesCompaction: false).IsDue(new(Entries: 100), Later));

    [Fact]
    public void Checkpoint_that_failed_is_due_after_a_pause()
    {
        var failed = Policy.Begun(Now, savesCompaction: false).Failed(Now);

        Assert.False(failed.IsDue(new(Entries: 100), Now));
        Assert.True(failed.IsDue(default, Later));
    }

    [Fact]
    public void Checkpoint_of_a_large_state_waits_for_as_many_log_bytes()
    {
        var large = Policy.Taken(8, stateBytes: 2000);

        Assert.False(large.IsDue(new(LogBytes: 1999, HasCompacted: true), Now));
        Assert.True(large.IsDue(new(LogBytes: 2000), Now));
    }

    [Fact]
    public void Checkpoints_for_a_low_log_or_a_compaction_keep_their_distance()
    {
        var taken = Policy.Begun(Now, savesCompaction: true).Taken(8, stateBytes: 0);

        Assert.False(taken.IsDue(new(IsLogLow: true), Now));
        Assert.True(taken.IsDue(new(IsLogLow: true), Later));
        Assert.False(taken.IsDue(new(HasCompacted: true), Later));
        Assert.True(taken.IsDue(new(HasCompacted: true), Now + TimeSpan.FromMinutes(1)));
    }
}
