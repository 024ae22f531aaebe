using ActorEtcd.Apply;
using ActorEtcd.Dispatch;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Problems;
using ActorEtcd.Store;
using Akka.Actor;
using Akka.Event;

namespace ActorEtcd.Alarms;

/// <summary>
/// Raises this member's NOSPACE alarm, and clears it once deletes and compaction have freed space.
/// <code>
/// QuotaExceeded          proposes the alarm unless it is active or already proposed
/// Check               below the low-water mark, clears this member's alarm; the leader clears every member's.
///                     Above the memory quota, raises it: the writes may come through members with more memory
/// CaughtUp            confirms that first, because a replay passes through states that are long compacted
/// AlarmsAtStart       recorded
/// ShareExceeded       logged, at a limited rate for each limit
/// CompactedEarly      logged, at a limited rate
/// LeadershipChanged   recorded
/// </code>
/// An alarm is cleared only after some space was freed, because an operator or one large request can raise it far below
/// the mark. That cannot be known of an alarm from before the start, or of a removed member's, so the mark decides.
/// A standby's fence is never cleared.
/// </summary>
internal sealed class SpaceAlarmActor : UntypedActor, IWithTimers
{
    private readonly SpaceAlarmSettings _settings;
    private readonly Proposer _proposer;
    private readonly ViewSource _views;
    private readonly ReplicatedSource _replicated;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly IActorRef _requests;
    private readonly Dictionary<string, TimeSpan> _logsShareAt = [];
    private readonly HashSet<AlarmMember> _inherited = [];
    private TimeSpan _warnsAt;
    private TimeSpan _logsCompactionAt;
    private TimeSpan _quietUntil;
    private TimeSpan _raisesAt;
    private bool _clears;
    private long _mostUsedBytes;
    private bool _wasActive;
    private bool _isLeader;

    public SpaceAlarmActor(
        SpaceAlarmSettings settings, IActorRef requests, RequestIds requestIds, ViewSource views, ReplicatedSource replicated)
    {
        _settings = settings;
        _proposer = new Proposer(requests, requestIds);
        _requests = requests;
        _views = views;
        _replicated = replicated;
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    private long LiveBytes => SpaceUse.LiveBytes(_views.Current, _replicated.V2.State);

    private long MemoryBytes => _settings.Memory.UsedBytes;

    private long UsedBytes
        => SpaceUse.UsedBytes(_views.Current, _replicated, _settings.QuotaBytes, _settings.Memory.EnforcedBytes);

    // The alarm does not stop a standby's copying.
    private bool NeedsMemoryAlarm => MemoryBytes > SpaceUse.WithOvershoot(_settings.Memory.EnforcedBytes)
        && _views.Current is { IsCompacting: false, Standby: not { IsActive: true } }
        && !_replicated.HasSpaceAlarm;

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
            case QuotaExceeded: Raise(SpaceAlarmSettings.CheckInterval); break;
            case ShareExceeded exceeded: Log(exceeded); break;
            case CompactedEarly compacted: Log(compacted); break;
            case Check when NeedsMemoryAlarm: CatchUp(); break;
            case CaughtUp when NeedsMemoryAlarm: Raise(SpaceAlarmSettings.RetryInterval); break;
            case CaughtUp: break;
            case Check:
                WarnOfExtendedQuota();
                ClearIfThereIsSpace();
                break;
            case AlarmsAtStart start: _inherited.UnionWith(start.Alarms); break;
            case LeadershipChanged changed: _isLeader = changed.Leader == _settings.Member; break;
            default: Unhandled(message); break;
        }
    }

    private void CatchUp() => _requests.Tell(new AwaitRead(new ReadBarrier(Self, new CaughtUp())));

    private void Log(ShareExceeded share)
    {
        if (Now >= _logsShareAt.GetValueOrDefault(share.What))
        {
            _logsShareAt[share.What] = Now + SpaceAlarmSettings.RefusalLogInterval;
            _log.Warning(
                "user \"{0}\" has {1} {2}, and all users share {3}, so its requests wait or are refused; "
                + "check its clients for a leak or a flood, or give the member more resources",
                PrintableText.Line(share.User),
                share.Held,
                share.What,
                share.Limit);
        }
    }

    private void Log(CompactedEarly compacted)
    {
        if (Now >= _logsCompactionAt)
        {
            _logsCompactionAt = Now + SpaceAlarmSettings.RefusalLogInterval;
            var (quota, limit) = UsedBytes > LiveBytes
                ? ("memory", "the memory limit")
                : ("storage", "--quota-backend-bytes");
            if (compacted.CutsRetention)
            {
                _log.Warning(
                    "compacted early, at revision {0}, because the {1} quota is nearly full; "
                    + "to keep the history of the whole retention, raise {2}",
                    compacted.Revision,
                    quota,
                    limit);
            }
            else
            {
                _log.Info("compacted at revision {0}, because the {1} quota is nearly full", compacted.Revision, quota);
            }
        }
    }

    private void WarnOfExtendedQuota()
    {
        if (_settings.Memory is { NeedsOperator: true } memory && Now >= _warnsAt)
        {
            _warnsAt = Now + SpaceAlarmSettings.MemoryWarningInterval;
            _log.Warning(
                "the store is too large for this member's memory: keys, history and leases take {0} bytes, and the "
                + "memory quota is {1}; puts stop at {2}, so raise the memory limit, or delete keys and compact",
                memory.UsedBytes,
                memory.ConfiguredBytes,
                memory.EnforcedBytes);
        }
    }

    private void Raise(TimeSpan retryAfter)
    {
        _clears = true;
        if (_replicated.Alarms.Contains(Own) || Now < _raisesAt)
        {
            return;
        }

        (_mostUsedBytes, _wasActive, _raisesAt) = (UsedBytes, false, Now + retryAfter);
        if (MemoryBytes >= _settings.Memory.EnforcedBytes / 10 * 9)
        {
            _log.Warning(
                "memory quota exceeded: keys, history and leases take {0} of {1} bytes, raising alarm NOSPACE; "
                + "delete keys and compact, or raise the memory limit",
                MemoryBytes,
                _settings.Memory.EnforcedBytes);
        }
        else
        {
            _log.Warning(
                "database space exceeded: keys and history take {0} of {1} bytes, raising alarm NOSPACE",
                LiveBytes,
                _settings.QuotaBytes);
        }

        Propose(AlarmAction.Activate, _settings.Member, retryAfter);
        _settings.Raised?.Invoke();
    }

    private void ClearIfThereIsSpace()
    {
        var active = _replicated.Alarms.Where(static alarm => alarm.Alarm == AlarmType.NoSpace).ToArray();
        _inherited.IntersectWith(active);
        if (active.Length == 0)
        {
            // An alarm that is proposed but not applied yet does not count as cleared.
            _clears &= !_wasActive;
            _mostUsedBytes = _wasActive ? 0 : _mostUsedBytes;
            _wasActive = false;
            return;
        }

        _wasActive = true;
        var live = UsedBytes;
        _mostUsedBytes = Math.Max(_mostUsedBytes, live);
        if (live >= _settings.LowWaterBytes)
        {
            _clears = true;
            return;
        }

        if (Now < _quietUntil)
        {
            return;
        }

        var wasFreed = _clears && live < _mostUsedBytes;
        foreach (var alarm in active.Where(alarm => MayClear(alarm) && (wasFreed || HasUnknownCause(alarm))))
        {
            _log.Info("database size of {0} bytes is below the quota of {1} again, disarming the NOSPACE alarm of {2}", LiveBytes, _settings.QuotaBytes, alarm.Member);
            Propose(AlarmAction.Deactivate, alarm.Member, SpaceAlarmSettings.RetryInterval);
        }
    }

    private bool MayClear(AlarmMember alarm) => alarm == Own || (_isLeader && !alarm.IsFence);

    // Only an operator raises an alarm that names no member.
    private bool HasUnknownCause(AlarmMember alarm)
        => !alarm.Member.IsNone && (_inherited.Contains(alarm) || _replicated.Members.IsRemoved(alarm.Member));

    private void Propose(AlarmAction action, MemberId member, TimeSpan retryAfter)
    {
        _quietUntil = Now + retryAfter;
        _proposer.Propose(new AlarmRequest(action, member, AlarmType.NoSpace));
    }

    private sealed record CaughtUp : INodeMessage;

    private sealed record Check : INodeMessage
    {
        public static readonly Check Instance = new();
    }
}
