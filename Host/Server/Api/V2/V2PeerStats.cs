using System.Collections.Concurrent;
using ActorEtcd.Persistence.Serialization;

namespace ActorEtcd.Host.Server.Api.V2;

/// <summary>Peer statistics for <c>/v2/stats</c>. Updated from the transport and Raft actor threads.</summary>
/// <param name="next">The next observer in the chain.</param>
internal sealed class V2PeerStats(IPeerTrafficObserver next, TimeProvider time) : IPeerTrafficObserver
{
    private readonly ConcurrentDictionary<MemberId, V2FollowerStats> _followers = new();

    public V2Traffic Sent { get; } = new("send", time);

    public V2Traffic Received { get; } = new("recv", time);

    public IReadOnlyDictionary<MemberId, V2FollowerStats> Followers => _followers;

    void IPeerTrafficObserver.Sent(MemberId to, int bytes)
    {
        Sent.Add(bytes);
        next.Sent(to, bytes);
    }

    void IPeerTrafficObserver.Received(MemberId from, int bytes)
    {
        Received.Add(bytes);
        next.Received(from, bytes);
    }

    public void RoundTrip(MemberId to, TimeSpan duration)
        => _followers.GetOrAdd(to, static _ => new V2FollowerStats()).Add(duration);
}
