using System.Collections.Concurrent;
using ActorEtcd.Host.Server.Observability.Metrics;
using ActorEtcd.Persistence.Serialization;

namespace ActorEtcd.Host.Server.Observability.Instruments;

/// <summary>Peer traffic metrics, under etcd's names.</summary>
internal sealed class PeerMetrics(MetricRegistry registry) : IPeerTrafficObserver
{
    private readonly MetricFamily<Counter> _sent = registry.Counters(
        "etcd_network_peer_sent_bytes_total", "Bytes of messages sent to the peer.", "To");

    private readonly MetricFamily<Counter> _received = registry.Counters(
        "etcd_network_peer_received_bytes_total", "Bytes of messages received from the peer.", "From");

    private readonly MetricFamily<Counter> _sendFailures = registry.Counters(
        "etcd_network_peer_sent_failures_total", "Messages to the peer that could not be sent.", "To");

    private readonly MetricFamily<Histogram> _roundTrip = registry.Histograms(
        "etcd_network_peer_round_trip_time_seconds",
        "Round-trip time of heartbeats.",
        Histogram.Exponential(0.0001, 2, 16),
        "To");

    private readonly MetricFamily<Gauge> _active = registry.Gauges(
        "etcd_network_active_peers", "Whether the peer is active: 1 or 0.", "Local", "Remote");

    private readonly MetricFamily<Counter> _disconnected = registry.Counters(
        "etcd_network_disconnected_peers_total", "Number of times that the peer became inactive.", "Local", "Remote");

    private readonly ConcurrentDictionary<MemberId, Counter> _sentTo = new();
    private readonly ConcurrentDictionary<MemberId, Counter> _receivedFrom = new();
    private readonly ConcurrentDictionary<MemberId, Histogram> _roundTripTo = new();

    public void Sent(MemberId to, int bytes)
        => _sentTo.GetOrAdd(to, static (member, self) => self.BeginSending(member.ToString()), this).Add(bytes);

    /// <summary>Counts a dropped message.</summary>
    public void SendFailed(MemberId to) => _sendFailures.With(to.ToString()).Increment();

    public void Received(MemberId from, int bytes)
        => _receivedFrom.GetOrAdd(from, static (member, family) => family.With(member.ToString()), _received).Add(bytes);

    public void RoundTrip(MemberId to, TimeSpan duration)
        => _roundTripTo.GetOrAdd(to, static (member, family) => family.With(member.ToString()), _roundTrip).Observe(duration.TotalSeconds);

    // Creates the failure series with the first message, so that a rate exists before the first failure.
    private Counter BeginSending(string to)
    {
        _sendFailures.With(to);
        return _sent.With(to);
    }

    /// <summary>Records that a peer became reachable or unreachable.</summary>
    public void ReachabilityChanged(MemberId self, MemberId peer, bool isReachable)
    {
        _active.With(self.ToString(), peer.ToString()).Set(isReachable ? 1 : 0);
        _disconnected.With(self.ToString(), peer.ToString()).Add(isReachable ? 0 : 1);
    }
}
