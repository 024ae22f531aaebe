using ActorEtcd.Raft.Recovery;

namespace ActorEtcd.Raft.Health;

/// <summary>
/// Proves within a second that only the link between the leader and one follower of three voters is cut. That follower
/// asks the other for a pre-vote, which probes it in return and reports the response. All three links are then known,
/// so <see cref="Placement"/> need not wait for the periodic probes.
/// </summary>
internal sealed class Detour(RaftSettings settings)
{
    /// <summary>Outlasts two retransmissions of TCP, so that a brief cut moves no leader.</summary>
    private const double SilentPeriods = 0.75;

    private (MemberId Peer, TimeSpan At) _asked;
    private (long Term, TimeSpan At) _reached;

    /// <summary>At the leader: the follower that reaches a silent one, if an election would be quick.</summary>
    public static Progress? Find(RaftState s, Leadership leading)
    {
        var relay = leading.Members.FirstOrDefault(static member => member.Report is { ReachesLeaderless: true });
        if (relay?.Report is not { } report || s.Configuration.Voters.Length != 3)
        {
            return null;
        }

        // An old report may describe a link that has failed since. With a slow disk, the election would stop all
        // clients for long in order to help those of one follower.
        var isFresh = s.Now - relay.ReportedAt < s.Settings.Grace;
        var areDisksFast = report.FlushTime < s.Settings.SlowFlush && s.Health.Disk.Worst(s.Now) < s.Settings.SlowFlush;
        return isFresh && areDisksFast && s.Configuration.Voters.Any(IsSilent) ? relay : null;

        bool IsSilent(MemberId voter) => voter != s.Id && voter != relay.Id
            && s.Now - leading.Find(voter)!.HeardAt >= SilentPeriods * s.Settings.HealthPeriod;
    }

    /// <summary>The peer has asked for a pre-vote, while this member hears the leader.</summary>
    public void OnLeaderless(RaftState s, MemberId peer, List<RaftEffect> fx)
    {
        var isOtherFollower = s.Leading is null && peer != s.Leader && s.Configuration.IsVoter(peer);
        if (isOtherFollower && s.Configuration.Voters.Length == 3)
        {
            _asked = (peer, s.Now);
            Probing.Ask(s, peer, fx);
        }
    }

    public void OnResponse(RaftState s, MemberId peer) =>
        _reached = peer == _asked.Peer && s.Now - _asked.At < settings.Grace ? (s.Term, s.Now) : _reached;

    public bool ReachesLeaderless(RaftState s) => _reached.Term == s.Term && s.Now - _reached.At < settings.Grace;
}
