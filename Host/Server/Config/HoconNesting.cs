using System.Text.RegularExpressions;

namespace ActorEtcd.Host.Server.Config;

/// <summary>
/// Finds the mistakes that Akka's HOCON parser does not report. It silently drops or misplaces the keys after an unbalanced brace, and it
/// allocates without end at a reserved character in a list.
/// </summary>
internal static partial class HoconNesting
{
    /// <summary>Describes an unbalanced brace or bracket, or an unsupported substitution; null if there is none.</summary>
    /// <exception cref="FormatException">A list contains a reserved character, so the text must not reach the parser.</exception>
    public static string? Check(string text)
    {
        string? problem = null;
        var open = new Stack<Group>();
        foreach (var mark in Token().Matches(text).Select(static token => token.Groups["mark"]).Where(static mark => mark.Success))
        {
            switch (open.TryPeek(out var inner) ? inner.Value : null, mark.Value)
            {
                case (_, "{" or "["):
                    open.Push(mark);
                    break;
                case ("{", "}") or ("[", "]"):
                    open.Pop();
                    break;
                case (var parent, "${"):
                    // The parser ends such a substitution early, and takes its brace for the end of the parent.
                    problem = $"{Describe(mark)} must enclose a plain key, without '?' or spaces";
                    if (parent == "[")
                    {
                        throw new FormatException($"{problem}.");
                    }

                    break;
                case ("[", _):
                    throw new FormatException($"{Describe(mark)} is inside the list of {Describe(open.Peek())}: close the list, or quote the value.");
                case (null, "}"):
                    return problem ?? $"{Describe(mark)} closes nothing";
            }
        }

        return problem ?? (open.TryPeek(out var last) ? $"{Describe(last)} is never closed" : null);

        string Describe(Group mark) => $"the '{mark.Value}' in line {text.AsSpan(0, mark.Index).Count('\n') + 1}";
    }

    // Strings, comments and substitutions match first, so that their characters are not marks.
    [GeneratedRegex(""""(?s)""".*?"""|"(?:\\.|[^"\\])*"|(?:#|//)[^\n]*|\$\{[^\s?{}]*\}|(?<mark>\$\{|[{}\[\]:=$`^?!@*&\\])"""")]
    private static partial Regex Token();
}
