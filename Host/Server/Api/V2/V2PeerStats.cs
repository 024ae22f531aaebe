using System.Collections.Concurrent;
using ActorEtcd.Persistence.Serialization;

namespace ActorEtcd.Host.Server.Api.V2;

/// <summary>Peer statistics for <c>/v2/stats</c>. Updated from the transport and Raft actor threads.</summary>
/// <param name="next">The next observer in the chain.</param>
internal sealed class V2PeerStats(IPeerTrafficObserver next) : IPeerTrafficObserver
{
    private readonly ConcurrentDictionary<MemberId, V2FollowerStats> _followers = new();
    private long _sent;
    private long _received;

    public long Sent => Volatile.Read(ref _sent);

    public long Received => Volatile.Read(ref _received);

    public IReadOnlyDictionary<MemberId, V2FollowerStats> Followers => _followers;

    void IPeerTrafficObserver.Sent(MemberId to, int bytes)
    {
        Interlocked.Increment(ref _sent);
        next.Sent(to, bytes);
    }

    void IPeerTrafficObserver.Received(MemberId from, int bytes)
    {
        Interlocked.Increment(ref _received);
        next.Received(from, bytes);
    }

    public void RoundTrip(MemberId to, TimeSpan duration)
        => _followers.GetOrAdd(to, static _ => new V2FollowerStats()).Add(duration);
}
