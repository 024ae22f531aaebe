using ActorEtcd.Log;

namespace ActorEtcd.Raft;

/// <summary>Decides whether this member has an <see cref="Outage"/>. One begins at a periodic check, and ends as soon as its cause does.</summary>
internal sealed class OutageWatch
{
    private const int IsolatedPeriods = 2;

    /// <summary>The default request timeout, so that no election fails a request that it would not have timed out.</summary>
    private const int ElectionPeriods = 7;

    private TimeSpan _contactAt;
    private TimeSpan _withoutQuorumAt;
    private TimeSpan? _suspectedAt;

    public Outage Current { get; private set; }

    /// <summary>Peers that are starting too get as long as an election.</summary>
    public void Start(RaftState s) => _contactAt = s.Now + ((ElectionPeriods - IsolatedPeriods) * s.Settings.HealthPeriod);

    /// <summary>This member leads, or has a leader that hears it.</summary>
    public void InContact(TimeSpan now) => _contactAt = now;

    public void Check(RaftState s)
    {
        _withoutQuorumAt = ReachesQuorum(s) ? _withoutQuorumAt : s.Now;
        var found = Find(s);
        _suspectedAt = found == Outage.None ? null : _suspectedAt ?? s.Now;

        // After a pause of this process, the messages that disprove the suspicion are still queued.
        Current = s.Now - _suspectedAt >= s.Settings.Grace ? found : Outage.None;
    }

    public void EndIfOver(RaftState s)
    {
        if (Current != Outage.None)
        {
            Check(s);
        }
    }

    private static bool ReachesQuorum(RaftState s)
        => s.Configuration.Voters.Count(id => id == s.Id || s.Health.Links.IsUp(id, s.Now)) >= RaftConfiguration.Majority(s.Configuration.Voters.Length);

    private Outage Find(RaftState s)
    {
        var (period, silence) = (s.Settings.HealthPeriod, s.Now - _contactAt);
        return s.Leading is not null ? Outage.None
            : s.Health.Disk.IsStalled(s.Now) && (s.Install is not null || !HealthState.HasRoom(s)) ? Outage.Backlog
            : _withoutQuorumAt == s.Now && silence >= IsolatedPeriods * period ? Outage.Isolated
            : silence >= ElectionPeriods * period && s.Now - _withoutQuorumAt >= ElectionPeriods * period ? Outage.NoLeader
            : Outage.None;
    }
}
