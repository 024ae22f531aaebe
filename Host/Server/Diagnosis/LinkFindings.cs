using static ActorEtcd.Host.Server.Diagnosis.Wording;

namespace ActorEtcd.Host.Server.Diagnosis;

/// <summary>Broken and slow links between members that run.</summary>
internal static class LinkFindings
{
    private const string CheckNetwork =
        "Look for certificate errors in the log, and check the network and the firewall between the peer URLs in "
        + "'etcdctl member list'.";
    private const string RoundTrips = "etcd_network_peer_round_trip_time_seconds_bucket";

    // Bounds of buckets, in seconds. TCP repeats a lost packet after 200 ms at the earliest.
    private const string Fast = "0.0512";
    private const string Slow = "0.2048";
    private const string Any = "+Inf";

    private const int SlowTripsMin = 3;
    private const int LateTripsMin = 2;
    private const double SlowShareMin = 0.4;
    private const double FastShareMin = 0.1;

    /// <summary>How many times as many slow heartbeats a lossy link has had as the leader's best one.</summary>
    private const int LossyFactor = 5;

    public static IEnumerable<Finding> Of(ClusterReport cluster) => Broken(cluster.Responding).Concat(Delayed(cluster));

    private static IEnumerable<Finding> Broken(IReadOnlyList<MemberReport> running)
    {
        MemberReport[] PeersOf(MemberReport member) => [.. running.Where(peer => peer != member)];

        // Of two members, neither is the one that is cut off.
        MemberReport[] cutOff =
            [.. running.Where(member => running.Count > 2 && PeersOf(member).All(peer => IsDown(member, peer)))];
        foreach (var member in cutOff)
        {
            var evidence = $"it runs, but its links to {Names(PeersOf(member))} are down";
            yield return new(
                Cause.CutOff, [member], $"{member.Name} is cut off from its peers.", evidence, CheckNetwork);
        }

        MemberReport[] rest = [.. running.Except(cutOff)];
        foreach (var (index, one) in rest.Index())
        {
            foreach (var other in rest.Skip(index + 1).Where(other => IsDown(one, other)))
            {
                var (from, to) = one.Reaches(other) == false ? (one, other) : (other, one);
                yield return new(
                    Cause.LinkDown,
                    [one, other],
                    $"The link between {one.Name} and {other.Name} is down.",
                    $"both run, but {from.Name} gets no response from {to.Name}",
                    CheckNetwork);
            }
        }
    }

    private static bool IsDown(MemberReport one, MemberReport other)
        => one.Reaches(other) == false || other.Reaches(one) == false;

    /// <summary>Only a leader measures round trips.</summary>
    private static IEnumerable<Finding> Delayed(ClusterReport cluster)
    {
        if (cluster.Leader is not { Metrics: { } now, Earlier: { } before } leader)
        {
            yield break;
        }

        MemberReport[] peers = [.. cluster.Responding.Where(peer => peer != leader && !IsDown(leader, peer))];
        foreach (var peer in peers)
        {
            var (trips, slow, late) = (Recent(peer, Any), RecentOver(peer, Slow), RecentOver(peer, Fast));
            var isSlow = slow >= SlowTripsMin && slow >= SlowShareMin * trips;

            // Lost packets delay fewer heartbeats, as a busy leader does too. But that delays those to all peers.
            var isLossy = late >= LateTripsMin && peers.Any(other => Recent(other, Any) > 0
                && RecentOver(other, Fast) == 0
                && Over(now, peer, Slow) >= LossyFactor * (1 + Over(now, other, Slow)));

            // A link that has never been fast is merely long.
            var wasFast = Within(now, peer, Fast) >= FastShareMin * Within(now, peer, Any);
            if (wasFast && (isSlow || isLossy))
            {
                var (count, bound) = isSlow ? (slow, 200) : (late, 50);
                yield return new(
                    Cause.SlowLink,
                    [peer, leader],
                    $"The link between {leader.Name} and {peer.Name} is slow.",
                    $"{(long)count} of the last {(long)trips} heartbeats took over {bound} ms",
                    "Look for packet loss or a lack of CPU: docs/operating/sick-members.md#find-the-cause");
            }
        }

        double Recent(MemberReport peer, string bound) => Within(now, peer, bound) - Within(before, peer, bound);

        double RecentOver(MemberReport peer, string bound) => Recent(peer, Any) - Recent(peer, bound);
    }

    private static double Over(MetricSet metrics, MemberReport peer, string bound)
        => Within(metrics, peer, Any) - Within(metrics, peer, bound);

    private static double Within(MetricSet metrics, MemberReport peer, string bound) => metrics.Of(RoundTrips)
        .FirstOrDefault(series => series.Label("To") == peer.HexId && series.Label("le") == bound)?.Value ?? 0;
}
