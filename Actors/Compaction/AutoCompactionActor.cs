using ActorEtcd.Dispatch;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Store;
using Akka.Actor;
using Akka.Event;

namespace ActorEtcd.Compaction;

/// <summary>
/// Compacts history by age or revision count while this member leads (etcd: <c>api/v3compactor</c>).
/// <code>
/// Sample              records the current revision, and compacts what has left the retention
/// LeadershipChanged   only the leader proposes, but every member samples so that a new leader has the history
/// </code>
/// </summary>
internal sealed class AutoCompactionActor : UntypedActor, IWithTimers
{
    private readonly AutoCompactionSettings _settings;
    private readonly MemberId _self;
    private readonly Proposer _proposer;
    private readonly ViewSource _views;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Queue<(TimeSpan At, long Revision)> _samples = new();
    private TimeSpan _nextCompaction;
    private long _target;
    private bool _isLeader;

    public AutoCompactionActor(
        AutoCompactionSettings settings, MemberId self, IActorRef requests, RequestIds requestIds, ViewSource views)
    {
        _settings = settings;
        _self = self;
        _proposer = new Proposer(requests, requestIds);
        _views = views;
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public static Props Props(
        AutoCompactionSettings settings, MemberId self, IActorRef requests, RequestIds requestIds, ViewSource views)
        => Akka.Actor.Props.Create(() => new AutoCompactionActor(settings, self, requests, requestIds, views));

    protected override void PreStart()
    {
        if (_settings.Period is { } period)
        {
            _nextCompaction = Now + period;
            _samples.Enqueue((Now, _views.Current.Revision));
            Timers.StartPeriodicTimer(Sample.Instance, Sample.Instance, IntervalOf(period) / AutoCompactionSettings.SamplesPerInterval);
        }
        else if (_settings.Revisions is not null)
        {
            Timers.StartPeriodicTimer(Sample.Instance, Sample.Instance, AutoCompactionSettings.RevisionInterval);
        }
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Sample: TakeSample(); break;
            case LeadershipChanged changed: _isLeader = changed.Leader == _self; break;
            default: Unhandled(message); break;
        }
    }

    private static TimeSpan IntervalOf(TimeSpan period)
        => period < AutoCompactionSettings.IntervalMax ? period : AutoCompactionSettings.IntervalMax;

    private void TakeSample()
    {
        var revision = _views.Current.Revision;
        if (_settings.Revisions is { } kept)
        {
            Propose(revision - kept);
            return;
        }

        var now = Now;
        var period = _settings.Period!.Value;
        _samples.Enqueue((now, revision));
        while (_samples.TryPeek(out var oldest) && oldest.At <= now - period)
        {
            _target = _samples.Dequeue().Revision;
        }

        if (now >= _nextCompaction)
        {
            _nextCompaction = now + IntervalOf(period);
            Propose(_target);
        }
    }

    private void Propose(long revision)
    {
        // A standby follows the compactions of its source.
        if (!_isLeader || _views.Current.Standby is { IsActive: true } || revision <= 0 || revision <= _views.Current.CompactRevision)
        {
            return;
        }

        _log.Info("starting auto compaction at revision {0}", revision);
        _proposer.Propose(new CompactionRequest(revision));
    }

    private sealed record Sample : INodeMessage
    {
        public static readonly Sample Instance = new();
    }
}
