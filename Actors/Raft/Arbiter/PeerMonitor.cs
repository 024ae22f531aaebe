namespace ActorEtcd.Raft.Arbiter;

/// <summary>
/// Judges the other member of a pair. A wrong verdict costs a pause or some seconds alone, but no data. A leader
/// decides sooner than a follower, so that a cut link needs no election.
/// </summary>
internal sealed class PeerMonitor(RaftSettings settings)
{
    /// <summary>For a peer that is starting too. Only it may know that this directory is an older copy.</summary>
    private const int MeetingTimeouts = 10;

    /// <summary>For a peer that responds. An ordinary election takes up to two.</summary>
    private const int ElectionTimeouts = 3;

    private TimeSpan? _startedAt;
    private TimeSpan? _heardAt;
    private TimeSpan? _recoveryAskedAt;
    private TimeSpan? _leaderlessSince;
    private TimeSpan? _suspectSince;
    private (long Term, long Index, TimeSpan Since) _awaited;
    private bool _isGone;

    /// <summary>Whether the pair cannot serve as long as it needs the peer.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>Since when the peer has kept up with this leader; null if it does not.</summary>
    public TimeSpan? HealthySince { get; private set; }

    /// <summary>
    /// Something has responded in the place of a peer that this launch has not met. The pair may have been restored or
    /// created anew, with another record. So a member starts alone only if nothing responds, whatever the reason.
    /// </summary>
    public bool IsReplaced { get; private set; }

    public bool IsHeard(TimeSpan now) => !_isGone && now - _heardAt < settings.ElectionTimeout;

    public void Heard(TimeSpan now)
    {
        _leaderlessSince = _heardAt is null ? null : _leaderlessSince;
        (_heardAt, _isGone, IsReplaced) = (now, false, false);
    }

    /// <summary>The transport cannot reconnect to it.</summary>
    public void Gone() => _isGone = true;

    /// <summary>Its address responds, but one side does not accept the other.</summary>
    public void Refused() => IsReplaced = _heardAt is null;

    public void AskedToRecover(TimeSpan now) => _recoveryAskedAt = now;

    public void Check(RaftState s)
    {
        var (now, timeout) = (s.Now, settings.ElectionTimeout);
        var follower = s.Leading?.Find(PairRules.PeerOf(s));
        _startedAt ??= now;
        _leaderlessSince = s.Leader.IsNone ? _leaderlessSince ?? now : null;
        var isSuspect = follower is null ? BlocksElection(s) : BlocksLeader(s, follower);
        _suspectSince = isSuspect ? _suspectSince ?? now : null;

        // After a pause of this process, the messages that disprove the suspicion are still queued.
        var isConfirmed = now - _suspectSince >= (follower is null ? settings.Grace : settings.HeartbeatInterval / 2);
        var mayBeStarting = _heardAt is null && now - _startedAt < MeetingTimeouts * timeout;
        HasFailed = !mayBeStarting && !IsReplaced && (_isGone || isConfirmed || now - _recoveryAskedAt < timeout);

        var keepsUp = follower is { Match: > 0, Report.CanLead: true } && !HasFailed;
        HealthySince = keepsUp ? HealthySince ?? now : null;
    }

    private bool BlocksLeader(RaftState s, Progress follower)
    {
        if (_awaited.Term != s.Term || follower.Match >= _awaited.Index)
        {
            _awaited = (s.Term, s.Log.DurableIndex, s.Now);
        }

        return s.Now - follower.HeardAt >= settings.ElectionTimeout / 2
            || s.Now - _awaited.Since >= settings.ElectionTimeout;
    }

    private bool BlocksElection(RaftState s)
    {
        var isSilent = _heardAt is null || s.Now - _heardAt >= settings.ElectionTimeout;

        // A leader that asks for a campaign votes at once, unless its disk hangs.
        var wasAsked = s.CampaignIsTransfer && s.Vote == s.Id;
        var timeouts = isSilent ? 0 : wasAsked ? 0.5 : ElectionTimeouts;
        return s.Now - _leaderlessSince >= timeouts * settings.ElectionTimeout;
    }
}
