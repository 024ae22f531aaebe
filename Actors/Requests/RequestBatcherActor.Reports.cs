using ActorEtcd.Auth;
using ActorEtcd.Dispatch;

namespace ActorEtcd.Requests;

/// <summary>
/// Tells the <see cref="ICommitObserver"/> how far the cluster had committed at a time of this member's clock. Only a round trip that
/// began here proves that: a message from the leader may have been under way for any length of time.
/// </summary>
internal sealed partial class RequestBatcherActor
{
    private readonly ICommitObserver? _commits;
    private TimeSpan _roundStartedAt;
    private TimeSpan _nextReportFrom = TimeSpan.MinValue;
    private bool _isReportDue;

    private void AskForReport()
    {
        _isReportDue = true;
        StartRound();
    }

    /// <summary>No entry after the index was committed before the request began.</summary>
    private void Report(long index, TimeSpan begunAt)
    {
        if (!_isReportDue || _commits is null || begunAt < _nextReportFrom)
        {
            return;
        }

        _nextReportFrom = begunAt + (_commits.Interval / 2);
        var age = Now - begunAt;
        _commits.CommittedAtMost(index, age);

        // After a slow round trip, the next report is due at once.
        _isReportDue = age >= _commits.Interval;
        if (_isReportDue)
        {
            ScheduleFlush();
        }
        else
        {
            Timers.StartSingleTimer(ReportDue.Instance, ReportDue.Instance, _commits.Interval - age);
        }
    }

    private sealed record ReportDue : INodeMessage
    {
        public static readonly ReportDue Instance = new();
    }
}
