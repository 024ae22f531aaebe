using System.Globalization;
using ActorEtcd.Host.Client.Grpc;
using static ActorEtcd.Host.Server.Diagnosis.Wording;

namespace ActorEtcd.Host.Server.Diagnosis;

/// <summary>
/// What clients notice: reads that fail, requests that fail or are slow, and each <see cref="Symptom"/>. No list of
/// causes is complete, so these are found whether or not a cause explains them.
/// </summary>
internal static class SymptomFindings
{
    private const string Durations = "etcd_server_request_duration_seconds_bucket";
    private const string RoundTrips = "etcd_network_peer_round_trip_time_seconds";
    private const double ShownSeconds = 3600;
    private const double SlowSeconds = 0.25;
    private const int SlowRequestsMin = 3;

    /// <summary>What has ended longer than this before the last slow call is not its reason.</summary>
    private const double ReasonLeadSeconds = 10;

    /// <summary>More than this command's own calls, which may be refused.</summary>
    private const int FailedCallsMin = 10;

    /// <summary>A request takes two round trips between distant members, and that is no fault.</summary>
    private const int SlowRoundTrips = 4;

    public static IEnumerable<Finding> Of(ClusterReport cluster, IReadOnlyList<Finding> causes)
    {
        Finding[] signs = [.. Finding.Merged(cluster.Responding.SelectMany(member => SignsAt(cluster, member)))];
        return
        [
            .. FailedReads(cluster, causes),
            .. FailingCalls(cluster),
            .. signs.Select(sign => sign.Cause == Cause.Slow ? WithLeader(cluster, sign) : sign),
            .. Reasons(cluster, signs.Where(static one => one.Cause is Cause.Slow or Cause.Paused)),
        ];
    }

    public static IEnumerable<string> Earlier(ClusterReport cluster) =>
        from member in cluster.Responding
        from sighting in Sightings(cluster, member)
        where !sighting.Counts && sighting.Age < ShownSeconds && !sighting.Symptom.IsOnlyReason
        where !(sighting.IsRecent && sighting.Symptom == Symptom.FailingCalls)
        group sighting by (member.Name, sighting.Symptom.Label) into alike
        select WithNames(cluster, $"{alike.Key.Name}: {alike.MinBy(static one => one.Age)}");

    /// <summary>Whether the member's calls have had a long tail lately.</summary>
    public static bool HasSlowCalls(ClusterReport cluster, MemberReport member)
        => Sightings(cluster, member).Any(static one => one.Counts && one.Symptom == Symptom.SlowCalls);

    private static IEnumerable<Finding> SignsAt(ClusterReport cluster, MemberReport member)
    {
        // A member that has no leader now has a finding about that.
        Sighting[] sightings = [.. Sightings(cluster, member)
            .Where(static one => one.Counts && one.Symptom != Symptom.FailingCalls && !one.Symptom.IsOnlyReason)
            .Where(one => one.Symptom.Cause != Cause.Outage || member.HasLeader)];

        // A lost link is about the peer that it led to, unless the member loses several.
        var losesSeveral = sightings.Count(static one => one.Symptom.Cause == Cause.Flapping) > 1;
        Finding Sign(Symptom symptom, string evidence) => new(
            symptom.Cause,
            [cluster.Members.FirstOrDefault(peer => !losesSeveral && IsNamedIn(evidence, peer)) ?? member],
            $"{Who} {symptom.Summary}.",
            WithNames(cluster, $"{member.Name}: {evidence}"));

        return
        [
            .. sightings.Select(sighting => Sign(sighting.Symptom, $"{sighting}")),
            .. MostlyFailedCalls(member).Select(evidence => Sign(Symptom.FailingCalls, evidence)),
            .. Delays(cluster, member).Select(evidence => Sign(Symptom.SlowCalls, evidence)),
            .. Starvation(member).Select(evidence => Sign(Symptom.Pause, evidence)),
        ];
    }

    /// <summary>One finding for each error, the most frequent first. A rare one is only a note.</summary>
    private static IEnumerable<Finding> FailingCalls(ClusterReport cluster) =>
        from member in cluster.Responding
        from sighting in Sightings(cluster, member)
        where sighting.IsRecent && sighting.Symptom == Symptom.FailingCalls
        group (Member: member, Calls: sighting) by sighting.Error into alike
        orderby alike.Sum(static one => one.Calls.Repeats) descending
        let members = alike.Select(static one => one.Member).Distinct().ToArray()
        let methods = alike.Select(static one => one.Calls.Method).Distinct().Order(StringComparer.Ordinal)
        select new Finding(
            !alike.First().Calls.Counts ? Cause.RareFailures
                : alike.First().Calls.IsDelay ? FindingRow.Timeouts : Cause.Failures,
            members,
            $"Calls of {string.Join(", ", methods)} keep failing at {Names(members)} with '{alike.Key}'.",
            string.Join("; ", alike.Select(static one => $"{one.Member.Name}: {one.Calls.Method}, {one.Calls.Times}")))
        {
            Error = alike.Key,
        };

    /// <summary>Every follower waits for the leader, whose own calls miss the time in which it stands still.</summary>
    private static Finding WithLeader(ClusterReport cluster, Finding slow)
        => cluster.Leader is { } leader && slow.Members.Count > 1 && !slow.IsAbout(leader)
            && cluster.Responding.All(member => member == leader || member.IsLearner || slow.IsAbout(member))
            ? slow with
            {
                Members = [leader, .. slow.Members],
                Statement = $"All followers respond slowly, so suspect their leader {leader.Name}.",
            }
            : slow;

    /// <summary>What the members with slow calls or timeouts, or their leader, have seen at about that time.</summary>
    private static IEnumerable<Finding> Reasons(ClusterReport cluster, IEnumerable<Finding> slow)
    {
        var seen = (
            from member in cluster.Responding
            from sighting in Sightings(cluster, member)
            select (Member: member, Seen: sighting)).ToArray();
        var delays = seen.Where(static one => one.Seen is { Counts: true, IsDelay: true }).ToArray();
        var delayed = slow.SelectMany(static one => one.Members).Concat(delays.Select(static one => one.Member));
        var ageMax = (delays.Min(static one => one.Seen.Age) ?? 0) + ReasonLeadSeconds;

        // A pause also stretches the fsync that it falls into.
        bool IsOfPauses(MemberReport member, Sighting sighting) => sighting.Symptom == Symptom.SlowFsyncs && seen.Any(
            one => one.Member == member && one.Seen.Symptom == Symptom.BriefPause && one.Seen.Counts
                && one.Seen.Repeats >= sighting.Repeats);

        return
            from one in seen
            where delayed.Any() && (one.Member == cluster.Leader || delayed.Contains(one.Member))
            where one.Seen is { Counts: true, Symptom.IsOnlyReason: true } && one.Seen.Age <= ageMax
            where !IsOfPauses(one.Member, one.Seen)
            group one by one.Seen.Symptom into alike
            from one in alike
            where 2 * one.Seen.Repeats >= alike.Max(static other => other.Seen.Repeats)
            select new Finding(
                alike.Key.Cause, [one.Member], $"{Who} {alike.Key.Summary}.", $"{one.Member.Name}: {one.Seen}");
    }

    private static bool IsNamedIn(string text, MemberReport peer)
        => text.Contains($"link to {peer.HexId},", StringComparison.Ordinal);

    private static string WithNames(ClusterReport cluster, string text)
        => cluster.Members.FirstOrDefault(peer => IsNamedIn(text, peer)) is { } named
            ? text.Replace($"to {named.HexId},", $"to {named.Name},", StringComparison.Ordinal)
            : text;

    /// <summary>
    /// A busy machine delays a heartbeat now and then, so this needs many in all, and several long delays that fill
    /// much of the time between the two samples. It ends with them, unlike a symptom.
    /// </summary>
    private static IEnumerable<string> Starvation(MemberReport member)
    {
        const string Late = "etcd_server_heartbeat_send_failures_total";
        var (late, delay) = (member.Growth(Late), member.Growth(Symptom.HeartbeatDelayMetric));
        var share = delay / (member.Metrics?.At - member.Earlier?.At)?.TotalSeconds;
        return member.Value(Late) >= 10 && late >= 3 && delay / late >= 0.1 && share >= 0.4
            ? [$"as the leader, it has just stood still {late} times, for {(long?)(1000 * delay)} ms in all"]
            : [];
    }

    private static IEnumerable<Finding> FailedReads(ClusterReport cluster, IReadOnlyList<Finding> causes)
    {
        // Without a quorum the failures say nothing new, and members that were not asked may serve.
        if (!cluster.HasQuorum || causes.Any(static cause => cause.Cause.Severity() == Verdict.NotServing))
        {
            return [];
        }

        MemberReport[] failed = [.. cluster.Responding.Where(static member => member.Read?.Error is not null)];
        string EvidenceAt(MemberReport member) => $"a linearizable read at {member.Name} failed: {member.Read!.Error}";

        if (failed.Length >= cluster.Quorum && !cluster.Responding.Any(static one => one.Read is { Error: null }))
        {
            var evidence = string.Join("; ", failed.Select(EvidenceAt));
            return [new(Cause.NoReads, failed, "No member that responds serves reads.", evidence)];
        }

        return from member in failed
               where !causes.Any(cause => cause.Cause < Cause.NoTolerance && cause.IsAbout(member))
               select new Finding(Cause.ReadFails, [member], $"{Who} serves no reads.", EvidenceAt(member));
    }

    private static IEnumerable<Sighting> Sightings(ClusterReport cluster, MemberReport member)
    {
        // Clients spread their calls over the members, so what is rare at each adds up.
        int RepeatsOf(Sighting like) => cluster.Responding.SelectMany(one => OwnSightings(cluster, one))
            .Where(one => one.Symptom == like.Symptom && one.IsRecent && one.Error == like.Error)
            .Sum(static one => one.Repeats);

        // One stall delays calls at several members, so those count half.
        int InCluster(Sighting one) =>
            one.Symptom.Cause is Cause.Failures or Cause.IdleTimeout or Cause.LockWaits ? RepeatsOf(one)
            : one.Symptom == Symptom.SlowCalls ? RepeatsOf(one) / 2
            : 0;

        return OwnSightings(cluster, member)
            .Where(one => one.Symptom != Symptom.SlowCalls || SlowLimitOf(cluster) <= SlowSeconds)
            .Select(one => one with { InCluster = InCluster(one) });
    }

    private static IEnumerable<Sighting> OwnSightings(ClusterReport cluster, MemberReport member)
    {
        if (member.Metrics is not { } now)
        {
            return [];
        }

        return now.Of(Symptom.AgeMetric).Any()
            ? from age in now.Of(Symptom.AgeMetric)
              join symptom in Symptom.All on age.Label("symptom") equals symptom.Label
              let repeats = now.Like(age, Symptom.RepeatsMetric) ?? 0
              select new Sighting(symptom, age.Label("detail") ?? "", age.Value, (int)repeats)
            : from symptom in Symptom.All
              where !symptom.NeedsHistory && !symptom.IsOnlyReason
              from source in symptom.Sources
              from series in now.Of(source.Metric)
              let detail = source.DetailOf(series)
              where detail is not null

              // All elections of a young process are recent. The first is part of its start.
              let isAll = symptom.Cause == Cause.Elections && member.UptimeAt(cluster.Now) < Symptom.Span.TotalSeconds
              let repeats = isAll ? series.Value - 1 : member.GrowthOf(series)
              where repeats > 0
              select new Sighting(symptom, detail, Age: null, (int)repeats);
    }

    /// <summary>All that two scrapes tell about the calls of a member that remembers nothing.</summary>
    private static IEnumerable<string> MostlyFailedCalls(MemberReport member) =>
        from series in member.Value(Symptom.AgeMetric) is null ? member.Metrics?.Of(Symptom.CallsMetric) ?? [] : []
        let calls = member.GrowthOf(series)
        where calls > 0 && series.Label("grpc_type") == "unary"
        group (Code: series.Label("grpc_code"), Calls: calls) by series.Label("grpc_method") into method
        let failed = method.Where(static one => one.Code != "OK").ToArray()
        let count = failed.Sum(static one => one.Calls)
        let all = method.Sum(static one => one.Calls)
        where count >= FailedCallsMin && 2 * count >= all
        let code = failed.MaxBy(static one => one.Calls).Code
        select $"{(long)count} of the last {(long)all} calls of {method.Key} failed, mostly with {code}";

    /// <returns>In seconds.</returns>
    private static double SlowLimitOf(ClusterReport cluster)
    {
        var trip = cluster.Responding.SelectMany(static one => one.Metrics?.Of($"{RoundTrips}_sum")
            .Select(sum => sum.Value / one.Metrics.Like(sum, $"{RoundTrips}_count")) ?? []);
        return Math.Max(SlowSeconds, SlowRoundTrips * (trip.Where(static one => one >= 0).Min() ?? 0));
    }

    private static IEnumerable<string> Delays(ClusterReport cluster, MemberReport member)
    {
        var limit = SlowLimitOf(cluster);
        if (member.Read is { Error: null } read && read.Took.TotalSeconds > limit)
        {
            yield return $"a linearizable read took {(long)read.Took.TotalMilliseconds} ms";
        }

        var buckets =
            from series in member.Metrics?.Of(Durations) ?? []
            let bound = double.TryParse(series.Label("le"), CultureInfo.InvariantCulture, out var seconds)
                ? seconds
                : double.PositiveInfinity
            where bound >= limit
            group (Bound: bound, Count: member.GrowthOf(series)) by series.Label("type");
        foreach (var type in buckets)
        {
            var bound = type.Min(static one => one.Bound);
            var all = type.Where(static one => double.IsInfinity(one.Bound)).Sum(static one => one.Count);
            var slow = all - type.Where(one => one.Bound == bound).Sum(static one => one.Count);
            if (slow >= SlowRequestsMin && 2 * slow >= all)
            {
                yield return $"{(long)slow} of the last {(long)all} calls of {type.Key} "
                    + $"took over {(long)(bound * 1000)} ms";
            }
        }
    }

    /// <param name="Age">In seconds; null if the member does not remember it.</param>
    private sealed record Sighting(Symptom Symptom, string Detail, double? Age, int Repeats)
    {
        /// <summary>The repeats of its error at all members.</summary>
        public int InCluster { get; init; }

        public string Method => Detail.Split(": ", 2)[0];

        public string Error => Detail.Split(": ", 2)[^1];

        /// <summary>Whether calls were slow or have timed out.</summary>
        public bool IsDelay => Symptom == Symptom.SlowCalls || (Symptom == Symptom.FailingCalls
            && (Error == GrpcStatus.DeadlineExceeded.Message
                || Error.StartsWith(EtcdErrors.Timeout.Message, StringComparison.Ordinal)));

        public bool IsRecent => !(Age > Symptom.LastsFor.TotalSeconds);

        public bool Counts => IsRecent && Math.Max(Repeats, InCluster) >= Symptom.RepeatsMin;

        public string Times => (Age, Repeats) switch
        {
            (null, _) => $"lately {Repeats} times",
            ({ } age, <= 1) => $"{Span(age)} ago",
            ({ } age, _) => $"in {Repeats} of the last 300 seconds, last {Span(age)} ago",
        };

        public override string ToString() => $"{Detail}, {Times}";
    }
}
