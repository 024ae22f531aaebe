using ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Host.Server.Dashboard;

/// <summary>
/// Tracks the current leader and when it was elected. The time is exact if the local member knows it or the dashboard observed the
/// change; otherwise it is the time of the first observation.
/// </summary>
internal sealed class LeaderTracker(Func<DateTimeOffset?>? known, TimeProvider time)
{
    private readonly Lock _gate = new();
    private (ulong Member, ulong Term, DateTimeOffset Since, bool IsExact)? _current;

    public (ulong Member, DateTimeOffset Since, bool IsExact)? Current
    {
        get
        {
            lock (_gate)
            {
                return _current is { } seen ? known?.Invoke() is { } since ? (seen.Member, since, true) : (seen.Member, seen.Since, seen.IsExact) : null;
            }
        }
    }

    /// <summary>Records the leader reported by the member with the highest term.</summary>
    public void Observe(IEnumerable<StatusResponse> statuses)
    {
        if (statuses.Where(static status => status.Leader != 0).MaxBy(static status => status.RaftTerm) is not { } latest)
        {
            return;
        }

        lock (_gate)
        {
            if (_current is not { } before)
            {
                _current = (latest.Leader, latest.RaftTerm, time.GetUtcNow(), false);
            }
            else if (latest.RaftTerm > before.Term)
            {
                _current = (latest.Leader, latest.RaftTerm, time.GetUtcNow(), true);
            }
        }
    }
}
