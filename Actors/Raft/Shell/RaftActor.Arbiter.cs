using ActorEtcd.Dispatch;
using ActorEtcd.Raft.Arbiter;
using Akka.Actor;
using Akka.Event;

namespace ActorEtcd.Raft.Shell;

/// <summary>Drives the core's <see cref="Arbitration"/>, and publishes and logs the state of the pair.</summary>
internal sealed partial class RaftActor
{
    /// <summary>A pair is briefly unprotected at each start and election, which is worth no warning.</summary>
    private const int QuietPeriods = 2;

    /// <summary>The least time between two lines that differ only in why the arbiter fails.</summary>
    private const int CausePeriods = 10;

    private IDisposable? _arbiterTicks;
    private TaskCompletionSource<PairStatus>? _refresh;
    private PairReason _loggedReason;
    private (string? Text, TimeSpan At) _loggedCause;
    private TimeSpan _reasonSince;

    private void StartArbiterTicks()
    {
        var (self, interval) = (Self, _settings.HeartbeatInterval);
        _arbiterTicks = _settings.HeartbeatTimer?.Invoke(
            interval, () => self.Tell(ArbiterTick.Instance, ActorRefs.NoSender));
        if (_arbiterTicks is null)
        {
            Timers.StartPeriodicTimer(ArbiterTick.Instance, ArbiterTick.Instance, interval);
        }
    }

    private State<RaftRole, RaftState> OnArbiterTick()
    {
        if (_refresh is null && _status.Pair.TakeRequest() is { } request)
        {
            (_refresh, StateData.Pair.Calls.IsReadRequested) = (request, true);
        }

        StateData.Health.IsDiskFull = _status.Serving.Space.IsFull;
        RaftCore.ArbiterTimeout(StateAtNow(), _effects);
        PublishPair();
        return ExecuteEffects();
    }

    private State<RaftRole, RaftState> OnArbiterResponse(ArbiterResponse response)
    {
        RaftCore.ArbiterResponded(StateAtNow(), response, _effects);
        PublishPair();
        return ExecuteEffects();
    }

    private void CallArbiter(ArbiterCall call)
    {
        var self = Self;
        _settings.Arbiter!.Begin(call, response => self.Tell(response, ActorRefs.NoSender));
    }

    private void PublishPair()
    {
        var (s, status) = (StateData, PairStatus.Of(StateData));
        _reasonSince = status.Reason == _status.Pair.Current.Reason ? _reasonSince : s.Now;
        _status.Pair.Current = status;
        if (!s.Pair.Calls.IsBusy)
        {
            _refresh?.SetResult(status);
            _refresh = null;
        }

        var mayPass = status.Protection is Protection.Off or Protection.Unprotected
            && s.Now - _reasonSince < QuietPeriods * _settings.HealthPeriod;
        var hasNewCause = status.Reason == PairReason.ArbiterFails && status.Failure != _loggedCause.Text
            && s.Now - _loggedCause.At >= CausePeriods * _settings.HealthPeriod;
        if ((status.Reason != _loggedReason || hasNewCause) && status.Reason != PairReason.NoArbiter && !mayPass)
        {
            _loggedReason = status.Reason;
            _loggedCause = (status.Failure, s.Now);
            var (level, state) = status.Protection switch
            {
                Protection.Protected => (LogLevel.InfoLevel, "the pair is protected: "),
                Protection.Alone => (LogLevel.WarningLevel, "one member of the pair is alone: "),
                Protection.Unprotected => (LogLevel.WarningLevel, "the pair is unprotected: "),
                _ => (LogLevel.WarningLevel, ""),
            };
            _log.Log(level, string.Concat(state, _status.Pair.Describe(status)));
        }
    }

    private sealed class ArbiterTick : INodeMessage
    {
        public static readonly ArbiterTick Instance = new();
    }
}
