namespace ActorEtcd.Host.Member.Standby;

/// <summary>
/// Measures how stale a member is. Once it has the revision that a poll returned, it has every write that was acknowledged before that poll
/// was sent. Thread-safe.
/// </summary>
internal sealed class LagTracker(TimeProvider time)
{
    /// <summary>Further polls are not remembered, which only overstates the lag while the member catches up.</summary>
    private const int PollsMax = 4096;

    private readonly Lock _gate = new();
    private readonly Queue<(long SentAt, long Revision)> _ahead = new();
    private long _levelAt = time.GetTimestamp();
    private long _sourceRevision;
    private volatile bool _hasBeenLevel;

    /// <summary>The revision of the last poll; 0 before the first.</summary>
    public long SourceRevision => Volatile.Read(ref _sourceRevision);

    /// <summary>Until then, the lag counts only from the member's start.</summary>
    public bool HasBeenLevel => _hasBeenLevel;

    public void Polled(long sentAt, long sourceRevision, long ownRevision)
    {
        lock (_gate)
        {
            Volatile.Write(ref _sourceRevision, sourceRevision);
            Advance(ownRevision);
            if (_ahead.Count < PollsMax)
            {
                _ahead.Enqueue((sentAt, sourceRevision));
            }
        }
    }

    public TimeSpan LagAt(long ownRevision)
    {
        lock (_gate)
        {
            Advance(ownRevision);
            return time.GetElapsedTime(_levelAt);
        }
    }

    private void Advance(long ownRevision)
    {
        while (_ahead.TryPeek(out var poll) && poll.Revision <= ownRevision)
        {
            _levelAt = _ahead.Dequeue().SentAt;
            _hasBeenLevel = true;
        }
    }
}
