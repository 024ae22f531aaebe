using ActorEtcd.Auth;
using ActorEtcd.Messages;
using ActorEtcd.Raft;
using ActorEtcd.Requests;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Akka.TestKit;
using Xunit;

namespace ActorEtcd.Specs.Actors.Requests;

/// <summary>What the request batcher reports to the token provider about the age of entries.</summary>
public sealed class CommitReportsSpec : LongTimeoutTestKit
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(30);

    private readonly RequestCounters _counters = new();
    private readonly TestProbe _raft;
    private readonly TestProbe _reports;
    private readonly IActorRef _requests;

    public CommitReportsSpec()
        : base(VirtualTimeScheduler.Config)
    {
        _raft = CreateTestProbe();
        _reports = CreateTestProbe();
        _requests = Sys.ActorOf(RequestBatcherActor.Props(RequestSettings.For(TimeSpan.FromSeconds(1)), _counters, appliedIndex: 0, new Observer(_reports)));
        _requests.Tell(new UseRaft(_raft));
    }

    [Fact]
    public void Idle_member_asks_at_start_and_after_each_interval()
    {
        _requests.Tell(new ReadIndexReady(_raft.ExpectMsg<ReadIndex>().RequestId, 7));
        _reports.ExpectMsg((7L, TimeSpan.Zero));
        Advance(Period);
        _requests.Tell(new ReadIndexReady(_raft.ExpectMsg<ReadIndex>().RequestId, 9));
        _reports.ExpectMsg((9L, TimeSpan.Zero));
    }

    [Fact]
    public void Response_after_a_pause_is_as_old_as_its_request_and_is_asked_for_again()
    {
        var round = _raft.ExpectMsg<ReadIndex>().RequestId;
        Advance(10 * Period);
        _requests.Tell(new ReadIndexReady(round, 7));
        _reports.ExpectMsg((7L, 10 * Period));
        _raft.ExpectMsg<ReadIndex>();
    }

    [Fact]
    public void Refused_round_is_repeated_and_is_no_slow_read()
    {
        _requests.Tell(new ReadIndexRefused(_raft.ExpectMsg<ReadIndex>().RequestId, ReadRefusal.NoLeader));
        Advance(Period);
        _raft.ExpectMsg<ReadIndex>();
        Assert.Equal(0, _counters.SlowReads);
    }

    [Fact]
    public void Applied_command_counts_like_a_read_round()
    {
        _requests.Tell(new Submit(new PendingCommand(1, CommandCodec.Encode(1, AppliedStore.Put("a", "b")))));
        Advance(TimeSpan.FromSeconds(1));
        _requests.Tell(new BatchApplied(5, [new Outcome(1, new PutResult(2, null), EtcdError.None)]));
        _reports.ExpectMsg((5L, TimeSpan.FromSeconds(1)));
    }

    private void Advance(TimeSpan time)
    {
        _requests.Tell(new Identify(null), TestActor);
        ExpectMsg<ActorIdentity>();
        ((TestScheduler)Sys.Scheduler).Advance(time);
    }

    private sealed class Observer(IActorRef reports) : ICommitObserver
    {
        public TimeSpan Interval => Period;

        public void CommittedAtMost(long index, TimeSpan age) => reports.Tell((index, age));
    }
}
