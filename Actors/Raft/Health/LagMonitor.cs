namespace ActorEtcd.Raft.Health;

/// <summary>
/// Measures a follower's lag in time, because a number of entries says nothing about how long a request would wait.
/// It follows one commit index at a time, so the result is between the true lag and twice that.
/// </summary>
internal sealed class LagMonitor
{
    private (long Index, TimeSpan HeardAt) _latest;
    private (long Index, TimeSpan HeardAt) _awaited;
    private TimeSpan _currentAt;

    /// <summary>The applied state counts as that of this time.</summary>
    public void Reset(TimeSpan currentAt) => _currentAt = _latest.HeardAt = _awaited.HeardAt = currentAt;

    public void LeaderCommitted(long index, TimeSpan now) => _latest = (Math.Max(_latest.Index, index), now);

    public void Applied(long index)
    {
        if (index >= _awaited.Index)
        {
            _currentAt = index >= _latest.Index ? _latest.HeardAt : _awaited.HeardAt;
            _awaited = _latest;
        }
    }

    /// <summary>The age of the applied state; zero if nothing newer is known to be committed.</summary>
    public TimeSpan Of(RaftState s) => s.Log.AppliedIndex >= _latest.Index ? TimeSpan.Zero : s.Now - _currentAt;
}
