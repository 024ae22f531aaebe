using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Server.Config;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Host.Config;

/// <summary>The values of all flags after command line and environment were read.</summary>
internal sealed class FlagValues
{
    private readonly IReadOnlyDictionary<string, FlagDefinition> _definitions;
    private readonly Dictionary<string, string> _given;

    internal FlagValues(IReadOnlyDictionary<string, FlagDefinition> definitions, Dictionary<string, string> given)
    {
        _definitions = definitions;
        _given = given;
    }

    /// <summary>The configuration file that the values come from; null when they come from flags and environment.</summary>
    public string? File { get; init; }

    /// <summary>Whether no setting that is in effect names a data directory.</summary>
    internal bool HasDefaultDataDirectory { get; init; }

    /// <summary>Values without effect, by flag: those that <see cref="File"/> has replaced, or misspells.</summary>
    internal IReadOnlyDictionary<string, string> Discarded { get; init; } = new Dictionary<string, string>();

    /// <summary>Whether <see cref="File"/> has no setting that counts.</summary>
    internal bool HasEmptyFile { get; init; }

    /// <summary>Whether command line, environment or file gave a value.</summary>
    public bool IsGiven(string name) => _given.ContainsKey(name);

    /// <summary>The value. One of the flag's choices is returned in the letter case of its definition.</summary>
    public string Text(string name) => _given.TryGetValue(name, out var text)
        ? FixedChoices.Find(_definitions[name].Choices, text) ?? text
        : _definitions[name].Default;

    /// <summary>Whether the value asks for something: it is neither empty nor the default.</summary>
    internal bool IsChanged(string name) => _definitions[name] is { Kind: FlagKind.Switch } flag
        ? Switch(name) != (flag.Default == "true")
        : Text(name).Length > 0 && Text(name) != _definitions[name].Default;

    internal FlagDefinition DefinitionOf(string name) => _definitions[name];

    /// <summary>The text, or null when it is empty.</summary>
    internal string? TextOrNull(string name) => Text(name) is { Length: > 0 } text ? text : null;

    internal IReadOnlyList<string> List(string name)
        => Text(name).Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    internal bool Switch(string name) => GoText.ParseBool(Text(name)) ?? throw Invalid(name, "true or false");

    internal long Number(string name, long min = 0, long max = long.MaxValue)
        => GoInteger.TryParse(Text(name), out var number) && number >= min && (number <= max || max == long.MaxValue)
                ? (long)Int128.Min(number, max)
                : throw Invalid(name, max == long.MaxValue ? $"a whole number of at least {min}" : $"a whole number from {min} to {max}");

    /// <summary>A limit of etcd, which takes any number: people write a huge one for no limit.</summary>
    internal long Limit(string name, long min, long max) => Math.Clamp(Number(name, min: long.MinValue), min, max);

    /// <summary>A time of etcd, which takes any: a negative one means zero.</summary>
    internal TimeSpan Interval(string name) => GoDuration.TryParse(Text(name), out var time)
        ? TimeSpan.FromTicks(Math.Max(time.Ticks, 0))
        : throw Invalid(name, "a duration such as 10s");

    /// <summary>A time that is not negative.</summary>
    internal TimeSpan Duration(string name)
        => GoDuration.TryParse(Text(name), out var duration) && duration >= TimeSpan.Zero
            ? duration
            : throw Invalid(name, "a duration such as 10s, not below zero");

    /// <summary>As in etcd, an empty value leaves the default.</summary>
    internal IReadOnlyList<EtcdUrl> Urls(string name)
    {
        try
        {
            return EtcdUrl.ParseList(TextOrNull(name) ?? _definitions[name].Default);
        }
        catch (ConfigException error)
        {
            throw Invalid(name, error);
        }
    }

    private ConfigException Invalid(string name, string expected)
        => new($"invalid value \"{Text(name)}\" for flag --{name}: expected {expected}");

    private ConfigException Invalid(string name, ConfigException inner)
        => new($"invalid value \"{Text(name)}\" for flag --{name}: {inner.Message}");
}
