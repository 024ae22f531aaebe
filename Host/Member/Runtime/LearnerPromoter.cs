using ActorEtcd.Members;
using Akka.Event;

namespace ActorEtcd.Host.Member.Runtime;

/// <summary>
/// Implements <c>--auto-promote-learners</c>: surveys the cluster once per interval, and promotes a learner after
/// five without an obstacle. That is an ordinary membership change, with the same validation as an operator's.
/// </summary>
internal sealed class LearnerPromoter(TimeSpan interval, TimeProvider time, MemberLog log)
{
    private const int StableIntervals = 5;

    private Dictionary<MemberId, long> _readySince = [];
    private Dictionary<MemberId, string?> _obstacles = [];

    /// <summary>The learners while this member is the leader; otherwise none.</summary>
    public required Func<IEnumerable<ActorEtcd.Members.Member>> Learners { get; init; }

    public required Func<Task<ClusterReadiness>> Survey { get; init; }

    public required Func<MemberId, Task> Promote { get; init; }

    /// <summary>Checks all learners and promotes at most one, since Raft allows one membership change at a time.</summary>
    public async Task CheckAsync(CancellationToken stopping)
    {
        MemberId[] learners = [.. Learners().Select(static member => member.Id)];
        var cluster = learners.Length == 0 ? null : await Survey().ConfigureAwait(false);
        var obstacles = learners.ToDictionary(static id => id, id => cluster!.ObstacleToPromoting(id));
        foreach (var (id, obstacle) in obstacles.Except(_obstacles).Where(static entry => entry.Value is not null))
        {
            log(LogLevel.InfoLevel, "not promoting a learner yet", ("member-id", id.ToString()), ("reason", obstacle!));
        }

        _obstacles = obstacles;
        var now = time.GetTimestamp();
        _readySince = learners
            .Where(id => obstacles[id] is null)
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
