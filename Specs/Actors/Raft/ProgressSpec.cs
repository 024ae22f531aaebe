using ActorEtcd.Raft;
using Xunit;
using static ActorEtcd.Specs.Actors.Raft.CoreMember;

namespace ActorEtcd.Specs.Actors.Raft;

public sealed class ProgressSpec
{
    private readonly Progress _progress = new(Second);

    public ProgressSpec()
    {
        _progress.Accepted(5);
        _progress.BecomeReplicate();
        _progress.Sent(lastIndex: 9, bytes: 100);
    }

    private (ProgressState State, long Next, bool ProbeSent, long InFlightBytes) Position
        => (_progress.State, _progress.Next, _progress.ProbeSent, _progress.InFlightBytes);

    [Fact]
    public void Rejection_of_a_matched_index_while_probing_causes_no_further_probe()
    {
        _progress.BecomeProbe();
        _progress.ProbeSent = true;
        Assert.False(_progress.Refused(5, guess: 2));
        Assert.Equal((ProgressState.Probe, 6, true, 0), Position);
    }

    [Fact]
    public void Checkpoint_that_failed_pauses_the_probes_at_the_match_index()
    {
        _progress.BecomeCheckpoint(20, TimeSpan.Zero);
        _progress.CheckpointFailed();
        Assert.Equal((ProgressState.Probe, 6, true, 0), Position);
    }

    [Fact]
    public void Acknowledgement_of_an_earlier_append_leaves_the_later_ones_in_flight()
    {
        _progress.Sent(lastIndex: 12, bytes: 30);
        _progress.Accepted(9);
        Assert.Equal((ProgressState.Replicate, 13, false, 30), Position);
    }
}
