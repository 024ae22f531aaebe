using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Member.Transport;
using static ActorEtcd.Host.Server.Diagnosis.Wording;

namespace ActorEtcd.Host.Server.Diagnosis;

/// <summary>Broken and slow links between members that run.</summary>
internal static class LinkFindings
{
    public const string FlagsMetric = "actor_etcd_peer_flags_differ";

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

    public static IEnumerable<Finding> Of(ClusterReport cluster)
    {
        MemberReport[] running = [.. cluster.Responding.Where(static member => !member.HasFallenSilent)];
        return [.. Misconfigured(cluster), .. Rejected(cluster), .. Broken(running), .. Delayed(cluster)];
    }

    public static string UrlsOf(MemberReport member)
        => member.Listed is { } listed ? $"; its peer URL is {string.Join(',', listed.PeerURLs)}" : "";

    /// <summary>
    /// Says why the last dials of these links failed, if their members have logged that. A member shows its log only
    /// to root, and to nobody before its first quorum, but it always counts the handshakes that it rejects.
    /// </summary>
    public static Finding Explained(Finding finding, IEnumerable<(MemberReport From, MemberReport To)> links)
    {
        var all = links.ToArray();
        LogLine[] dials = [.. all.Select(static link => LastFailedDial(link.From, link.To)).OfType<LogLine>()];
        var row = FindingRow.FailedDials.FirstOrDefault(kind => dials.Any(line => kind.Signs.Any(
            sign => line.Text.Contains(sign, StringComparison.Ordinal)))).Row;
        row ??= dials.Length == 0 && all.Any(static link => RejectsPeers(link.To)) ? FindingRow.RejectedDial : null;
        return row is null ? finding : finding.ExplainedBy(row);
    }

    /// <returns>Null if the member has logged none since it last lost that link, or its log is not known.</returns>
    public static LogLine? LastFailedDial(MemberReport from, MemberReport to)
        => Last(from.Log.Where(line => (line.IsFailedDial || line.IsLostLink) && line.Names(to)))
            is { IsFailedDial: true } last ? last : null;

    /// <summary>Ages are rounded. Of lines with the same age, the last failed dial counts.</summary>
    private static LogLine? Last(IEnumerable<LogLine> lines)
        => lines.Reverse().MinBy(static line => (line.Age, line.IsLostLink));

    // A member dates its symptoms only once it has served.
    private static bool RejectsPeers(MemberReport member)
        => member.Metrics?.Value(Symptom.RejectionsMetric, "listener", "peer") > 0
            && !(member.Metrics.Value(Symptom.AgeMetric, "detail", Symptom.Rejected("peer"))
                > Symptom.Lasts.TotalSeconds);

    /// <summary>Old flags may do no harm after <c>member update</c>, so they count only if a link fails.</summary>
    private static IEnumerable<Finding> Misconfigured(ClusterReport cluster)
    {
        MemberReport[] members =
        [
            .. cluster.Responding.Where(member => member.Value(FlagsMetric) == 1
                && (cluster.Responding.Any(peer => peer.Reaches(member) == false)
                    || cluster.ReadinessOf(member)?.Problem == MemberReadiness.Silent)),
        ];
        if (members.Length > 0)
        {
            yield return new(
                QuorumFindings.HasMoved(cluster) ? FindingRow.MovedQuorum : Cause.PeerFlags,
                members,
                $"The peer flags of {Names(members)} give another address or scheme than the member list.",
                string.Join("; ", members.Select(static one => $"peers do not reach {one.Name}{UrlsOf(one)}")));
        }
    }

    /// <summary>Open links outlast a bad renewal, so only a new handshake shows it.</summary>
    private static IEnumerable<Finding> Rejected(ClusterReport cluster)
    {
        var failures = (
            from caller in cluster.Responding
            from called in cluster.Members
            let reason = HandshakeFailure(caller, called)
            where reason is not null
            select (Ends: new[] { called, caller }, Text: $"{caller.Name} calls {called.Name}: {reason}")).ToArray();
        if (failures.Length == 0)
        {
            yield break;
        }

        // A bad certificate is at one end of every failure. A bad CA can fail them all.
        MemberReport[] common = [.. failures[0].Ends.Where(end => failures.All(one => one.Ends.Contains(end)))];
        var members = common.Length > 0 ? common : [.. cluster.Members.Where(
            member => failures.Any(one => one.Ends.Contains(member)))];
        yield return new(
            Cause.PeerCertificate,
            members,
            members is [var culprit]
                ? $"New peer connections of {culprit.Name} fail their TLS handshake."
                : $"New connections between {Names(members)} fail their TLS handshake.",
            string.Join("; ", failures.Select(static one => one.Text)));
    }

    // A member without a leader makes no survey, but has logged why its link is down. That text may be root's alone.
    private static string? HandshakeFailure(MemberReport caller, MemberReport called)
        => caller.OpinionOf(called)?.Problem.Split(": ", 2) is [MemberReadiness.FailsHandshake, var reason] ? reason
            : caller.Reaches(called) == false
                && Last(caller.Log.Where(line => line.IsFailedDial && line.Names(called))) is { } last
                && TlsFailure.IsRefusal(last.Text) ? "it has logged a TLS error"
            : null;

    private static IEnumerable<Finding> Broken(MemberReport[] running)
    {
        MemberReport[] PeersOf(MemberReport member) => [.. running.Where(peer => peer != member)];

        // Of two members, neither is the one that is cut off.
        MemberReport[] cutOff =
            [.. running.Where(member => running.Length > 2 && PeersOf(member).All(peer => IsDown(member, peer)))];
        foreach (var member in cutOff)
        {
            var evidence = $"{member.Name} runs, but its links to {Names(PeersOf(member))} are down{UrlsOf(member)}";
            yield return Explained(
                new(Cause.CutOff, [member], $"{Who} is cut off from its peers.", evidence),
                PeersOf(member).SelectMany(peer => new[] { (member, peer), (peer, member) }));
        }

        MemberReport[] rest = [.. running.Except(cutOff)];
        (MemberReport From, MemberReport To)[] down =
        [
            .. rest.SelectMany((one, index) => rest.Skip(index + 1).Where(other => IsDown(one, other))
                .Select(other => one.Reaches(other) == false ? (one, other) : (other, one))),
        ];
        if (down.Length > 0)
        {
            MemberReport[] ends = [.. rest.Where(one => down.Any(link => link.From == one || link.To == one))];
            var summary = down is [_] ? $"The link between {Names(ends)} is down." : $"Links of {Who} are down.";
            var evidence = down.Select(
                static link => $"{link.From.Name} gets no response from {link.To.Name}{UrlsOf(link.To)}");
            yield return Explained(new(Cause.LinkDown, ends, summary, string.Join("; ", evidence)), down);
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
        (MemberReport Peer, string Evidence)[] slow =
            [.. from peer in peers let evidence = EvidenceOf(peer) where evidence is not null select (peer, evidence)];
        if (slow.Length > 0)
        {
            MemberReport[] ends = [.. slow.Select(static one => one.Peer)];
            var its = $"the leader {leader.Name}";
            var evidence = string.Join("; ", slow.Select(static one => $"to {one.Peer.Name}, {one.Evidence}"));
            yield return ends.Length > 1 && ends.Length == peers.Length
                ? new(FindingRow.SlowLeader, [leader, .. ends], $"All links of {its} are slow.", evidence)
                : new(Cause.SlowLink, [.. ends, leader], About(ends, $"{Who} has a slow link to {its}."), evidence);
        }

        string? EvidenceOf(MemberReport peer)
        {
            var (trips, over, late) = (Recent(peer, Any), RecentOver(peer, Slow), RecentOver(peer, Fast));

            // Lost packets delay fewer heartbeats, as a busy leader does too. But that delays those to all peers.
            MemberReport[] better = [.. peers.Where(other => Recent(other, Any) > 0
                && Over(now, peer, Slow) >= LossyFactor * (1 + Over(now, other, Slow)))];

            // A link that has never been fast is merely long.
            return Within(now, peer, Fast) < FastShareMin * Within(now, peer, Any) ? null
                : over >= SlowTripsMin && over >= SlowShareMin * trips ? Heartbeats(over, 200)
                : late >= LateTripsMin && better.Any(other => RecentOver(other, Fast) == 0) ? Heartbeats(late, 50)
                : better is [var best, ..] && SymptomFindings.HasSlowCalls(cluster, peer)
                    ? $"calls at {peer.Name} are slow, and {(long)Over(now, peer, Slow)} heartbeats to it have taken "
                        + $"over 200 ms, but {(long)Over(now, best, Slow)} to {best.Name}"
                : null;

            string Heartbeats(double count, int bound)
                => $"{(long)count} of the last {(long)trips} heartbeats took over {bound} ms";
        }

        double Recent(MemberReport peer, string bound) => Within(now, peer, bound) - Within(before, peer, bound);

        double RecentOver(MemberReport peer, string bound) => Recent(peer, Any) - Recent(peer, bound);
    }

    private static double Over(MetricSet metrics, MemberReport peer, string bound)
        => Within(metrics, peer, Any) - Within(metrics, peer, bound);

    private static double Within(MetricSet metrics, MemberReport peer, string bound) => metrics.Of(RoundTrips)
        .FirstOrDefault(series => series.Label("To") == peer.HexId && series.Label("le") == bound)?.Value ?? 0;
}
