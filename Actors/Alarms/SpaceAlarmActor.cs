using ActorEtcd.Apply;
using ActorEtcd.Dispatch;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Store;
using Akka.Actor;
using Akka.Event;

namespace ActorEtcd.Alarms;

/// <summary>
/// Raises this member's NOSPACE alarm, and clears it once deletes and compaction have freed space.
/// <code>
/// QuotaExceeded          proposes the alarm unless it is active or already proposed
/// Check               below the low-water mark, clears this member's alarm; the leader clears every member's
/// LeadershipChanged   recorded
/// </code>
/// An alarm that an operator raised while there was space is never cleared automatically. Others are cleared only after some space was
/// freed, because one large request can raise the alarm far below the mark.
/// </summary>
internal sealed class SpaceAlarmActor : UntypedActor, IWithTimers
{
    private readonly SpaceAlarmSettings _settings;
    private readonly Proposer _proposer;
    private readonly ViewSource _views;
    private readonly ReplicatedSource _replicated;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private TimeSpan _quietUntil;
    private bool _clears;
    private long _mostLiveBytes;
    private bool _wasActive;
    private bool _isLeader;

    public SpaceAlarmActor(
        SpaceAlarmSettings settings, IActorRef requests, RequestIds requestIds, ViewSource views, ReplicatedSource replicated)
    {
        _settings = settings;
        _proposer = new Proposer(requests, requestIds);
        _views = views;
        _replicated = replicated;
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    private long LiveBytes => SpaceUse.LiveBytes(_views.Current, _replicated.V2.State);

    private AlarmMember Own => new(_settings.Member, AlarmType.NoSpace);

    public static Props Props(
        SpaceAlarmSettings settings, IActorRef requests, RequestIds requestIds, ViewSource views, ReplicatedSource replicated)
        => Akka.Actor.Props.Create(() => new SpaceAlarmActor(settings, requests, requestIds, views, replicated));

    protected override void PreStart()
        => Timers.StartPeriodicTimer(Check.Instance, Check.Instance, SpaceAlarmSettings.CheckInterval);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case QuotaExceeded: Raise(); break;
            case Check: ClearIfThereIsSpace(); break;
            case LeadershipChanged changed: _isLeader = changed.Leader == _settings.Member; break;
            default: Unhandled(message); break;
        }
    }

    private void Raise()
    {
        _clears = true;
        if (_replicated.Alarms.Contains(Own) || Now < _quietUntil)
        {
            return;
        }

        _mostLiveBytes = LiveBytes;
        _log.Warning(
            "database space exceeded: {0} live bytes with a quota of {1}, raising alarm NOSPACE",
            LiveBytes,
            _settings.QuotaBytes);
        Propose(AlarmAction.Activate, _settings.Member);
        _settings.Raised?.Invoke();
    }

    private void ClearIfThereIsSpace()
    {
        var active = _replicated.Alarms.Where(static alarm => alarm.Alarm == AlarmType.NoSpace).ToArray();
        if (active.Length == 0)
        {
            // An alarm that is proposed but not applied yet does not count as cleared.
            _clears &= !_wasActive;
            _mostLiveBytes = _wasActive ? 0 : _mostLiveBytes;
            _wasActive = false;
            return;
        }

        _wasActive = true;
        var live = LiveBytes;
        _mostLiveBytes = Math.Max(_mostLiveBytes, live);
        if (live >= _settings.LowWaterBytes)
        {
            _clears = true;
            return;
        }

        if (!_clears || live == _mostLiveBytes || Now < _quietUntil)
        {
            return;
        }

        foreach (var alarm in active.Where(alarm => _isLeader || alarm.Member == _settings.Member))
        {
            _log.Info("database size of {0} bytes is below the quota of {1} again, disarming the NOSPACE alarm of {2}", live, _settings.QuotaBytes, alarm.Member);
            Propose(AlarmAction.Deactivate, alarm.Member);
        }
    }

    private void Propose(AlarmAction action, MemberId member)
    {
        _quietUntil = Now + (action == AlarmAction.Activate ? SpaceAlarmSettings.CheckInterval : SpaceAlarmSettings.RetryInterval);
        _proposer.Propose(new AlarmRequest(action, member, AlarmType.NoSpace));
    }

    private sealed record Check : INodeMessage
    {
        public static readonly Check Instance = new();
    }
}
