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
        if (cluster.Responding.Count == 0)
        {
            All = [.. ExpiryFindings.Of(cluster).Append(ReachFindings.NoResponse(cluster)).OrderBy(CauseOf)];
            return;
        }

        // All other advice assumes one cluster, and could make the operator give up the wrong side.
        if (cluster.Sides.Count > 0)
        {
            All = [QuorumFindings.SplitBrain(cluster)];
            return;
        }

        Finding[] specific =
        [
            .. ReachFindings.Of(cluster), .. LinkFindings.Of(cluster), .. ConditionFindings.Of(cluster),
            .. PairFindings.Of(cluster), .. QuorumFindings.Of(cluster), .. SpaceFindings.Of(cluster),
            .. AlarmFindings.Of(cluster), .. CopyFindings.Of(cluster), .. SetUpFindings.Of(cluster),
            .. ExpiryFindings.Of(cluster),
        ];
        var unexplained = ConditionFindings.Unexplained(cluster, specific);
        All = [.. specific.Concat(unexplained).OrderBy(CauseOf)];
    }

    public ClusterReport Cluster { get; }

    /// <summary>Causes come before their effects.</summary>
    public IReadOnlyList<Finding> All { get; }

    public Verdict Verdict => All.Select(static finding => finding.Severity).DefaultIfEmpty().Max();

    /// <summary>"unknown", the cause of the member's first finding, what else it lacks, or "healthy".</summary>
    public string StateOf(MemberReport member) => !member.Responds ? Wording.Label(Cause.Unknown)
        : All.FirstOrDefault(finding => finding.IsAbout(member)) is { } first ? Wording.Label(first.Cause)
        : !member.HasLeader ? Wording.Label(Cause.NoLeader)
        : !Cluster.HasQuorum ? Wording.Label(Cause.NoQuorum)
        : Wording.Label(Verdict.Healthy);

    /// <summary>Writes the verdict and the findings as fields of the current object.</summary>
    public void WriteTo(Utf8JsonWriter json)
    {
        json.WriteString("verdict", Wording.Label(Verdict));
        json.WriteStartArray("findings");
        foreach (var finding in All)
        {
            json.WriteStartObject();
            json.WriteString("cause", Wording.Label(finding.Cause));
            json.WriteString("severity", Wording.Label(finding.Severity));
            json.WriteStartArray("members");
            foreach (var member in finding.Members)
            {
                json.WriteStringValue(member.Name);
            }

            json.WriteEndArray();
            json.WriteString("summary", finding.Summary);
            json.WriteString("evidence", finding.Evidence);
            json.WriteString("next", finding.Next);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static Cause CauseOf(Finding finding) => finding.Cause;
}
