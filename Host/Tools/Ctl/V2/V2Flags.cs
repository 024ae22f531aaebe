using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Tools.CommandLine;

namespace ActorEtcd.Host.Tools.Ctl.V2;

/// <summary>Parses flags like Go's flag package: one or two dashes, stopping at the first positional argument.</summary>
internal sealed class V2Flags(V2Flag[] declared)
{
    private static readonly V2Flag Help = V2Flag.Switch("", "help", "h");

    private static readonly FlagDialect Dialect = new(
        static message => new FormatException(message),
        static name => $"flag provided but not defined: -{name}",
        static name => $"flag needs an argument: -{name}")
    {
        AllowsAnyDashes = true,
    };

    private readonly V2Flag[] _flags = [.. declared, Help];
    private readonly Dictionary<string, string> _values = [];

    public List<string> Arguments { get; } = [];

    public bool WantsHelp { get; private set; }

    /// <exception cref="FormatException">A flag is unknown or has a wrong value.</exception>
    public void Parse(IReadOnlyList<string> words) => Arguments.AddRange(Dialect.Parse(_flags, words, Set));

    /// <summary>
    /// Parses a command's arguments after moving its flags to the front. Each flag takes the next word with it, unless that is also a
    /// flag. Nothing after "--" is moved.
    /// </summary>
    /// <exception cref="FormatException">A flag is unknown or has a wrong value.</exception>
    public void ParseReordered(IReadOnlyList<string> words)
    {
        List<string> flags = [], arguments = [];
        bool mayBeValue = false;
        for (int i = 0; i < words.Count; i++)
        {
            bool isFlag = IsFlag(words[i]);
            if (mayBeValue && !isFlag)
            {
                flags.Add(words[i]);
                mayBeValue = false;
            }
            else if (words[i] == "--")
            {
                arguments.AddRange(words.Skip(i));
                break;
            }
            else
            {
                (isFlag ? flags : arguments).Add(words[i]);
                mayBeValue = isFlag && !words[i].Contains('=', StringComparison.Ordinal);
            }
        }

        Parse([.. flags, .. arguments]);
    }

    public string Text(string name)
        => _values.TryGetValue(name, out string? value) ? value : _flags.First(flag => flag.Names[0] == name).Default;

    public bool Switch(string name) => GoText.ParseBool(Text(name)) == true;

    public long Number(string name) => GoText.TryParseInteger(Text(name), 0, out long number, out _) ? number : 0;

    public TimeSpan Duration(string name) => GoDuration.ParseTimeout(Text(name)) ?? TimeSpan.Zero;

    private bool IsFlag(string word)
    {
        if (word.Length < 2 || word[0] != '-' || word == "--")
        {
            return false;
        }

        string name = word[(word[1] == '-' ? 2 : 1)..].Split('=')[0];
        return _flags.Any(flag => flag.IsNamed(name));
    }

    private void Set(V2Flag flag, string name, string value)
    {
        if (flag == Help)
        {
            WantsHelp = true;
            return;
        }

        Check(flag, name, value);
        _values[flag.Names[0]] = flag.Kind == CtlFlagKind.List && _values.TryGetValue(flag.Names[0], out string? before)
            ? before + "\n" + value
            : value;
    }

    private static void Check(V2Flag flag, string name, string value)
    {
        string? reason = flag.Kind switch
        {
            CtlFlagKind.Switch when GoText.ParseBool(value) == null => $"boolean value {GoText.Quote(value)} for",
            CtlFlagKind.Number when !GoText.TryParseInteger(value, 0, out _, out _) => $"value {GoText.Quote(value)} for flag",
            CtlFlagKind.Duration when GoDuration.ParseTimeout(value) is null => $"value {GoText.Quote(value)} for flag",
            _ => null,
        };
        if (reason != null)
        {
            throw new FormatException($"invalid {reason} -{name}: parse error");
        }
    }
}
