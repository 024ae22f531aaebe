namespace ActorEtcd.Members;

/// <summary>Tracks how long each peer has responded without interruption. Single owner: the members actor.</summary>
internal sealed class PeerActivity
{
    /// <summary>A peer is inactive after this much silence. It spans several probes, so one lost probe does not count.</summary>
    public static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(2.5);

    private readonly Dictionary<MemberId, (TimeSpan Since, TimeSpan Last)> _peers = [];

    /// <param name="member">The peer that responded.</param>
    /// <param name="now">The time of the response.</param>
    /// <param name="unnoticedFor">How long a peer that was inactive may have been back already.</param>
    public void Heard(MemberId member, TimeSpan now, TimeSpan unnoticedFor = default)
        => _peers[member] = (now - (ActiveFor(member, now) ?? unnoticedFor), now);

    /// <summary>The peer is inactive until it responds again.</summary>
    public void Forget(MemberId member) => _peers.Remove(member);

    /// <summary>How long the peer has responded without interruption; null if it is inactive.</summary>
    public TimeSpan? ActiveFor(MemberId member, TimeSpan now)
        => _peers.TryGetValue(member, out var peer) && now - peer.Last <= SilenceMax ? now - peer.Since : null;
}
