using System.Text.Json;

namespace ActorEtcd.Host.Server.Diagnosis;

/// <summary>How findings spell names and quantities.</summary>
internal static class Wording
{
    /// <summary>Stands for the members of a finding, which are known only when alike ones are merged.</summary>
    public const string Who = "{who}";

    public static string About(IReadOnlyList<MemberReport> members, string statement)
    {
        var each = members.Count == 1 ? "" : statement is ['{', ..] ? "Each of " : "each of ";
        return statement.Replace(Who, each + Names(members), StringComparison.Ordinal);
    }

    public static string Label<T>(T value)
        where T : struct, Enum
        => JsonNamingPolicy.SnakeCaseLower.ConvertName(value.ToString());

    public static string Names(IEnumerable<MemberReport> members)
        => members.Select(static one => one.Name).ToArray() switch
        {
            [.. { Length: > 0 } others, var last] => $"{string.Join(", ", others)} and {last}",
            var few => string.Concat(few),
        };

    public static string Span(double seconds) => seconds switch
    {
        < 120 => $"{(long)seconds} s",
        < 2 * 3600 => $"{(long)(seconds / 60)} min",
        < 2 * 86400 => $"{(long)(seconds / 3600)} h",
        _ => $"{(long)(seconds / 86400)} days",
    };

    public static string Percent(double share) => $"{(long)(share * 100)} %";
}
