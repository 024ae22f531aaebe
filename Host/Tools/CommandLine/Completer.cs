namespace ActorEtcd.Host.Tools.CommandLine;

/// <summary>Computes completion candidates for the last word of a command line.</summary>
internal static class Completer
{
    private const string Equal = "=";

    /// <summary>Returns one line per candidate: the word, a tab and its description.</summary>
    public static string Lines(CtlCommand root, IReadOnlyList<string> words)
        => string.Concat(Offered(root, words).Select(static offered => $"{offered.Word}\t{offered.Meaning}\n"));

    private static IEnumerable<(string Word, string Meaning)> Offered(CtlCommand root, IReadOnlyList<string> words)
    {
        string last = words.Count == 0 ? "" : words[^1];
        var (command, flags, open) = Walk(root, words);
        if (last == Equal && words.Count > 1)
        {
            return ValuesOf(Find(flags, words[^2]), "", "");
        }

        if (words.Count > 2 && words[^2] == Equal)
        {
            return ValuesOf(Find(flags, words[^3]), "", last);
        }

        if (open != null)
        {
            return ValuesOf(open, "", last);
        }

        if (!last.StartsWith('-'))
        {
            return command.Children
                .Where(child => !child.IsHidden && child.Name.StartsWith(last, StringComparison.Ordinal))
                .Select(static child => (child.Name, child.Help));
        }

        int equals = last.IndexOf('=', StringComparison.Ordinal);
        return equals > 0
            ? ValuesOf(Find(flags, last[..equals]), last[..(equals + 1)], last[(equals + 1)..])
            : flags.Where(static flag => flag.Name.Length > 1)
                .Select(static flag => ("--" + flag.Name, flag.Help))
                .Where(offered => offered.Item1.StartsWith(last, StringComparison.Ordinal));
    }

    // Parses all but the last word. Returns the command, its flags, and the flag that still expects a value, if any.
    private static (CtlCommand Command, List<CtlFlag> Flags, CtlFlag? Open) Walk(CtlCommand root, IReadOnlyList<string> words)
    {
        var command = root;
        var inherited = new List<CtlFlag>(root.Inherited) { CtlHelp.HelpFlag };
        CtlFlag? open = null;
        foreach (string word in words.SkipLast(1))
        {
            if (open != null)
            {
                // Bash passes the "=" between a flag and its value as a separate word.
                open = word == Equal ? open : null;
            }
            else if (word.StartsWith('-'))
            {
                open = Find([.. command.Flags, .. inherited], word) is { Kind: not CtlFlagKind.Switch } flag ? flag : null;
            }
            else if (command.Child(word) is { } child)
            {
                inherited.AddRange(child.Inherited);
                command = child;
            }
        }

        return (command, [.. command.Flags, .. inherited], open);
    }

    private static CtlFlag? Find(IEnumerable<CtlFlag> flags, string word) => word.StartsWith('-')
        ? flags.FirstOrDefault(flag => word.TrimStart('-') == flag.Name || (flag.Short != '\0' && word == "-" + flag.Short))
        : null;

    private static IEnumerable<(string Word, string Meaning)> ValuesOf(CtlFlag? flag, string before, string begun)
        => (flag?.Choices ?? []).Where(value => value.StartsWith(begun, StringComparison.Ordinal)).Select(value => (before + value, ""));
}
