using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.RegularExpressions;
using ActorEtcd.Problems;

namespace ActorEtcd.Host.Server.Diagnosis;

/// <summary>Looks up the advice of a <see cref="FindingRow"/> or a <see cref="Problem"/>, as plain text.</summary>
internal static partial class Catalogue
{
    private const string AnyText = "...";

    /// <summary>The problems that a running member logs. Those of a pair are findings themselves.</summary>
    private static readonly Problem[] Logged =
    [
        .. RowsOf(typeof(DirectoryProblems), static _ => AnyText),
        .. RowsOf(typeof(CorruptionProblems), static _ => AnyText),
        .. RowsOf(typeof(HistoryProblems), static _ => AnyText),
        .. RowsOf(typeof(ResourceProblems), static _ => AnyText),
        .. RowsOf(typeof(PeerProblems), static _ => AnyText),
    ];

    public static string RemedyOf(FindingRow row, bool isEtcd)
        => PlainText(isEtcd ? row.InEtcd ?? row.Remedy : row.Remedy);

    /// <returns>Null if no row has the line, or if the line gives its remedy itself.</returns>
    public static string? RemedyOf(string logLine)
        => ProblemIn(logLine) is { IsBrief: true } problem ? PlainText(problem.Remedy) : null;

    /// <summary>Of several problems, the last in the line counts, because a cause follows its effect.</summary>
    public static Problem? ProblemIn(string logLine) => Logged
        .Select(problem => (Problem: problem, At: PositionOf(problem, logLine)))
        .Where(static match => match.At >= 0)
        .OrderByDescending(static match => match.At)
        .FirstOrDefault().Problem;

    /// <summary>The rows of a class of problems, in their order.</summary>
    /// <param name="placeholder">Gives the text that stands for the parameter with that name.</param>
    public static IEnumerable<Problem> RowsOf(
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicMethods)] Type problems,
        Func<string, string> placeholder)
    {
        object ValueOf(ParameterInfo parameter) => parameter.ParameterType == typeof(bool) ? false
            : parameter.ParameterType == typeof(DataPaths) ? new DataPaths(placeholder("dir"), Wal: null)
            : placeholder(parameter.Name!);

        return problems.GetMethods(BindingFlags.Public | BindingFlags.Static)
            .Select(row => (Problem)row.Invoke(null, [.. row.GetParameters().Select(ValueOf)])!);
    }

    /// <summary>A remedy as a sentence, followed by the pages that it links to.</summary>
    private static string PlainText(string remedy)
    {
        var folder = new Uri("https://manual/docs/reference/");
        var pages = Link().Matches(remedy).Select(link => new Uri(folder, link.Groups["target"].Value))
            .Select(static target => target.AbsolutePath[1..] + target.Fragment).ToArray();
        var text = Link().Replace(remedy, "${text}").Replace('`', '\'');
        text = char.ToUpperInvariant(text[0]) + text[1..];
        return pages.Length > 0 ? $"{text}: {string.Join(" and ", pages)}" : $"{text}.";
    }

    /// <returns>Where the statement's longest part is; negative if the line lacks any part.</returns>
    private static int PositionOf(Problem problem, string line)
    {
        var parts = problem.Statement.Split(
            AnyText, StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return parts.All(part => line.Contains(part, StringComparison.Ordinal))
            ? line.IndexOf(parts.MaxBy(static part => part.Length)!, StringComparison.Ordinal)
            : -1;
    }

    [GeneratedRegex(@"\[(?<text>[^\]]+)\]\((?<target>[^)]+)\)")]
    private static partial Regex Link();
}
