using Akka.Configuration;

namespace ActorEtcd;

/// <summary>Reads a HOCON boolean in any letter case. Akka takes only lower case, although C# prints "True".</summary>
internal static class HoconSwitch
{
    /// <param name="scope">The section's path with a final dot, for the message.</param>
    /// <exception cref="ConfigurationException">The value is not a boolean.</exception>
    public static bool Read(Config section, string scope, string key, bool unset = false)
        => (section.GetValue(key) is { } value ? Parse(value.GetString()) : unset)
            ?? throw new ConfigurationException($"{scope}{key} is invalid, expected on or off");

    public static bool? Parse(string? text) => text?.ToUpperInvariant() switch
    {
        "ON" or "TRUE" or "YES" => true,
        "OFF" or "FALSE" or "NO" => false,
        _ => null,
    };
}
