using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Server.Config;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Host.Config;

/// <summary>
/// Reads flags as Go's flag package and etcd do: one dash or two, <c>--name=value</c> or <c>--name value</c>, bare
/// switches, the last one wins; then <c>ETCD_*</c> variables for what the command line left open. A configuration file,
/// named by flag or variable, replaces both.
/// </summary>
internal static class FlagParser
{
    private const string ConfigFileFlag = "config-file";
    private const string VersionFlag = "compat-version";
    private const string Prefix = "ETCD_";

    // The image's entry point cannot use ETCD_DATA_DIR beside a configuration file, which replaces it.
    private const string VolumeVariable = "ACTOR_ETCD_IMAGE_VOLUME";

    private static readonly FlagDialect ServerDialect = new(
        static message => new ConfigException(message, ConfigException.Unreadable),
        static name => $"flag provided but not defined: -{name} (see --help)",
        static name => $"flag needs an argument: -{name}")
    {
        HasTerminator = false,
    };

    internal static readonly FlagDialect ToolDialect = ServerDialect with
    {
        Unknown = static name => $"unknown flag: --{name}",
        Missing = static name => $"flag needs an argument: --{name}",
    };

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
        var given = ParseArguments(ServerDialect, definitions, arguments, out _);
        if (PrintsAndExits(given))
        {
            // Installers compare the version that --version prints with the one that the running server reports.
            if (definitions.TryGetValue(VersionFlag, out var version) && environment.GetValueOrDefault(version.EnvironmentVariable) is { Length: > 0 } reported)
            {
                given.TryAdd(VersionFlag, reported);
            }

            return new FlagValues(definitions, given);
        }

        var file = given.GetValueOrDefault(ConfigFileFlag) is { Length: > 0 } named
            ? named
            : environment.GetValueOrDefault(definitions[ConfigFileFlag].EnvironmentVariable);
        if (!string.IsNullOrEmpty(file))
        {
            var discarded = new Dictionary<string, string>();
            var fromFile = ConfigFile.Read(file, definitions, discarded, warn);
            var isEmpty = fromFile.Count == 0;
            var lacksDataDirectory = LacksDataDirectory(fromFile);
            Settle(definitions, fromFile, warn);
            DefaultToVolume(fromFile, environment.GetValueOrDefault(VolumeVariable));
            foreach (var flag in definitions.Values.Where(IsReplacedByFile))
            {
                var value = given.GetValueOrDefault(flag.Name) ?? environment.GetValueOrDefault(flag.EnvironmentVariable);
                if (!string.IsNullOrEmpty(value)
                    && !flag.MeansTheSame(value, fromFile.GetValueOrDefault(flag.Name, flag.Default)))
                {
                    var reason = $"{file} replaces all flags and environment variables; set it there.";
                    if (flag.IsProtectedBy(value) && (flag.IsInEnvironment || given.ContainsKey(flag.Name)))
                    {
                        throw Protections.Refusal(flag.Name, reason);
                    }

                    discarded[flag.Name] = value;
                    warn($"--{flag.Name} has no effect: {reason}");
                }
            }

            RefuseFormerAuthorities(fromFile, environment);
            ResolveInVolume(fromFile, environment);
            return new FlagValues(definitions, fromFile)
            {
                File = file,
                HasEmptyFile = isEmpty,
                HasDefaultDataDirectory = lacksDataDirectory,
                Discarded = discarded,
            };
        }

        ParseEnvironment(definitions, environment, given, warn);
        OldSpellings.Translate(given);
        Settle(definitions, given, warn);
        RefuseFormerAuthorities(given, environment);
        var isDefault = LacksDataDirectory(given);
        DefaultToVolume(given, environment.GetValueOrDefault(VolumeVariable));
        ResolveInVolume(given, environment);
        return new FlagValues(definitions, given) { HasDefaultDataDirectory = isDefault };
    }

    /// <summary>Parses the arguments of a tool: no file, no environment.</summary>
    /// <exception cref="ConfigException">A flag is unknown, or its value does not fit.</exception>
    public static FlagValues ParseTool(IEnumerable<FlagDefinition> flags, IReadOnlyList<string> arguments)
        => ParseTool(ToolDialect, flags, arguments, out _);

    internal static FlagValues ParseTool(
        FlagDialect dialect, IEnumerable<FlagDefinition> flags, IReadOnlyList<string> arguments, out List<string> positional)
    {
        var definitions = flags.ToDictionary(static flag => flag.Name);
        return new FlagValues(definitions, ParseArguments(dialect, definitions, arguments, out positional));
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

            var (name, value) = ToolDialect.Split(arguments[i]);
            i += value is null && definitions.TryGetValue(name, out var flag) && !flag.MayBeBare ? 1 : 0;
        }

        return null;
    }

    private static bool IsReplacedByFile(FlagDefinition flag)
        => flag.Name != ConfigFileFlag && !SpecialVariables.Contains(flag.EnvironmentVariable);

    // Until etcd 3.3, these variables demanded certificates. Clients use them too, so they cannot just count again.
    private static void RefuseFormerAuthorities(
        Dictionary<string, string> settings, IReadOnlyDictionary<string, string> environment)
    {
        foreach (var (variable, side) in new[] { ("ETCD_CA_FILE", ""), ("ETCD_PEER_CA_FILE", "peer-") })
        {
            if (environment.GetValueOrDefault(variable) is { Length: > 0 }
                && settings.GetValueOrDefault($"{side}cert-file") is { Length: > 0 }
                && string.IsNullOrEmpty(settings.GetValueOrDefault($"{side}trusted-ca-file")))
            {
                throw new ConfigException($"{variable} would not be enforced: set --{side}trusted-ca-file and "
                    + $"--{side}client-cert-auth, or unset that variable if it is meant for a client");
            }
        }
    }

    private static bool LacksDataDirectory(Dictionary<string, string> settings)
        => string.IsNullOrEmpty(settings.GetValueOrDefault("data-dir"));

    // A member that already has etcd's default directory keeps it.
    private static void DefaultToVolume(Dictionary<string, string> settings, string? volume)
    {
        var named = $"{settings.GetValueOrDefault("name", "default")}.etcd";
        if (LacksDataDirectory(settings) && !string.IsNullOrEmpty(volume) && !Path.Exists(named))
        {
            var inVolume = Path.Combine(volume, named);
            settings["data-dir"] = Path.Exists(inVolume) ? inVolume : volume;
        }
    }

    // The image works in "/", which is lost with the container. A path that begins with something there may be a mount.
    private static void ResolveInVolume(
        Dictionary<string, string> settings, IReadOnlyDictionary<string, string> environment)
    {
        var volume = environment.GetValueOrDefault(VolumeVariable);
        if (string.IsNullOrEmpty(volume) || environment.GetValueOrDefault("PWD") != "/")
        {
            return;
        }

        foreach (var flag in (string[])["data-dir", "wal-dir"])
        {
            if (settings.GetValueOrDefault(flag) is [not '/', ..] path)
            {
                var fromRoot = Path.GetFullPath(path, "/")[1..];
                var top = fromRoot.Length == 0 ? "member" : fromRoot.Split('/')[0];
                settings[flag] = Path.Exists($"/{top}") ? path : Path.Combine(volume, fromRoot);
            }
        }
    }

    // --help and --version work even if other arguments are invalid.
    private static bool PrintsAndExits(Dictionary<string, string> given)
        => given.ContainsKey("help") || given.ContainsKey("h") || (given.TryGetValue("version", out var version) && version is "true");

    private static Dictionary<string, string> ParseArguments(
        FlagDialect dialect, Dictionary<string, FlagDefinition> definitions, IReadOnlyList<string> arguments, out List<string> positional)
    {
        var given = new Dictionary<string, string>();
        positional = dialect.Parse(definitions.Values, arguments, (flag, name, value) =>
        {
            if (FlagSyntax.FaultOf(flag, value) is { } fault)
            {
                throw dialect.Error(FlagSyntax.Line(flag, value, fault));
            }

            // A tool's list flag accumulates when repeated. For a server flag the last value wins.
            var accumulates = dialect != ServerDialect && flag.Kind == FlagKind.List;
            given[name] = accumulates && given.TryGetValue(name, out var before) ? $"{before},{value}" : value;
        });
        return dialect.IsInterspersed || positional.Count == 0 ? given : throw new ConfigException($"'{positional[0]}' is not a valid flag");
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
            else if (value.Length > 0 && given.ContainsKey(flag.Name))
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
