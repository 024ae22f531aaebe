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

/// <summary>Wherever a command waits in the request batcher, it ends with its caller, and the others go on.</summary>
public sealed class AbandonedCommandsSpec : LongTimeoutTestKit
{
    private const ulong Abandoned = 1;
    private const ulong Wanted = 2;

    private static readonly RequestSettings Settings = RequestSettings.For(TimeSpan.FromSeconds(1));

    private readonly TestProbe _raft;
    private readonly IActorRef _requests;
    private readonly RequestCounters _counters = new();

    public AbandonedCommandsSpec()
        : base(VirtualTimeScheduler.Config)
    {
        _raft = CreateTestProbe();
        _requests = Sys.ActorOf(RequestBatcherActor.Props(Settings, _counters, appliedIndex: 100));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Command_that_is_cancelled_or_times_out_before_its_first_proposal_is_never_proposed(bool isChange, bool timesOut)
    {
        Submit(Abandoned, isChange, new CancellationToken(canceled: !timesOut));
        Settle();
        ((TestScheduler)Sys.Scheduler).Advance(timesOut ? Settings.RequestTimeout : TimeSpan.Zero);
        Settle();
        Submit(Wanted, CancellationToken.None);

        _requests.Tell(new UseRaft(_raft));

        Assert.Equal([Wanted], _raft.ExpectMsg<Propose>().Payloads.Select(CommandCodec.RequestIdOf));
        Submit(Wanted + 1, CancellationToken.None);
        _raft.ExpectMsg<Propose>();
        Assert.Equal((2, 1), (_counters.Pending, _counters.Failed));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Refused_or_lost_command_is_proposed_again_only_if_its_caller_waits(bool isLost)
    {
        using var cancel = new CancellationTokenSource();
        var abandoned = Submit(Abandoned, cancel.Token);
        Submit(Wanted, CancellationToken.None);
        _requests.Tell(new UseRaft(_raft));
        var first = _raft.ExpectMsg<Propose>();

        await cancel.CancelAsync();
        _requests.Tell(isLost ? new TermEnded(Term: 5, first.Number) : new ProposalsRefused(first.Payloads, ProposalRefusal.NoLeader));
        _requests.Tell(new LeadershipChanged(new MemberId(2), 6));
        _requests.Tell(new BatchApplied(101, []) { AppliedTerm = 6 });

        Assert.Equal([Wanted], _raft.ExpectMsg<Propose>().Payloads.Select(CommandCodec.RequestIdOf));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => abandoned.Completion.AsTask());
    }

    private PendingCommand Submit(ulong id, CancellationToken cancellationToken) => Submit(id, isChange: false, cancellationToken);

    private PendingCommand Submit(ulong id, bool isChange, CancellationToken cancellationToken)
    {
        var command = new PendingCommand(id, CommandCodec.Encode(id, AppliedStore.Put("a", "b")), isChange) { Caller = new Caller(cancellationToken) };
        _requests.Tell(new Submit(command));
        return command;
    }

    private void Settle()
    {
        _requests.Tell(new Identify(null), TestActor);
        ExpectMsg<ActorIdentity>();
    }
}
