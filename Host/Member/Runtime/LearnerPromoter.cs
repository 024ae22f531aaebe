using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Members;
using Akka.Event;

namespace ActorEtcd.Host.Member.Runtime;

/// <summary>
/// Implements <c>--auto-promote-learners</c>: checks each learner once per interval, and promotes one that was ready at every check
/// for five intervals. The promotion is an ordinary membership change, with the same validation as an operator's.
/// </summary>
internal sealed class LearnerPromoter(TimeSpan interval, TimeProvider time, MemberLog log)
{
    private const int StableIntervals = 5;

    private Dictionary<MemberId, long> _readySince = [];

    /// <summary>The learners while this member is the leader; otherwise none.</summary>
    public required Func<IEnumerable<ActorEtcd.Members.Member>> Learners { get; init; }

    public required Func<ActorEtcd.Members.Member, Task<MemberReadiness>> ReadinessOf { get; init; }

    public required Func<MemberId, Task> Promote { get; init; }

    public async Task RunAsync(CancellationToken stopping)
    {
        while (true)
        {
            await Task.Delay(interval, time, stopping).ConfigureAwait(false);
            await CheckAsync(stopping).Observed().WaitAsync(stopping).ConfigureAwait(false);
        }
    }

    /// <summary>Checks all learners and promotes at most one, since Raft allows one membership change at a time.</summary>
    public async Task CheckAsync(CancellationToken stopping)
    {
        var reports = await Task.WhenAll(Learners().Select(ReadinessOf)).ConfigureAwait(false);
        var now = time.GetTimestamp();
        _readySince = reports
            .Where(static report => report.IsReady)
            .Select(static report => new MemberId(report.Id))
            .ToDictionary(static id => id, id => _readySince.GetValueOrDefault(id, now));
        var learner = _readySince.Keys.FirstOrDefault(id => time.GetElapsedTime(_readySince[id], now) >= StableIntervals * interval);
        if (learner.IsNone || stopping.IsCancellationRequested)
        {
            return;
        }

        // After a failure the learner has to qualify again, which spaces the attempts.
        _readySince.Remove(learner);
        try
        {
            await Promote(learner).ConfigureAwait(false);
            log(LogLevel.InfoLevel, "promoted a learner that has stayed caught up", ("member-id", learner.ToString()));
        }
        catch (EtcdException failure)
        {
            log(LogLevel.WarningLevel, "failed to promote a learner, will retry", ("member-id", learner.ToString()), ("reason", failure.Error.ToString()));
        }
    }
}
