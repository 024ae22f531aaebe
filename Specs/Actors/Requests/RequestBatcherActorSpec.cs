using ActorEtcd.Dispatch;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Raft;
using ActorEtcd.Requests;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Akka.TestKit;
using Xunit;

namespace ActorEtcd.Specs.Actors.Requests;

public sealed partial class RequestBatcherActorSpec : LongTimeoutTestKit
{
    private static readonly MemberId Leader = new(1);
    private static readonly MemberId Next = new(2);
    private static readonly TimeSpan Quiet = TimeSpan.FromMilliseconds(30);
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);
    private static readonly RequestSettings Settings = RequestSettings.For(TimeSpan.FromSeconds(1)) with { PendingMax = 10 };

    private readonly TestProbe _raft;
    private readonly RequestCounters _counters = new();
    private readonly IActorRef _requests;
    private ulong _lastId;

    public RequestBatcherActorSpec()
        : base(VirtualTimeScheduler.Config)
    {
        _raft = CreateTestProbe();
        _requests = Sys.ActorOf(RequestBatcherActor.Props(Settings, _counters, appliedIndex: 100));
    }

    [Fact]
    public void Commands_that_come_together_are_one_proposal_in_their_order()
    {
        var first = Submit();
        var second = Submit();
        var third = Submit();
        _requests.Tell(new UseRaft(_raft));

        var batch = _raft.ExpectMsg<Propose>().Payloads;

        Assert.Equal([first.RequestId, second.RequestId, third.RequestId], batch.Select(CommandCodec.RequestIdOf));
        Submit();
        Assert.Single(_raft.ExpectMsg<Propose>().Payloads);
    }

    [Fact]
    public void Outcomes_complete_their_commands_and_late_ones_are_passed_over()
    {
        Begin();
        var done = Submit();
        var refused = Submit();
        var result = new PutResult(7, null);
        _requests.Tell(new BatchApplied(
            101,
            [
                new Outcome(done.RequestId, result, EtcdError.None),
                new Outcome(refused.RequestId, null, EtcdError.LeaseNotFound),
                new Outcome(999, result, EtcdError.None),
            ]));
        _requests.Tell(new BatchApplied(102, [new Outcome(done.RequestId, null, EtcdError.NoSpace)]));
        Settle();

        Assert.Same(result, ResultOf(done));
        Assert.Equal(EtcdError.LeaseNotFound, ErrorOf(refused));
        Assert.Equal(0, _counters.Pending);
    }

    [Fact]
    public void Read_waits_until_the_index_of_its_round_is_applied()
    {
        Begin();
        var read = Read();
        var round = _raft.ExpectMsg<ReadIndex>();
        _requests.Tell(new ReadIndexReady(round.RequestId, 103), _raft);
        _requests.Tell(new BatchApplied(102, []));
        Settle();
        Assert.False(read.IsCompleted);

        _requests.Tell(new BatchApplied(103, []));

        Assert.True(ResultOf(read));
    }

    [Fact]
    public void Read_that_came_during_a_round_is_completed_by_the_next_only()
    {
        Begin();
        var early = Read();
        var first = _raft.ExpectMsg<ReadIndex>();
        var late = Read();
        var other = Read();
        Settle();
        _raft.ExpectNoMsg(Quiet);
        _requests.Tell(new ReadIndexReady(first.RequestId, 100), _raft);
        Assert.True(ResultOf(early));
        Assert.False(late.IsCompleted);

        var second = _raft.ExpectMsg<ReadIndex>();
        Assert.NotEqual(first.RequestId, second.RequestId);
        _requests.Tell(new ReadIndexReady(first.RequestId, 100), _raft);
        Settle();
        Assert.False(late.IsCompleted);
        _requests.Tell(new ReadIndexReady(second.RequestId, 100), _raft);

        Assert.True(ResultOf(late));
        Assert.True(ResultOf(other));
    }

    [Fact]
    public void Refused_round_is_restarted_after_a_while_with_all_who_wait()
    {
        Begin();
        var early = Read();
        var first = _raft.ExpectMsg<ReadIndex>();
        var late = Read();
        _requests.Tell(new ReadIndexRefused(first.RequestId, ReadRefusal.NoLeader), _raft);
        Settle();
        _raft.ExpectNoMsg(Quiet);
        Advance(Settings.RetryInterval);

        var second = _raft.ExpectMsg<ReadIndex>();
        Assert.Equal(1, _counters.SlowReads);
        _requests.Tell(new ReadIndexReady(first.RequestId, 100), _raft);
        Settle();
        Assert.False(early.IsCompleted);
        _requests.Tell(new ReadIndexReady(second.RequestId, 100), _raft);

        Assert.True(ResultOf(early));
        Assert.True(ResultOf(late));
    }

    [Fact]
    public void Refused_proposals_are_made_again_at_once_with_a_new_leader()
    {
        Begin();
        Submit();
        _requests.Tell(new ProposalsRefused(_raft.ExpectMsg<Propose>().Payloads, ProposalRefusal.NoLeader), _raft);
        Settle();
        _raft.ExpectNoMsg(Quiet);

        Lead(Leader);

        Assert.Single(_raft.ExpectMsg<Propose>().Payloads);
    }

    [Fact]
    public void Waits_between_retries_grow_while_everything_is_refused()
    {
        Begin();
        Submit();
        var retries = 0;
        for (var passed = TimeSpan.Zero; passed < TimeSpan.FromSeconds(2); passed += Settings.RetryInterval)
        {
            while (_raft.HasMessages)
            {
                retries++;
                _requests.Tell(new ProposalsRefused(_raft.ExpectMsg<Propose>().Payloads, ProposalRefusal.NoLeader), _raft);
            }

            Settle();
            Advance(Settings.RetryInterval);
        }

        Assert.InRange(retries, 8, 25);
    }

    [Fact]
    public void Refused_proposal_of_a_requester_who_gave_up_is_not_made_again()
    {
        Begin();
        var command = Submit();
        var refused = new ProposalsRefused(_raft.ExpectMsg<Propose>().Payloads, ProposalRefusal.LeadershipTransfer);
        Advance(Settings.RequestTimeout);
        _requests.Tell(refused, _raft);
        Settle();
        Lead(Leader);
        Settle();

        Assert.Equal(EtcdError.Timeout, ErrorOf(command));
        _raft.ExpectNoMsg(Quiet);
    }

    [Fact]
    public void Small_command_is_taken_although_large_ones_fill_the_pending_bytes()
    {
        var requests = Sys.ActorOf(RequestBatcherActor.Props(Settings with { PendingBytesMax = 1 << 20 }, new(), 0));
        PendingCommand[] commands = [Put(1, 1 << 20), Put(2, 10_000), Put(3, 10)];
        Array.ForEach(commands, command => requests.Tell(new Submit(command)));
        requests.Tell(new UseRaft(_raft));

        Assert.Equal([1UL, 3UL], _raft.ExpectMsg<Propose>().Payloads.Select(CommandCodec.RequestIdOf));
        Assert.Equal(EtcdError.TooManyRequests, ErrorOf(commands[1]));

        static PendingCommand Put(ulong id, int bytes) =>
            new(id, CommandCodec.Encode(id, AppliedStore.Put("a", new string('x', bytes))));
    }

    [Fact]
    public void Burst_beyond_the_pending_bytes_waits_for_its_turn_up_to_its_own_limit()
    {
        var (requests, commands) = SubmitBurst();
        Assert.Equal(EtcdError.TooManyRequests, ErrorOf(commands[3]));

        requests.Tell(new BatchApplied(101, [new Outcome(1, new PutResult(7, null), EtcdError.None)]));

        Assert.Equal([2UL], _raft.ExpectMsg<Propose>().Payloads.Select(CommandCodec.RequestIdOf));
        Assert.False(commands[2].IsCompleted);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Burst_fails_once_the_log_has_no_room_or_after_half_the_timeout(bool isLogFull)
    {
        var (requests, commands) = SubmitBurst();

        if (isLogFull)
        {
            requests.Tell(new ProposalsRefused([commands[0].Payload], ProposalRefusal.Overloaded));
        }
        else
        {
            Advance(Settings.RequestTimeout / 2);
        }

        Assert.All(commands[1..], static command => Assert.Equal(EtcdError.TooManyRequests, ErrorOf(command)));
        Assert.False(commands[0].IsCompleted);
    }

    [Fact]
    public void Command_without_room_is_proposed_again_and_gets_too_many_requests_after_half_its_timeout()
    {
        Begin();
        var command = Submit();
        _requests.Tell(new ProposalsRefused(_raft.ExpectMsg<Propose>().Payloads, ProposalRefusal.Overloaded), _raft);
        Read();
        _raft.ExpectMsg<ReadIndex>();
        Advance(Settings.RequestTimeout / 2);
        Assert.False(command.IsCompleted);

        _requests.Tell(new ProposalsRefused(_raft.ExpectMsg<Propose>().Payloads, ProposalRefusal.Overloaded), _raft);

        Assert.Equal(EtcdError.TooManyRequests, ErrorOf(command));
        Settle();
        Assert.Equal(1, _counters.Failed);
    }

    [Fact]
    public void Requests_over_the_queue_limit_are_refused_until_outcomes_free_capacity()
    {
        Begin();
        var commands = Enumerable.Range(0, Settings.PendingMax + 1).Select(_ => Submit()).ToArray();
        var reads = Enumerable.Range(0, Settings.PendingMax + 1).Select(_ => Read()).ToArray();

        Assert.Equal(EtcdError.TooManyRequests, ErrorOf(commands[^1]));
        Assert.Equal(EtcdError.TooManyRequests, ErrorOf(reads[^1]));
        Assert.All(commands[..^1], command => Assert.False(command.IsCompleted));
        _requests.Tell(new BatchApplied(101, [new Outcome(commands[0].RequestId, new PutResult(7, null), EtcdError.None)]));
        var next = Submit();
        Settle();
        Assert.False(next.IsCompleted);
    }

    [Fact]
    public void Bytes_over_the_queue_limit_are_refused_until_outcomes_or_timeouts_free_capacity()
    {
        var command = AppliedStore.Put("key", "value");
        var bytes = CommandCodec.Encode(1, command).Length;
        var requests = Sys.ActorOf(RequestBatcherActor.Props(Settings with { PendingBytesMax = 2 * bytes }, _counters, appliedIndex: 100));
        requests.Tell(new UseRaft(_raft));
        var id = 1000UL;
        PendingCommand Next()
        {
            id++;
            var pending = new PendingCommand(id, CommandCodec.Encode(id, command));
            requests.Tell(new Submit(pending));
            return pending;
        }

        PendingCommand[] first = [Next(), Next(), Next()];
        Assert.Equal(EtcdError.TooManyRequests, ErrorOf(first[2]));
        requests.Tell(new BatchApplied(101, [new Outcome(first[0].RequestId, new PutResult(7, null), EtcdError.None)]));
        Assert.Equal(EtcdError.TooManyRequests, ErrorOf(new[] { Next(), Next() }[1]));
        Advance(Settings.RequestTimeout);
        PendingCommand[] last = [Next(), Next(), Next()];
        Assert.Equal(EtcdError.TooManyRequests, ErrorOf(last[2]));
        Assert.False(last[0].IsCompleted || last[1].IsCompleted);
    }

    [Fact]
    public void Reads_that_time_out_free_capacity_in_every_stage()
    {
        Begin();
        var applying = Read();
        _requests.Tell(new ReadIndexReady(_raft.ExpectMsg<ReadIndex>().RequestId, 200), _raft);
        var asked = Read();
        var round = _raft.ExpectMsg<ReadIndex>();
        var waiting = Read();
        Settle();
        Advance(Settings.RequestTimeout);

        Assert.Equal(EtcdError.TimeoutWaitAppliedIndex, ErrorOf(applying));
        Assert.Equal(EtcdError.Timeout, ErrorOf(asked));
        Assert.Equal(EtcdError.Timeout, ErrorOf(waiting));
        Assert.Equal((3L, 3L), (_counters.FailedReads, _counters.SlowReads));
        _requests.Tell(new ReadIndexReady(round.RequestId, 200), _raft);
        var more = Enumerable.Range(0, Settings.PendingMax).Select(_ => Read()).ToArray();
        Settle();
        Assert.All(more, read => Assert.False(read.IsCompleted));
        _requests.Tell(new ReadIndexReady(_raft.ExpectMsg<ReadIndex>().RequestId, 100), _raft);
        _requests.Tell(new BatchApplied(200, []));
        Settle();
    }

    [Fact]
    public void Timeout_with_a_steady_leader_is_a_plain_one()
    {
        Lead(Leader);
        Begin();
        Advance(TimeSpan.FromSeconds(10));

        Assert.Equal(EtcdError.Timeout, ErrorOfTimedOut(Submit()));
    }

    [Fact]
    public void Timeout_of_a_command_from_before_the_leader_was_lost_is_the_leaders_fault()
    {
        Lead(Leader);
        Begin();
        Advance(TimeSpan.FromSeconds(10));
        var command = Submit();
        Settle();
        Advance(TimeSpan.FromSeconds(1));
        Lead(MemberId.None);
        Advance(TimeSpan.FromSeconds(1));
        Lead(Next);

        Assert.Equal(EtcdError.TimeoutDueToLeaderFail, ErrorOfTimedOut(command));
    }

    [Fact]
    public void Timeout_without_a_leader_is_its_fault_however_many_elections_failed()
    {
        Lead(Leader);
        Begin();
        Advance(TimeSpan.FromSeconds(10));
        Lead(MemberId.None);
        var command = Submit();
        Settle();
        for (var election = 0; election < 6; election++)
        {
            Advance(TimeSpan.FromSeconds(1));
            Lead(MemberId.None);
        }

        Assert.Equal(EtcdError.TimeoutDueToLeaderFail, ErrorOfTimedOut(command));
    }

    [Fact]
    public void Timeout_of_a_command_from_after_the_election_is_a_plain_one()
    {
        Lead(Leader);
        Begin();
        Advance(TimeSpan.FromSeconds(10));
        Lead(MemberId.None);
        Advance(TimeSpan.FromSeconds(1));
        Lead(Next);
        Advance(Tick);

        Assert.Equal(EtcdError.Timeout, ErrorOfTimedOut(Submit()));
    }

    [Fact]
    public void Stop_fails_everybody_who_waits()
    {
        Begin();
        var command = Submit();
        var applying = Read();
        _raft.ExpectMsg<Propose>();
        _requests.Tell(new ReadIndexReady(_raft.ExpectMsg<ReadIndex>().RequestId, 200), _raft);
        var asked = Read();
        _raft.ExpectMsg<ReadIndex>();
        var waiting = Read();
        Settle();

        Sys.Stop(_requests);

        Assert.Equal(EtcdError.Stopped, ErrorOf(command));
        Assert.All([applying, asked, waiting], read => Assert.Equal(EtcdError.Stopped, ErrorOf(read)));
    }

    private static T ResultOf<T>(Pending<T> pending)
        => pending.Completion.AsTask().WaitAsync(TimeSpan.FromSeconds(60)).GetAwaiter().GetResult();

    private static EtcdError ErrorOf<T>(Pending<T> pending)
        => Assert.ThrowsAny<EtcdException>(() => { ResultOf(pending); }).Error;

    private EtcdError ErrorOfTimedOut(PendingCommand command)
    {
        Settle();
        Advance(Settings.RequestTimeout);
        return ErrorOf(command);
    }

    [Fact]
    public void Command_that_a_later_term_has_passed_is_proposed_again_once()
    {
        var (applied, lost) = (Submit(), Submit());
        Begin();
        _requests.Tell(new TermEnded(Term: 5, _raft.ExpectMsg<Propose>().Number));
        Submit();
        _raft.ExpectMsg<Propose>();
        _requests.Tell(new BatchApplied(101, []) { AppliedTerm = 5 });
        ExpectNoProposal();

        _requests.Tell(new BatchApplied(103, [new Outcome(applied.RequestId, new PutResult(7, null), EtcdError.None)]) { AppliedTerm = 6 });
        Assert.Equal([lost.RequestId], _raft.ExpectMsg<Propose>().Payloads.Select(CommandCodec.RequestIdOf));
        _requests.Tell(new BatchApplied(104, []) { AppliedTerm = 6 });
        ExpectNoProposal();
    }

    [Fact]
    public void Command_that_may_have_committed_in_skipped_entries_is_not_proposed_again()
    {
        var command = Submit();
        Begin();
        _requests.Tell(new TermEnded(Term: 5, _raft.ExpectMsg<Propose>().Number));
        _requests.Tell(new BatchApplied(200, []) { AppliedTerm = 6, SkipsEntries = true });
        ExpectNoProposal();
        Assert.True(command.IsCompleted);
    }

    [Fact]
    public void Command_that_was_not_proposed_yet_outlasts_a_checkpoint()
    {
        var command = Submit();

        _requests.Tell(new BatchApplied(200, []) { AppliedTerm = 6, SkipsEntries = true });
        Settle();

        Assert.False(command.IsCompleted);
    }

    [Fact]
    public void Reserved_commands_and_reads_pass_when_others_are_refused()
    {
        var commands = Enumerable.Range(0, Settings.PendingMax + 1).Select(_ => Submit()).ToArray();
        var reads = Enumerable.Range(0, Settings.PendingMax + 1).Select(_ => Read()).ToArray();
        var health = new PendingRead(isReserved: true);
        _requests.Tell(new Submit(new PendingCommand(99, CommandCodec.Encode(99, new CompactionRequest(1))) { IsReserved = true }));
        _requests.Tell(new AwaitRead(health));
        Begin();

        Assert.True(commands[^1].IsCompleted && reads[^1].IsCompleted);
        Assert.False(health.IsCompleted);
        Assert.Equal(99UL, CommandCodec.RequestIdOf(_raft.ExpectMsg<Propose>(static first => first.IsReserved).Payloads.Single()));
    }

    private void ExpectNoProposal()
    {
        Settle();
        _raft.ExpectNoMsg(Quiet);
    }

    /// <summary>One command fills the pending bytes, and two more fit behind it.</summary>
    private (IActorRef Requests, PendingCommand[] Commands) SubmitBurst()
    {
        var settings = Settings with { PendingBytesMax = 10_000, BurstBytesMax = 25_000 };
        var requests = Sys.ActorOf(RequestBatcherActor.Props(settings, new(), appliedIndex: 100));
        var put = AppliedStore.Put("a", new string('x', 10_000));
        ulong[] ids = [1, 2, 3, 4];
        var commands = Array.ConvertAll(ids, id => new PendingCommand(id, CommandCodec.Encode(id, put)));
        Array.ForEach(commands, command => requests.Tell(new Submit(command)));
        requests.Tell(new UseRaft(_raft));
        Assert.Single(_raft.ExpectMsg<Propose>().Payloads);
        return (requests, commands);
    }

    private void Begin()
    {
        _requests.Tell(new UseRaft(_raft));
        Settle();
    }

    private void Lead(MemberId leader)
    {
        _requests.Tell(new LeadershipChanged(leader, 5));
        Settle();
    }

    private PendingCommand Submit()
    {
        var id = ++_lastId;
        var command = new PendingCommand(id, CommandCodec.Encode(id, AppliedStore.Put("a", "b")));
        _requests.Tell(new Submit(command));
        return command;
    }

    private PendingRead Read()
    {
        var read = new PendingRead();
        _requests.Tell(new AwaitRead(read));
        return read;
    }

    // Twice, because the batcher queues its own flush message behind the rest of its mailbox.
    private void Settle()
    {
        for (var i = 0; i < 2; i++)
        {
            _requests.Tell(new Identify(null), TestActor);
            ExpectMsg<ActorIdentity>();
        }
    }

    private void Advance(TimeSpan time)
    {
        ((TestScheduler)Sys.Scheduler).Advance(time);
        Settle();
    }
}
