using ActorEtcd.Dispatch;
using ActorEtcd.Messages;
using ActorEtcd.Raft;
using Akka.Actor;
using Xunit;

namespace ActorEtcd.Specs.Actors.Requests;

/// <summary>Requests that wait for room or for a leader.</summary>
public sealed partial class RequestBatcherActorSpec
{
    [Fact]
    public void Caller_that_awaits_a_retry_is_told_after_the_retry_interval_how_long_it_has_waited()
    {
        Begin();
        Advance(Tick);
        var retry = new Pending<TimeSpan>();
        _requests.Tell(new AwaitRetry(retry));
        Settle();
        Assert.False(retry.IsCompleted);

        Advance(Settings.RetryInterval);

        Assert.True(retry.IsCompleted);
        Assert.Equal(Settings.RetryInterval, ResultOf(retry));
    }

    [Fact]
    public void Overload_refusal_of_a_command_that_has_timed_out_disturbs_no_other()
    {
        Begin();
        Submit();
        var late = new ProposalsRefused(_raft.ExpectMsg<Propose>().Payloads, ProposalRefusal.Overloaded);
        Advance(Settings.RequestTimeout);
        var (other, result) = (Submit(), new PutResult(7, null));

        _requests.Tell(late, _raft);
        _requests.Tell(new BatchApplied(101, [new Outcome(other.RequestId, result, EtcdError.None)]));

        Assert.Same(result, ResultOf(other));
        Assert.Equal(1, _counters.Failed);
    }

    [Fact]
    public void Timeout_before_there_was_any_leader_is_a_plain_one()
    {
        Begin();
        Advance(TimeSpan.FromSeconds(10));

        Assert.Equal(EtcdError.Timeout, ErrorOfTimedOut(Submit()));
    }
}
