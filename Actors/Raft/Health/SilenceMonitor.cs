namespace ActorEtcd.Raft.Health;

/// <summary>
/// Suspects a leader whose silence is far outside the recent spacing of its messages. The margin follows the worst
/// recent delay, not the mean and deviation of an accrual detector, which forget one long pause among many heartbeats.
/// Once it reaches the election timeout, only that timeout applies.
/// </summary>
internal sealed class SilenceMonitor(RaftSettings settings)
{
    private const double FloorPeriods = 0.3;

    /// <summary>By default, one pause that causes a false suspicion takes the margin to the election timeout.</summary>
    private const int DelayFactor = 4;

    /// <summary>
    /// How long a new leader is only observed. Until its delays are known, the margin may be too narrow for them, and
    /// each leader on an uneven network would be replaced in turn.
    /// </summary>
    private const int LearningPeriods = 5;

    private static readonly TimeSpan HalfLife = TimeSpan.FromMinutes(10);

    /// <summary>A heartbeat may always be this late. TCP takes over 200 ms to repeat a lost packet.</summary>
    private static readonly TimeSpan DelayMin = TimeSpan.FromMilliseconds(400);

    private readonly TimeSpan _floor =
        new[] { settings.HeartbeatInterval + DelayMin, settings.Grace, FloorPeriods * settings.HealthPeriod }.Max();

    private (long Term, TimeSpan Since, TimeSpan HeardAt) _leader;
    private (MemberId Id, TimeSpan HeardAt) _suspect;
    private (TimeSpan Delay, TimeSpan At) _worst;
    private TimeSpan? _doubtedAt;

    private TimeSpan Margin => _floor + (DelayFactor * _worst.Delay);

    /// <summary>
    /// The last part of the margin, in which this member is known to run. Without it, a member that wakes from a pause
    /// would suspect a leader whose heartbeats wait in its own queue.
    /// </summary>
    private TimeSpan Confirmation => settings.HeartbeatInterval / 2;

    private TimeSpan DoubtAt => _leader.HeardAt + Margin - Confirmation;

    public void LeaderHeard(long term, TimeSpan now)
    {
        _leader = term == _leader.Term ? _leader : (term, now, now);
        Note(now - _leader.HeardAt - settings.HeartbeatInterval, now);
        (_leader.HeardAt, _doubtedAt) = (now, null);
    }

    /// <summary>
    /// A suspect that returns was only late, even if it has been replaced. Unless that widens the margin, each further
    /// pause of the same length costs another election.
    /// </summary>
    public void PeerHeard(MemberId peer, TimeSpan now)
    {
        if (peer == _suspect.Id)
        {
            Note(now - _suspect.HeardAt - settings.HeartbeatInterval, now);
            _suspect = default;
        }
    }

    /// <summary>When to call <see cref="Suspects"/>; null while the election timeout alone applies.</summary>
    public TimeSpan? DueAt(RaftState s)
    {
        var hasLearnt = _leader.Term == s.Term
            && _leader.HeardAt - _leader.Since >= LearningPeriods * settings.HealthPeriod;
        var canReplace = s is { Role: RaftRole.Follower, Leader.IsNone: false, Recovery: null }
            && s.Configuration.Voters.Length > 2 && s.Configuration.IsVoter(s.Id) && Failover.IsEnabled(settings);
        var isWatching = hasLearnt && canReplace && Margin < settings.ElectionTimeout;
        return isWatching ? (_doubtedAt + Confirmation) ?? DoubtAt : null;
    }

    /// <param name="lateness">Of the timer. A pause of this member widens the margin like one of the leader.</param>
    public bool Suspects(RaftState s, TimeSpan lateness)
    {
        Note(DueAt(s) is null ? TimeSpan.Zero : lateness, s.Now);
        _doubtedAt = DueAt(s) is null || s.Now < DoubtAt ? null : _doubtedAt ?? s.Now;
        var isSilent = s.Now >= _doubtedAt + Confirmation;
        _suspect = isSilent ? (s.Leader, _leader.HeardAt) : _suspect;
        return isSilent;
    }

    private void Note(TimeSpan delay, TimeSpan now)
    {
        // A longer silence is a failure, which no election timeout would have waited out. If it counted as a delay, one
        // crash would turn off the early detection of the next.
        if (delay >= TimeSpan.Zero && delay < 2 * settings.ElectionTimeout)
        {
            var remembered = _worst.Delay * Math.Pow(0.5, (now - _worst.At) / HalfLife);
            _worst = (delay > remembered ? delay : remembered, now);
        }
    }
}
