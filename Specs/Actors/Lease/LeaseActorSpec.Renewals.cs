using System.Runtime.CompilerServices;
using ActorEtcd.Lease;
using ActorEtcd.Messages;
using Xunit;

namespace ActorEtcd.Specs.Actors.Lease;

/// <summary>A renewal is acknowledged only if no later leader can expire the lease within its TTL.</summary>
public sealed partial class LeaseActorSpec
{
    [Fact]
    public void Partitioned_leader_stops_acknowledging_before_it_knows_that_it_is_deposed()
    {
        Promote(ttl: 10);
        Confirmed(Renew());
        Pass(ElectionTimeout / 4);

        var renewal = Renew();
        Pass(RequestTimeout);

        Assert.Equal(EtcdError.Timeout, ErrorOf(renewal));
    }

    [Fact]
    public void Slow_barrier_keeps_the_lease_alive_and_confirms_only_its_own_renewal()
    {
        Promote(ttl: 5);
        Pass(TimeSpan.FromSeconds(5));
        var first = Renew();
        Pass(2 * ElectionTimeout);
        Assert.Equal(new LeaseTtl(5, 5), Confirmed(first));

        Renew();

        Assert.False(_lastReply.IsCompleted);
    }

    [Fact]
    public void Barrier_that_succeeds_through_a_new_leader_confirms_nothing()
    {
        Promote(ttl: 10);
        Renew();
        _raftTerm = Term + 1;

        PassBarrier();

        Assert.False(_lastReply.IsCompleted);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Renewal_is_acknowledged_only_after_the_checkpoint_is_cleared(bool isApplied)
    {
        _mayCheckpoint = true;
        Promote(ttl: 60);
        Pass(TimeSpan.FromSeconds(31));
        var checkpoint = ExpectCheckpoint(30);
        if (isApplied)
        {
            Apply(checkpoint, 30);
        }

        var renewal = Renew();
        PassBarrier();
        if (!isApplied)
        {
            _gateway.ExpectNoMsg(Quiet);
            Apply(checkpoint, 30);
        }

        ExpectCheckpoint(0).TryFail(EtcdError.TooManyRequests);
        Pass(LeaseSettings.TickInterval);
        Assert.False(_lastReply.IsCompleted);
        Apply(ExpectCheckpoint(0), 0);

        Assert.Equal(new LeaseTtl(60, 60), renewal.WaitAsync(WaitTimeout).Result);
        Assert.Equal(new LeaseTtl(60, 60), Confirmed(Renew()));
        _gateway.ExpectNoMsg(Quiet);
    }

    [Fact]
    public void Renewal_that_waits_for_a_checkpoint_goes_to_the_next_leader()
    {
        Promote(ttl: 60);
        Tell(new LeasesChanged([new LeaseChange.Checkpointed(Id, 40)]));
        Renew();
        PassBarrier();

        Follow(Other, Term + 1);

        Assert.True(_leader.ExpectMsg<AskLeader>().Renew);
        Assert.False(_lastReply.IsCompleted);
    }

    [Fact]
    public void Renewals_that_time_out_while_a_checkpoint_is_not_cleared_do_not_pile_up()
    {
        Promote(ttl: 60);
        Tell(new LeasesChanged([new LeaseChange.Checkpointed(Id, 40)]));
        var first = WaitingRenewal();
        Pass(RequestTimeout);

        WaitingRenewal();

        Until(() =>
        {
            GC.Collect();
            return !first.IsAlive;
        });
    }

    [Fact]
    public void Checkpoint_that_is_shorter_than_the_remaining_time_is_cleared()
    {
        Promote(ttl: 60);
        Tell(new LeasesChanged([new LeaseChange.Checkpointed(Id, 40)]));

        Pass(LeaseSettings.TickInterval);

        ExpectCheckpoint(0);
    }

    [Fact]
    public void Renewed_lease_gets_a_checkpoint_only_after_half_its_ttl_and_rounded_up()
    {
        _mayCheckpoint = true;
        Promote(ttl: 9);
        Pass(TimeSpan.FromSeconds(1.5));
        Confirmed(Renew());

        Pass(TimeSpan.FromSeconds(4.5));

        ExpectCheckpoint(5);
    }

    [Fact]
    public void Checkpoint_that_met_a_later_grant_of_its_id_is_cleared_and_written_again()
    {
        _mayCheckpoint = true;
        Promote(ttl: 10);
        Pass(TimeSpan.FromSeconds(6));
        var overtaken = ExpectCheckpoint(5);
        Tell(new LeasesChanged([new LeaseChange.Removed(Id), new LeaseChange.Granted(new LeaseRecord(Id, 8))]));

        Apply(overtaken, 8);
        Apply(ExpectCheckpoint(0), 0, index: 42);
        Pass(TimeSpan.FromSeconds(4));

        var request = (LeaseCheckpointRequest)CommandCodec.Decode(ExpectCheckpoint(4).Payload).Command;
        Assert.Equal(42, request.KnownIndex);
    }

    // Inlined, it could leave the reply on the caller's stack.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference WaitingRenewal()
    {
        Renew();
        PassBarrier();
        Assert.False(_lastReply.IsCompleted);
        return new WeakReference(_lastReply);
    }

    private PendingCommand ExpectCheckpoint(long remaining)
    {
        var command = _gateway.ExpectMsg<Submit>().Command;
        var request = Assert.IsType<LeaseCheckpointRequest>(CommandCodec.Decode(command.Payload).Command);
        Assert.Equal((Term, new LeaseCheckpoint(Id, remaining)), (request.FenceTerm, Assert.Single(request.Checkpoints)));
        return command;
    }

    private void Apply(PendingCommand checkpoint, long remaining, long index = 0)
    {
        Tell(new LeasesChanged([new LeaseChange.Checkpointed(Id, remaining)], index));
        checkpoint.TryComplete(new AppliedResult(1));
        Settle();
    }
}
