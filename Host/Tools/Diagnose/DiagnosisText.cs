using System.Globalization;
using System.Text.RegularExpressions;
using ActorEtcd.Host.Server.Diagnosis;

namespace ActorEtcd.Host.Tools.Diagnose;

/// <summary>The output for people. Unless it is verbose, an outage fits one screen.</summary>
internal static partial class DiagnosisText
{
    private const string Missing = "-";
    private const int Columns = 100;
    private const int Rows = 24;

    /// <summary>An archive has the manual beside the program, and a package or an image in the usual place.</summary>
    private static string Manual => field ??=
        new[] { Path.Combine(AppContext.BaseDirectory, "docs"), "/usr/share/doc/actor-etcd/docs" }
            .FirstOrDefault(Directory.Exists) ?? "docs";

    public static string Of(Findings findings, bool isVerbose = false)
    {
        List<string> lines = findings.Cluster.Members.Count > 0 ? [.. Table(findings, isVerbose), ""] : [];
        lines.Add(Headline(findings));
        foreach (var (index, root) in findings.All.Concat(findings.Notes).Where(static one => one.Root is null).Index())
        {
            var head = $"{(root.Cause.IsNote() ? "Note:" : $"{index + 1}.")} {root.Summary}";
            Finding[] effects = [.. findings.All.Where(one => ReferenceEquals(one.Root, root))];
            string[] block = ["", .. isVerbose ? Whole(head, root, effects) : Brief(head, root, effects)];
            lines.AddRange(isVerbose || index == 0 || lines.Count + block.Length < Rows ? block : Wrapped(head, 1));
        }

        if (findings.Verdict != Verdict.Healthy && !isVerbose)
        {
            return string.Join('\n', [.. lines, "For all evidence, add --verbose.\n"]);
        }

        if (isVerbose && findings.Earlier.ToArray() is { Length: > 0 } earlier)
        {
            lines.AddRange(["", "Too old or too rare for a finding:", .. earlier.Select(static one => $"- {one}")]);
        }

        if (Checklist.MissingIn(findings.Cluster).ToArray() is { Length: > 0 } missing)
        {
            lines.AddRange(["", $"Missing for production ({Manual}{Checklist.Page["docs".Length..]}):"]);
            lines.AddRange(missing.Select(static item => $"- {item.Evidence}"));
        }

        return string.Join('\n', lines) + "\n";
    }

    public static string RoleOf(ClusterReport cluster, MemberReport member) => member.IsLearner ? "learner"
        : (cluster.Sides.Count > 0 ? member.Leads : member == cluster.Leader) ? "leader"
        : member.Responds && member.HasLeader ? "follower"
        : member.Id != 0 ? "voter"
        : "unknown";

    private static string Headline(Findings findings) => findings.Verdict switch
    {
        _ when findings.Cluster.Sides.Count > 0 => "The cluster has split.",
        Verdict.AtRisk when findings.Cluster.Responding.Count == 0 => "The state of the cluster is unknown.",
        Verdict.Healthy => "The cluster is healthy. If a client still fails, check its own limits and any balancer.",
        Verdict.AtRisk => "The cluster is at risk.",
        _ => "The cluster is not serving.",
    };

    private static IEnumerable<string> Whole(string head, Finding root, Finding[] effects) =>
        from finding in effects.Prepend(root)
        from text in (string[])
        [
            finding.Root is null ? head : $"   Effect: {finding.Summary}", $"   Evidence: {finding.Evidence}",
            .. finding.Logged.Select(static line => $"   Logged by {line}"), $"   Next: {finding.Next}",
        ]
        from line in Wrapped(text)
        select line;

    /// <summary>Only an effect that stops the cluster can need a step of its own.</summary>
    private static IEnumerable<string> Brief(string head, Finding root, Finding[] effects) =>
    [
        .. Wrapped(head),
        .. Wrapped($"   Evidence: {root.Evidence}", 2),
        .. root.Logged.Take(1).SelectMany(static line => Wrapped($"   Logged by {line}", 3)),
        .. effects is [] ? [] : Wrapped("   Effects:" + string.Concat(effects.Select(one => $" {one.Summary}")), 2),
        .. effects.Where(static one => one.Cause.Severity() == Verdict.NotServing).Prepend(root)
            .Select(static one => one.Next).Distinct()
            .SelectMany(static (next, index) => Wrapped($"   {(index == 0 ? "Next" : "Then")}: {next}")),
    ];

    private static string[] Wrapped(string text, int linesMax = int.MaxValue)
    {
        List<string> lines = [text.StartsWith(' ') ? "  " : ""];
        foreach (var word in Word().Matches(text).Select(static word => Page().Replace(word.Value, _ => $"{Manual}/")))
        {
            // There is room for the ellipsis.
            if (lines[^1].Length + word.Length + 1 > Columns - 4)
            {
                lines.Add("    ");
            }

            lines[^1] += lines[^1] == "" ? word : $" {word}";
        }

        return lines.Count > linesMax ? [.. lines[..(linesMax - 1)], $"{lines[linesMax - 1]} ..."] : [.. lines];
    }

    /// <summary>A quoted command stays on one line, so that it can be pasted.</summary>
    [GeneratedRegex(@"'[^']{1,80}'\S*|\S+")]
    private static partial Regex Word();

    [GeneratedRegex(@"(?<=^\(?)docs/")]
    private static partial Regex Page();

    private static IEnumerable<string> Table(Findings findings, bool isVerbose)
    {
        string[][] rows =
        [
            ["MEMBER", "ID", "ENDPOINT", "ROLE", "RELEASE", "APPLIED", "UP", "READ", "STATE"],
            .. findings.Cluster.Members.Select(member => new[]
            {
                member.Name,
                member.Id == 0 ? Missing : member.HexId,
                member.Endpoint.Length == 0 ? Missing : member.Endpoint,
                RoleOf(findings.Cluster, member),
                member.Program ?? Missing,
                member.Responds ? member.Applied.ToString(CultureInfo.InvariantCulture) : Missing,
                member.UptimeAt(findings.Cluster.Now) is { } uptime ? Wording.Span(Math.Max(0, uptime)) : Missing,
                member.Read is not { } read ? Missing
                    : read.Error is null ? $"{Math.Ceiling(read.Took.TotalMilliseconds):0} ms" : "fails",
                findings.StateOf(member),
            }),
        ];
        int[] shown = isVerbose ? [.. Enumerable.Range(0, rows[0].Length)] : [0, 2, 3, 6, 7, 8];
        return rows.Select(row => string.Concat(
            shown.Select(column => row[column].PadRight(rows.Max(other => other[column].Length) + 2))).TrimEnd());
    }
}
