namespace ActorEtcd.Host.Server.Diagnosis;

/// <summary>One thing that is wrong with a cluster.</summary>
/// <param name="Members">Those that it is about, the likeliest culprit first; none if it is about the cluster.</param>
/// <param name="Statement">The summary, in which <see cref="Wording.Who"/> may stand for the members.</param>
/// <param name="Evidence">What was observed, so that the reader can check it.</param>
internal sealed record Finding(FindingRow Row, IReadOnlyList<MemberReport> Members, string Statement, string Evidence)
{
    public Cause Cause => Row.Cause;

    public string Summary => Wording.About(Members, Statement);

    /// <summary>What to do before the row's remedy, to which <see cref="Findings"/> appends that.</summary>
    public string Next { get; init; } = "";

    /// <summary>The finding that explains it, and that no other explains.</summary>
    public Finding? Root { get; init; }

    /// <summary>Log lines that may explain it. They can name users and keys.</summary>
    public IReadOnlyList<string> Logged { get; init; } = [];

    /// <summary>What the calls fail with, if it is about failing calls.</summary>
    public string? Error { get; init; }

    /// <summary>One finding for all members of which the same is said.</summary>
    public static IEnumerable<Finding> Merged(IEnumerable<Finding> findings) =>
        from finding in findings
        group finding by (finding.Row, finding.Statement, finding.Next) into alike
        let isSame = alike.All(one => one.Evidence == alike.First().Evidence)
        select alike.First() with
        {
            Members = [.. alike.SelectMany(static one => one.Members).Distinct()],
            Evidence = isSame ? alike.First().Evidence : string.Join("; ", alike.Select(NamedEvidence)),
        };

    public bool IsAbout(MemberReport member) => Members.Contains(member);

    public Finding ExplainedBy(FindingRow row)
        => this with { Row = row, Statement = $"{Statement} {row.Meaning}.", Next = "" };

    private static string NamedEvidence(Finding finding)
        => finding.Members is [var one] && !finding.Evidence.Split(' ', ':', ',').Contains(one.Name)
            ? $"{one.Name}: {finding.Evidence}"
            : finding.Evidence;
}
