namespace ActorEtcd.Members;

/// <summary>
/// Decides whether to believe peers that report this member's removal. A member started with <c>--force-new-cluster</c> reports it
/// too, although no quorum agreed. A real removal was committed by a quorum, so the voters that do not report it soon cannot form
/// one, or this member stays without a leader. Single owner: the members actor.
/// </summary>
/// <param name="grace">How long after losing its leader this member still counts as having a working quorum.</param>
internal sealed class RemovalClaims(TimeSpan grace)
{
    private readonly Dictionary<MemberId, (TimeSpan Since, bool IsReported)> _claims = [];
    private bool _hasLeader;

    // Null until the first leader is lost. Members that return after a forced start must leave before they elect one.
    private TimeSpan? _leaderLostAt;

    public void LeaderChanged(MemberId leader, TimeSpan now)
    {
        _leaderLostAt = _hasLeader ? now : _leaderLostAt;
        _hasLeader = !leader.IsNone;
    }

    /// <summary>The peer has responded as to a member.</summary>
    public void Withdraw(MemberId peer) => _claims.Remove(peer);

    /// <summary>Records the peer's report, which it repeats for every probe.</summary>
    public RemovalVerdict Add(MemberId peer, MemberTable members, TimeSpan now, bool isHolder = false)
    {
        _claims.TryAdd(peer, (now, false));
        var hasQuorum = isHolder || members.Voters.HasQuorum(voter => !_claims.ContainsKey(voter.Id));
        if (!hasQuorum || !(_hasLeader || now - _leaderLostAt < grace))
        {
            return RemovalVerdict.Removed;
        }

        var (since, isReported) = _claims[peer];
        if (isReported || !_hasLeader || now - since < grace)
        {
            return RemovalVerdict.Undecided;
        }

        _claims[peer] = (since, true);
        return RemovalVerdict.PeerHasSplitOff;
    }
}

/// <summary>What a peer's report of this member's removal means.</summary>
internal enum RemovalVerdict
{
    /// <summary>Nothing to do until the next report.</summary>
    Undecided,

    Removed,

    /// <summary>The quorum has kept working, so the peer runs a cluster of its own. Returned once.</summary>
    PeerHasSplitOff,
}
