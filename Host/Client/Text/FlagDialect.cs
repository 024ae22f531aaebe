namespace ActorEtcd.Host.Client.Text;

/// <summary>
/// The tokenizer of all command lines. By default it reads <c>--name=value</c>, <c>--name value</c> and bare switches, with one dash or
/// two, up to the first positional argument or <c>--</c>, as Go's flag package does.
/// </summary>
/// <param name="Error">Creates the program's exception from a message.</param>
/// <param name="Unknown">The message for a name that is not declared.</param>
/// <param name="Missing">The message for a name without its value.</param>
internal sealed record FlagDialect(Func<string, Exception> Error, Func<string, string> Unknown, Func<string, string> Missing)
{
    /// <summary>Whether flags may follow positional arguments.</summary>
    public bool IsInterspersed { get; init; }

    /// <summary>Whether everything after <c>--</c> is positional.</summary>
    public bool HasTerminator { get; init; } = true;

    /// <summary>Whether one dash starts shorthands, as in pflag: <c>-n value</c>, <c>-nvalue</c>, or <c>-ab</c> for two switches.</summary>
    public bool HasShorthands { get; init; }

    /// <summary>Whether a name may follow any number of dashes.</summary>
    public bool AllowsAnyDashes { get; init; }

    /// <summary>Rewrites a word that stands where a flag is expected.</summary>
    public Func<string, string>? Expand { get; init; }

    /// <param name="set">Receives each flag in order, with the name as it was typed and the value.</param>
    /// <returns>The positional arguments.</returns>
    public List<string> Parse<TFlag>(IReadOnlyCollection<TFlag> flags, IEnumerable<string> words, Action<TFlag, string, string> set)
        where TFlag : class, IFlag
    {
        var rest = new Queue<string>(words);
        var positional = new List<string>();
        while ((IsInterspersed || positional.Count == 0) && rest.TryDequeue(out var word) && !(HasTerminator && word == "--"))
        {
            if (word is not ['-', _, ..])
            {
                positional.Add(word);
            }
            else if (HasShorthands && word[1] != '-')
            {
                ParseShorthands(flags, word, rest, set);
            }
            else
            {
                var (name, value) = Split(Expand?.Invoke(word) ?? word);
                var flag = flags.FirstOrDefault(flag => flag.IsNamed(name)) ?? throw Error(Unknown(WithoutValue(name)));
                set(flag, name, value ?? BareValue(flag, rest) ?? throw Error(Missing(name)));
            }
        }

        return [.. positional, .. rest];
    }

    /// <summary>Splits a word of a dash and at least one more character.</summary>
    public (string Name, string? Value) Split(string word)
    {
        var text = AllowsAnyDashes ? word.TrimStart('-') : word[(word[1] == '-' ? 2 : 1)..];
        if (!AllowsAnyDashes && text is "" or ['-' or '=', ..])
        {
            throw Error($"bad flag syntax: {WithoutValue(word)}");
        }

        var equals = text.IndexOf('=', StringComparison.Ordinal);
        return equals < 0 ? (text, null) : (text[..equals], text[(equals + 1)..]);
    }

    // The value of a misspelled flag may be a password.
    private static string WithoutValue(string word) => word.AsSpan().IndexOfAny('=', ':', ' ') switch
    {
        > 0 and var end when word[end] != '=' => word[..(end + 1)] + "...",
        > 2 and var end => word[..end],
        _ => word,
    };

    private static string? BareValue(IFlag flag, Queue<string> rest) => flag.IsSwitch ? "true" : rest.TryDequeue(out var next) ? next : null;

    private void ParseShorthands<TFlag>(IReadOnlyCollection<TFlag> flags, string word, Queue<string> rest, Action<TFlag, string, string> set)
        where TFlag : class, IFlag
    {
        string? value = null;
        for (var i = 1; i < word.Length && value is null; i++)
        {
            var (letter, tail) = (word[i], word[(i + 1)..]);
            var flag = flags.FirstOrDefault(flag => flag.Short == letter)
                ?? throw Error($"unknown shorthand flag: '{letter}' in {word[..(i + 1)]}");
            value = tail.StartsWith('=') ? tail[1..] : flag.IsSwitch || tail.Length == 0 ? null : tail;
            set(flag, letter.ToString(), value ?? BareValue(flag, rest) ?? throw Error($"flag needs an argument: '{letter}' in {word}"));
        }
    }
}
