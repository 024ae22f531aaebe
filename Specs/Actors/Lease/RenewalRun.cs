using ActorEtcd.Dispatch;
using ActorEtcd.Lease;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using Akka.Actor;
using Akka.TestKit;
using Xunit;

namespace ActorEtcd.Specs.Actors.Lease;

/// <summary>Plays a pattern against a leader's lease actor and a model of its log, on the calling thread.</summary>
internal sealed class RenewalRun
{
    private const int PollInterval = 100;
    private const int RequestTimeout = 7000;

    private static readonly LeaseId Abandoned = new(long.MaxValue);

    private readonly RenewalPattern _pattern;
    private readonly TestScheduler _scheduler;
    private readonly TestActorRef<LeaseActor> _actor;
    private readonly PriorityQueue<Action, (int At, int Order)> _events = new();
    private readonly Dictionary<LeaseId, long> _checkpoints = [];
    private readonly HashSet<Renewal> _waiting = [];
    private int _now;
    private int _order;
    private int _clientsDone;

    public RenewalRun(ActorSystem system, RenewalPattern pattern)
    {
        (_pattern, _scheduler) = (pattern, (TestScheduler)system.Scheduler);
        var member = new MemberId(1);
        var settings = new LeaseSettings(member, TimeSpan.FromSeconds(1), TimeSpan.FromMilliseconds(RequestTimeout));
        var ids = new RequestIds(member, DateTimeOffset.UnixEpoch);
        var log = new LogRef(system, message => After(0, () => Serve(message)));
        _actor = new(system, LeaseActor.Props(settings, log, ids, static _ => ActorRefs.Nobody, static () => 1));
        _actor.Tell(new LeadershipChanged(member, 1));
    }

    /// <summary>The leases that had expired when they were renewed.</summary>
    public HashSet<int> Lost { get; } = [];

    /// <summary>The time during which at least one renewal waited.</summary>
    public int Waited { get; private set; }

    /// <summary>When the leader proposed to revoke a lease that was granted at the start and never renewed.</summary>
    public int? AbandonedEndedAt { get; private set; }

    public void Play()
    {
        After(0, () => Grant(Abandoned, _pattern.TtlSeconds));
        After(0, NoticeTimeouts);
        foreach (var client in Enumerable.Range(0, _pattern.Clients))
        {
            After(client * _pattern.Stagger, () => Send(lease: client, round: 0));
        }

        while (_clientsDone < _pattern.Clients || AbandonedEndedAt is null)
        {
            Assert.True(_events.TryDequeue(out var action, out var due) && due.At < 7_200_000, "the run does not end");
            if (due.At - _now is > 0 and var passed)
            {
                Waited += _waiting.Count > 0 ? passed : 0;
                _now = due.At;
                _scheduler.Advance(TimeSpan.FromMilliseconds(passed));
            }

            action!();
        }

        _actor.Tell(PoisonPill.Instance);
    }

    private static LeaseId IdOf(int lease) => new(lease + 1);

    private void After(int delay, Action action) => _events.Enqueue(action, (_now + delay, _order++));

    private void Grant(LeaseId id, int ttl)
        => _actor.Tell(new LeasesChanged([new LeaseChange.Granted(new LeaseRecord(id, ttl))]));

    private void Send(int lease, int round)
    {
        if (round == 0)
        {
            Grant(IdOf(lease), _pattern.TtlOf(lease));
            SendNext(lease, round);
            return;
        }

        var renewal = new Renewal(this, lease, round);
        _waiting.Add(renewal);
        _actor.Tell(new RenewLease(IdOf(lease), renewal));
    }

    private void SendNext(int lease, int round)
    {
        if (lease + _pattern.Clients < _pattern.Leases)
        {
            After(RenewalPattern.RoundTrip, () => Send(lease + _pattern.Clients, round));
        }
        else if (round < RenewalPattern.Rounds)
        {
            After(RenewalPattern.RoundTrip + _pattern.Sleep, () => Send(lease % _pattern.Clients, round + 1));
        }
        else
        {
            _clientsDone++;
        }
    }

    // A client does not retry a renewal that has timed out.
    private void NoticeTimeouts()
    {
        foreach (var failed in _waiting.Where(static renewal => renewal.IsCompleted).ToArray())
        {
            Finish(failed);
        }

        After(PollInterval, NoticeTimeouts);
    }

    private void Finish(Renewal renewal)
    {
        _waiting.Remove(renewal);
        SendNext(renewal.Lease, renewal.Round);
    }

    private void Receive(Renewal renewal, LeaseTtl ttl)
    {
        if (ttl == LeaseTtl.NotFound)
        {
            Lost.Add(renewal.Lease);
        }
        else
        {
            Assert.True(_checkpoints.GetValueOrDefault(IdOf(renewal.Lease)) == 0, "a failover would undo a renewal");
        }

        Finish(renewal);
    }

    private void Serve(object message)
    {
        if (message is not Submit { Command: var pending })
        {
            ((AwaitRead)message).Read.TryComplete(true);
            return;
        }

        var command = CommandCodec.Decode(pending.Payload).Command;
        if (command is LeaseRevokeRequest revoke && revoke.Id == Abandoned)
        {
            AbandonedEndedAt ??= _now;
        }

        var hangLeft = _now < _pattern.HangsAt ? 0 : Math.Max(0, _pattern.HangsAt + _pattern.HangsFor - _now);
        After(hangLeft + _pattern.CommitTime, () => Apply(command, pending));
        if (hangLeft > 0)
        {
            After(RequestTimeout, () => pending.TryFail(EtcdError.Timeout));
        }
    }

    private void Apply(RaftCommand command, PendingCommand pending)
    {
        if (command is LeaseRevokeRequest revoke)
        {
            _actor.Tell(new LeasesChanged([new LeaseChange.Removed(revoke.Id)]));
            return;
        }

        List<LeaseChange> changes = [];
        foreach (var (id, remaining) in ((LeaseCheckpointRequest)command).Checkpoints)
        {
            _checkpoints[id] = remaining;
            changes.Add(new LeaseChange.Checkpointed(id, remaining));
        }

        _actor.Tell(new LeasesChanged([.. changes]));
        if (!pending.IsCompleted)
        {
            pending.TryComplete(new AppliedResult(1));
        }
    }

    private sealed class Renewal(RenewalRun run, int lease, int round) : Pending<LeaseTtl>
    {
        public int Lease => lease;

        public int Round => round;

        public override bool TryComplete(LeaseTtl result)
        {
            run.After(0, () => run.Receive(this, result));
            return true;
        }
    }

    private sealed class LogRef(ActorSystem system, Action<object> receive) : MinimalActorRef
    {
        public override ActorPath Path => Provider.RootPath / "log";

        public override IActorRefProvider Provider => ((ExtendedActorSystem)system).Provider;

        protected override void TellInternal(object message, IActorRef sender) => receive(message);
    }
}
