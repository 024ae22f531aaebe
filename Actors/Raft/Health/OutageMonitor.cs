namespace ActorEtcd.Raft.Health;

/// <summary>Decides whether this member has an <see cref="Outage"/>. One begins at a periodic check, and ends as soon as its cause does.</summary>
internal sealed class OutageMonitor
{
    private const int IsolatedPeriods = 2;

    /// <summary>
    /// The default request timeout. With less, a slow election would fail requests that could still have succeeded.
    /// </summary>
    private const int ElectionPeriods = 7;

    /// <summary>
    /// Longer than an ordinary election. Otherwise the healthy members would send their clients away during it, and the
    /// next endpoint may be the frozen leader.
    /// </summary>
    private const int SuspectPeriods = 3;

    private const int LaggingPeriods = SuspectPeriods + ElectionPeriods;

    private bool _hadContact;
    private TimeSpan _contactAt;
    private TimeSpan _withoutQuorumAt;
    private TimeSpan? _foundAt;
    private TimeSpan _checkedAt;

    public Outage Current { get; private set; }

    /// <summary>An outage that may be beginning. The evidence suffices to prefer another member.</summary>
    public Outage Suspected { get; private set; }

    /// <summary>How much of the time since the last contact this member did not run, and so could not hear.</summary>
    public TimeSpan PausedFor { get; private set; }

    public LagMonitor Lag { get; } = new();

    /// <summary>A member is suspect until it has caught up. Peers that start too get as long as an election.</summary>
    public void Start(RaftState s)
    {
        _contactAt = s.Now + ((ElectionPeriods - IsolatedPeriods) * s.Settings.HealthPeriod);
        Lag.Reset(s.Now - (SuspectPeriods * s.Settings.HealthPeriod));
        Suspected = Outage.NoLeader;
    }

    /// <summary>This member leads, or has a leader that hears it.</summary>
    public void InContact(TimeSpan now) => (_contactAt, _hadContact, PausedFor) = (now, true, TimeSpan.Zero);

    public void Check(RaftState s)
    {
        // A member that runs checks at least twice in a period, so a longer gap is a pause of its own. If that counted
        // as silence of its peers, it would wake up, take itself for isolated and fail its requests.
        var gap = s.Now - (_checkedAt > _contactAt ? _checkedAt : _contactAt);
        PausedFor += gap > s.Settings.HealthPeriod ? gap : TimeSpan.Zero;
        _checkedAt = s.Now;
        _withoutQuorumAt = ReachesQuorum(s) || IsAboutToTakeOver(s) ? _withoutQuorumAt : s.Now;
        var found = Find(s);
        _foundAt = found == Outage.None ? null : _foundAt ?? s.Now;

        // After a pause of this process, the messages that disprove the suspicion are still queued. Without the grace
        // period, the member would end watches and fail requests just before it reads them.
        Current = s.Now - _foundAt >= s.Settings.Grace ? found : Outage.None;
        Suspected = found == Outage.None ? Suspect(s) : found;
    }

    public void EndIfOver(RaftState s)
    {
        Lag.Applied(s.Log.AppliedIndex);
        if (s.Leading is not null)
        {
            Lag.Reset(s.Now);
        }

        if (Suspected != Outage.None)
        {
            Check(s);
        }
    }

    private static bool ReachesQuorum(RaftState s)
        => s.EffectiveVoters.IsQuorum(id => id == s.Id || s.Health.Links.IsUp(id, s.Now));

    /// <summary>In a pair, this is the ordinary election: the only other endpoint is the silent leader.</summary>
    private bool IsAboutToTakeOver(RaftState s) => s.Pair.Calls.HasJustFoundOpen(s)
        && _hadContact && s.Now - _contactAt < SuspectPeriods * s.Settings.HealthPeriod;

    private Outage Find(RaftState s)
    {
        var (period, silence) = (s.Settings.HealthPeriod, s.Now - _contactAt);
        var waited = silence - PausedFor;
        var isBlockedByDisk = s.Health.Disk.IsStalled(s.Now) && (s.Install is not null || !HealthState.HasRoom(s));
        var isIsolated = _withoutQuorumAt == s.Now && waited >= IsolatedPeriods * period;

        // An election can begin only once a quorum is connected. Counting from the last contact alone would fail the
        // requests that arrive during the ordinary election after a partition.
        var hadTimeToElect = waited >= ElectionPeriods * period && s.Now - _withoutQuorumAt >= ElectionPeriods * period;
        var lagsBehindLiveLeader = silence < period && Lag.Of(s) >= LaggingPeriods * period;
        return s.Leading is not null ? Outage.None
            : isBlockedByDisk ? Outage.Backlog
            : isIsolated ? Outage.Isolated
            : hadTimeToElect ? Outage.NoLeader
            : lagsBehindLiveLeader ? Outage.Lagging
            : Outage.None;
    }

    private Outage Suspect(RaftState s)
    {
        var (period, silence) = (s.Settings.HealthPeriod, s.Now - _contactAt);
        var missesLeader = s.Leader.IsNone || silence >= period;
        return s.Leading is not null ? Outage.None
            : missesLeader && _withoutQuorumAt == s.Now ? Outage.Isolated
            : !_hadContact || silence >= SuspectPeriods * period ? Outage.NoLeader
            : Lag.Of(s) >= SuspectPeriods * period ? Outage.Lagging
            : Outage.None;
    }
}
