namespace ActorEtcd.Raft.Arbiter;

/// <summary>
/// A claim locks out the peer and cannot be taken back, and a sick member suspects its healthy peer too. So a member
/// first shows that it can serve, by an fsync and then reads of the record that all began after the suspicion. This
/// only delays or withholds a claim, so safety does not depend on it.
/// </summary>
internal sealed class ClaimEvidence(RaftSettings settings)
{
    /// <summary>A member that loses packets often gets one prompt response, but rarely this many in turn.</summary>
    private const int Reads = 16;

    /// <summary>Long enough for a healthy follower to claim first, even if this leader's heartbeats reach it.</summary>
    private const double YieldTimeouts = 2.5;

    /// <summary>An intermittent fault must not look cured in its pauses.</summary>
    private const int RememberedPeriods = 10;

    /// <summary>One slow read must not make the following ones look prompt.</summary>
    private const int SmoothingReads = 8;

    /// <summary>TCP takes at least 200 ms to repeat a lost packet.</summary>
    private static readonly TimeSpan JitterMax = TimeSpan.FromMilliseconds(150);

    private Step _step;
    private TimeSpan _stepAt;
    private TimeSpan? _suspectSince;
    private TimeSpan? _troubleAt;
    private TimeSpan? _usualRead;
    private long _write;
    private int _reads;

    private enum Step
    {
        None,
        Writing,
        ReadDue,
        Reading,
        Complete,
    }

    public bool AwaitsWrite => _step == Step.Writing;

    public bool NeedsRead => _step == Step.ReadDue;

    public bool Suffices(RaftState s)
    {
        var knowsOfTrouble = s.Health.IsDiskFull || s.Now - _troubleAt < RememberedPeriods * settings.HealthPeriod;
        var hasYielded = s.Now - _suspectSince >= YieldTimeouts * settings.ElectionTimeout;
        var yields = knowsOfTrouble && !hasYielded && s.Pair.Record is { IsOpen: true };
        return _step == Step.Complete && !s.Health.Disk.IsStalled(s.Now) && !yields;
    }

    public void Check(RaftState s, List<RaftEffect> fx)
    {
        var isSuspicious = s.Pair is { IsHolder: false, Peer.IsSuspect: true } && !s.Health.IsStopping;
        _suspectSince = isSuspicious ? _suspectSince ?? s.Now : null;
        var isOutdated = _step == Step.Complete && s.Now - _stepAt > 2 * settings.Grace;
        if (!isSuspicious || PairRules.Claim(s) is null)
        {
            _step = Step.None;
        }
        else if (_step == Step.None || isOutdated)
        {
            Begin(s, fx);
        }
        else if (AwaitsWrite && s.Persist.Acknowledged >= _write)
        {
            (_step, _stepAt, _reads) = (Step.ReadDue, s.Now, 0);
        }

        var hasSlowDisk = _step != Step.None && HasRival(s) && s.Health.Disk.Worst(s.Now) >= settings.Grace;
        _troubleAt = hasSlowDisk ? s.Now : _troubleAt;
    }

    public bool IsLate(TimeSpan read) => read > (2 * _usualRead) + JitterMax;

    public void ReadBegan() => _step = Step.Reading;

    /// <summary>Call it for every read, because the others show how long one usually takes.</summary>
    public void ReadEnded(RaftState s, TimeSpan took, bool hasFailed)
    {
        var isLate = HasRival(s) && IsLate(took);
        if (!hasFailed)
        {
            _usualRead = took > _usualRead ? _usualRead + ((took - _usualRead) / SmoothingReads) : took;
        }

        if (_step == Step.Reading)
        {
            var needsMore = HasRival(s) && ++_reads < Reads && s.Now + took - _stepAt < settings.Grace;
            _troubleAt = hasFailed || isLate ? s.Now : _troubleAt;
            (_step, _stepAt) = hasFailed ? (Step.None, s.Now)
                : needsMore ? (Step.ReadDue, _stepAt)
                : (Step.Complete, s.Now);
        }
    }

    /// <summary>A peer whose process is gone does not compete, so it does not matter which one is quicker.</summary>
    private static bool HasRival(RaftState s) => !s.Pair.Peer.IsGone;

    private void Begin(RaftState s, List<RaftEffect> fx)
    {
        // The vote is unchanged, so no election has to wait for this write.
        (_step, _write) = (Step.Writing, s.Persist.Request(lastIndex: 0, bytes: 0, s.Now));
        fx.Add(new RaftEffect.WriteTermAndVote(_write, s.Term, s.Vote));

        // Without a leader there are no heartbeats, so a healthy peer is silent too. Unless it is asked for a response,
        // it could be taken for dead and locked out.
        if (s.Leading is null && !s.IsWritingVote)
        {
            Elections.OnSuspicion(s, fx);
        }
    }
}
