using System.Text.Json;

namespace ActorEtcd.Host.Server.Diagnosis;

/// <summary>
/// The one judgement of a cluster, which <c>actor-etcd diagnose</c> and the dashboard show. It is a pure function of
/// what the members report. Whether a member is ready is for that member to say, as it does to <c>safe-to-stop</c>.
/// </summary>
internal sealed class Findings
{
    public Findings(ClusterReport cluster)
    {
        Cluster = cluster;
        List<Finding> found = [];
        foreach (var finding in Finding.Merged(Of(cluster)).OrderBy(static one => one.Cause))
        {
            var cause = found.Find(one => one.Cause != finding.Cause && one.Explains(finding, cluster.Leader));
            found.Add(finding with
            {
                Root = cause?.Root ?? cause,
                Next = SpaceFindings.OddLimit(cluster, finding) + finding.Next
                    + Catalogue.RemedyOf(finding.Row, cluster.IsEtcd),
                Logged = [.. LogLine.About(cluster, finding)],
            });
        }

        Notes = found.FindAll(static one => one.Cause.IsNote());
        All = found[..^Notes.Count];
    }

    public ClusterReport Cluster { get; }

    /// <summary>Causes come before their effects.</summary>
    public IReadOnlyList<Finding> All { get; }

    /// <summary>What may hurt a client, or be ordinary use. It does not affect the verdict.</summary>
    public IReadOnlyList<Finding> Notes { get; }

    /// <summary>Symptoms of the last hour that are too old or too rare to affect the verdict.</summary>
    public IEnumerable<string> Earlier => SymptomFindings.Earlier(Cluster);

    public Verdict Verdict => All.Select(static finding => finding.Cause.Severity()).DefaultIfEmpty().Max();

    /// <summary>"unknown", the cause of the member's first finding, what else it lacks, or "healthy".</summary>
    public string StateOf(MemberReport member) => !member.Responds ? Wording.Label(Cause.Unknown)
        : All.FirstOrDefault(one => one.IsAbout(member)) is { } first ? Wording.Label(first.Cause)
        : !member.HasLeader ? Wording.Label(Cause.NoLeader)
        : !Cluster.HasQuorum ? Wording.Label(Cause.NoQuorum)
        : Wording.Label(Verdict.Healthy);

    /// <summary>Writes the verdict and the findings as fields of the current object.</summary>
    public void WriteTo(Utf8JsonWriter json, bool withLog = false)
    {
        json.WriteString("verdict", Wording.Label(Verdict));
        Write(json, "findings", All, withLog);
        Write(json, "notes", Notes, withLog);
        Write(json, "earlier", Earlier);
    }

    private static void Write(Utf8JsonWriter json, string name, IEnumerable<Finding> findings, bool withLog)
    {
        json.WriteStartArray(name);
        foreach (var finding in findings)
        {
            json.WriteStartObject();
            json.WriteString("cause", Wording.Label(finding.Cause));
            json.WriteString("severity", Wording.Label(finding.Cause.Severity()));
            json.WriteString("effect_of", finding.Root is { } root ? Wording.Label(root.Cause) : null);
            Write(json, "members", finding.Members.Select(static member => member.Name));
            json.WriteString("summary", finding.Summary);
            json.WriteString("evidence", finding.Evidence);
            json.WriteString("next", finding.Next);
            Write(json, "logged", withLog ? finding.Logged : []);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static void Write(Utf8JsonWriter json, string name, IEnumerable<string> texts)
    {
        json.WriteStartArray(name);
        foreach (var text in texts)
        {
            json.WriteStringValue(text);
        }

        json.WriteEndArray();
    }

    private static IEnumerable<Finding> Of(ClusterReport cluster)
    {
        if (cluster.Responding.Count == 0)
        {
            return ExpiryFindings.Of(cluster).Concat(ReachFindings.WithoutMembers(cluster));
        }

        // All other advice assumes one cluster, and could make the operator give up the wrong side.
        if (cluster.Sides.Count > 0)
        {
            return [QuorumFindings.SplitBrain(cluster)];
        }

        Finding[] causes =
        [
            .. ReachFindings.Of(cluster), .. LinkFindings.Of(cluster), .. ConditionFindings.Of(cluster),
            .. PairFindings.Of(cluster), .. QuorumFindings.Of(cluster), .. SpaceFindings.Of(cluster),
            .. AlarmFindings.Of(cluster), .. CopyFindings.Of(cluster), .. MixedReleases(cluster),
            .. ExpiryFindings.Of(cluster), .. UrlFindings.Of(cluster),
        ];
        causes = [.. causes, .. ConditionFindings.Unexplained(cluster, causes)];
        return causes.Concat(SymptomFindings.Of(cluster, causes));
    }

    private static IEnumerable<Finding> MixedReleases(ClusterReport cluster)
    {
        var groups = cluster.Responding.Where(static one => one.Program is not null).GroupBy(static one => one.Program)
            .OrderBy(static group => group.Count()).ToArray();
        var evidence = string.Join("; ", groups.Select(static group => $"{group.Key} at {Wording.Names(group)}"));
        return groups is [var rarest, _, ..]
            ? [new(Cause.MixedReleases, [.. rarest], "The members run different releases.", evidence)]
            : [];
    }
}
