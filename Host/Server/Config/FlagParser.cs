using ActorEtcd.Host.Server.Config;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Host.Config;

/// <summary>
/// Reads flags as Go's flag package and etcd do: one dash or two, <c>--name=value</c> or <c>--name value</c>, bare
/// switches, the last one wins; then <c>ETCD_*</c> variables for what the command line left open. A configuration file,
/// named by flag or variable, replaces both.
/// </summary>
public static class FlagParser
{
    private const string ConfigFileFlag = "config-file";
    private const string VersionFlag = "compat-version";
    private const string Prefix = "ETCD_";

    // Not flags, although they look like them: etcd's own build and architecture checks use these.
    private static readonly string[] SpecialVariables = ["ETCD_VERSION", "ETCD_UNSUPPORTED_ARCH", "ETCD_HELP", "ETCD_H"];

    /// <param name="warn">Receives a warning for each setting without effect.</param>
    /// <exception cref="ConfigException">A flag is unknown, lacks its value, or has one that cannot be read.</exception>
    public static FlagValues Parse(
        IEnumerable<FlagDefinition> flags,
        IReadOnlyList<string> arguments,
        IReadOnlyDictionary<string, string> environment,
        Action<string> warn)
    {
        var definitions = flags.ToDictionary(static flag => flag.Name);
        var given = ParseArguments(definitions, arguments);
        if (PrintsAndExits(given))
        {
            // Installers compare the version that --version prints with the one that the running server reports.
            if (definitions.TryGetValue(VersionFlag, out var version) && environment.GetValueOrDefault(version.EnvironmentVariable) is { Length: > 0 } reported)
            {
                given.TryAdd(VersionFlag, reported);
            }

            return new FlagValues(definitions, given);
        }

        var file = given.GetValueOrDefault(ConfigFileFlag)
            ?? environment.GetValueOrDefault(definitions[ConfigFileFlag].EnvironmentVariable);
        if (!string.IsNullOrEmpty(file))
        {
            var fromFile = ConfigFile.Read(file, definitions, warn);
            Settle(definitions, fromFile, warn);
            foreach (var flag in definitions.Values.Where(static flag => flag.Section is "Security" or "Auth"))
            {
                var value = given.GetValueOrDefault(flag.Name) ?? environment.GetValueOrDefault(flag.EnvironmentVariable);
                if (!string.IsNullOrEmpty(value) && value != fromFile.GetValueOrDefault(flag.Name, flag.Default))
                {
                    warn($"--{flag.Name} has no effect: {file} replaces all flags and environment variables; set it there.");
                }
            }

            return new FlagValues(definitions, fromFile) { File = file };
        }

        ParseEnvironment(definitions, environment, given, warn);
        OldSpellings.Translate(given);
        Settle(definitions, given, warn);
        return new FlagValues(definitions, given);
    }

    /// <summary>Parses the arguments of a tool: no file, no environment.</summary>
    /// <exception cref="ConfigException">A flag is unknown, or its value does not fit.</exception>
    public static FlagValues ParseTool(IEnumerable<FlagDefinition> flags, IReadOnlyList<string> arguments)
    {
        var definitions = flags.ToDictionary(static flag => flag.Name);
        return new FlagValues(definitions, ParseArguments(definitions, arguments, isTool: true));
    }

    /// <summary>
    /// Finds a tool's subcommand, which may follow flags, and removes it from the arguments.
    /// </summary>
    /// <returns>The flags alone; null when the command is not among the arguments.</returns>
    public static IReadOnlyList<string>? BesideCommand(string command, IEnumerable<FlagDefinition> flags, IReadOnlyList<string> arguments)
    {
        var definitions = flags.ToDictionary(static flag => flag.Name);
        for (var i = 0; i < arguments.Count; i++)
        {
            if (arguments[i] is not ['-', _, ..])
            {
                return arguments[i] == command ? [.. arguments.Take(i), .. arguments.Skip(i + 1)] : null;
            }

            var (name, value) = Split(arguments[i]);
            i += value is null && definitions.TryGetValue(name, out var flag) && !flag.MayBeBare ? 1 : 0;
        }

        return null;
    }

    // --help and --version work even if other arguments are invalid.
    private static bool PrintsAndExits(Dictionary<string, string> given)
        => given.ContainsKey("help") || given.ContainsKey("h") || (given.TryGetValue("version", out var version) && version is "true");

    private static Dictionary<string, string> ParseArguments(
        Dictionary<string, FlagDefinition> definitions, IReadOnlyList<string> arguments, bool isTool = false)
    {
        var given = new Dictionary<string, string>();
        for (var i = 0; i < arguments.Count; i++)
        {
            var (name, value) = Split(arguments[i]);
            if (!definitions.TryGetValue(name, out var flag))
            {
                throw new ConfigException(
                    isTool ? $"unknown flag: --{name}" : $"flag provided but not defined: -{name} (see --help)", ConfigException.Unreadable);
            }

            value ??= flag.MayBeBare ? "true" : ++i < arguments.Count ? arguments[i] : null;
            if (value is null)
            {
                throw new ConfigException($"flag needs an argument: {(isTool ? "--" : "-")}{name}", ConfigException.Unreadable);
            }

            if (FlagSyntax.FaultOf(flag, value) is { } fault)
            {
                throw new ConfigException(FlagSyntax.Line(flag, value, fault), ConfigException.Unreadable);
            }

            // A tool's list flag accumulates when repeated. For a server flag the last value wins.
            given[name] = isTool && flag.Kind == FlagKind.List && given.TryGetValue(name, out var before) ? $"{before},{value}" : value;
        }

        return given;
    }

    private static (string Name, string? Value) Split(string argument)
    {
        if (argument.Length < 2 || argument[0] != '-')
        {
            throw new ConfigException($"'{argument}' is not a valid flag");
        }

        var text = argument[(argument[1] == '-' ? 2 : 1)..];
        if (text.Length == 0 || text[0] is '-' or '=')
        {
            throw new ConfigException($"bad flag syntax: {argument}", ConfigException.Unreadable);
        }

        var equals = text.IndexOf('=', StringComparison.Ordinal);
        return equals < 0 ? (text, null) : (text[..equals], text[(equals + 1)..]);
    }

    private static void ParseEnvironment(
        Dictionary<string, FlagDefinition> definitions,
        IReadOnlyDictionary<string, string> environment,
        Dictionary<string, string> given,
        Action<string> warn)
    {
        var byVariable = definitions.Values.Where(static flag => flag.IsInEnvironment).ToDictionary(static flag => flag.EnvironmentVariable);
        foreach (var (variable, value) in environment.OrderBy(static v => v.Key, StringComparer.Ordinal))
        {
            if (!variable.StartsWith(Prefix, StringComparison.Ordinal) || SpecialVariables.Contains(variable))
            {
                continue;
            }

            if (!byVariable.TryGetValue(variable, out var flag))
            {
                // Without the value, which may be a secret, such as Bitnami's ETCD_ROOT_PASSWORD.
                warn($"unrecognized environment variable {variable}");
            }
            else if (given.ContainsKey(flag.Name))
            {
                throw new ConfigException(
                    $"conflicting environment variable \"{variable}\" is shadowed by corresponding command-line flag "
                    + "(either unset environment variable or disable flag)");
            }
            else if (value.Length > 0)
            {
                given[flag.Name] = FlagSyntax.FaultOf(flag, value) is { } fault
                    ? throw new ConfigException($"invalid value \"{value}\" for {variable}: {fault}")
                    : value;
            }
        }
    }

    // Maps old names to current ones, then warns about flags without effect, in a stable order.
    private static void Settle(Dictionary<string, FlagDefinition> definitions, Dictionary<string, string> given, Action<string> warn)
    {
        foreach (var name in given.Keys.Where(name => definitions[name].SpellingOf is not null).Order(StringComparer.Ordinal).ToArray())
        {
            var today = definitions[name].SpellingOf!;
            given[today] = !given.ContainsKey(today)
                ? given[name]
                : throw new ConfigException($"cannot set --{name} and --{today} at the same time, please use --{today} only");
            warn($"--{name} is an old spelling of --{today}");
        }

        foreach (var name in given.Keys.Order(StringComparer.Ordinal))
        {
            if (definitions[name] is { Notice: { } notice } flag)
            {
                warn(flag.Kind == FlagKind.Ignored ? $"flag \"-{name}\" is no longer supported - ignoring." : $"--{name} is accepted but has no effect: {notice}");
            }
        }
    }
}
