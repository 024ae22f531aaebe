using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace ActorEtcd;

/// <summary>Reads a HOCON value as a flag's text. Akka reads a list or an object as no text, which would turn a security setting off.</summary>
internal static class HoconText
{
    /// <summary>A string as it is, and a list of strings joined with commas; empty for no value.</summary>
    /// <param name="key">The value's path, for the message.</param>
    /// <exception cref="ConfigurationException">The value is anything else.</exception>
    public static string Of(HoconValue? value, string key)
    {
        if (value is null || value.IsString())
        {
            return value?.GetString() ?? string.Empty;
        }

        // The parser keeps the white space after a list as a part of the value.
        return value.Values.All(static part => part.IsArray() || (part.IsString() && string.IsNullOrWhiteSpace(part.GetString()))) && value.GetArray().All(IsItem)
            ? string.Join(',', value.GetArray().Select(static item => item.GetString()))
            : throw new ConfigurationException($"{key} is invalid, expected a string, or a list of strings without commas");
    }

    private static bool IsItem(HoconValue item) => item.IsString() && item.GetString() is { Length: > 0 } text && !text.Contains(',', StringComparison.Ordinal);
}
