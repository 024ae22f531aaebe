using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Text;

namespace ActorEtcd.Host.Tools.CommandLine;

/// <summary>The flag values of one invocation. Precedence: command line, environment, default.</summary>
internal sealed class CtlFlagValues
{
    private static readonly FlagDialect Pflag = new(
        static message => new CtlException(CtlExit.Error, message),
        static name => $"unknown flag: --{name}",
        static name => $"flag needs an argument: --{name}")
    {
        IsInterspersed = true,
        HasShorthands = true,
    };

    private readonly Dictionary<string, CtlFlag> _flags = [];
    private readonly Dictionary<string, string> _values = [];
    private readonly HashSet<string> _given = [];

    public CtlFlagValues(IEnumerable<CtlFlag> flags)
    {
        foreach (var flag in flags)
        {
            _flags.TryAdd(flag.Name, flag);
        }
    }

    public CtlFlag? Find(string name) => _flags.GetValueOrDefault(name);

    /// <returns>The positional arguments, in order.</returns>
    /// <exception cref="CtlException">A flag is unknown, or its value is missing or invalid.</exception>
    public List<string> Parse(IEnumerable<string> words) => Pflag.Parse(_flags.Values, words, (flag, _, value) => Set(flag, value));

    /// <exception cref="CtlException">The value is invalid for the flag's type.</exception>
    public void Set(CtlFlag flag, string value, bool byCommandLine = true)
    {
        // Only key prefixes are bytes. The message omits the value, which may be a password.
        if (flag.Name is not ("prefix" or "dest-prefix") && !LosslessUtf8.IsText(value))
        {
            throw new CtlException(CtlExit.Error, $"the value of --{flag.Name} must be valid UTF-8");
        }

        if (Refusal(flag.Kind, value) is { } reason)
        {
            string spelled = flag.Short == '\0' ? $"--{flag.Name}" : $"-{flag.Short}, --{flag.Name}";
            throw new CtlException(CtlExit.Error, $"invalid argument {GoText.Quote(value)} for {GoText.Quote(spelled)} flag: {reason}");
        }

        if (flag.Kind == CtlFlagKind.List && byCommandLine && _given.Contains(flag.Name))
        {
            value = _values[flag.Name] + "," + value;
        }

        _values[flag.Name] = FixedChoices.Find(flag.Choices, value) ?? value;
        if (byCommandLine)
        {
            _given.Add(flag.Name);
        }
    }

    /// <summary>Whether the flag was set on the command line.</summary>
    public bool IsGiven(string name) => _given.Contains(name);

    public string Text(string name) => _values.TryGetValue(name, out var value) ? value : _flags[name].Default;

    public bool Switch(string name) => GoText.ParseBool(Text(name)) == true;

    public long Number(string name) => GoText.TryParseInteger(Text(name), 0, out var number, out _) ? number : 0;

    public TimeSpan Duration(string name) => GoDuration.ParseTimeout(Text(name)) ?? TimeSpan.Zero;

    public IReadOnlyList<string> List(string name)
        => Text(name) is { Length: > 0 } text ? text.Split(',') : [];

    private static string? Refusal(CtlFlagKind kind, string value)
    {
        switch (kind)
        {
            case CtlFlagKind.Switch:
                return GoText.ParseBool(value) == null ? $"strconv.ParseBool: parsing {GoText.Quote(value)}: invalid syntax" : null;
            case CtlFlagKind.Number:
                return GoText.TryParseInteger(value, 0, out _, out string? reason) ? null : reason;
            case CtlFlagKind.Duration:
                return GoDuration.ParseTimeout(value.TrimStart('-')) is null ? GoDuration.Refusal(value) : null;
            default:
                return null;
        }
    }
}
