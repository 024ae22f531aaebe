using System.Text.RegularExpressions;
using ActorEtcd.Client;
using ActorEtcd.Host.Member.Api;

namespace ActorEtcd.Host.Member.Hosting.Injection;

/// <summary>Rewrites messages about HOCON keys for applications that know only the options' properties.</summary>
internal static partial class OptionNames
{
    private static readonly Dictionary<string, string> Properties = OptionsHocon.PropertiesByKey();

    public static string In(string message)
    {
        if (FullKey().Match(message) is not { Success: true } first)
        {
            return message;
        }

        // After naming a section, a message gives its keys without their path.
        var section = first.Groups["key"].Value;
        var named = FullKey().Replace(message, static match => nameof(EtcdOptions) + MemberOf(match.Groups["key"].Value));
        return BareKey().Replace(named, word => Properties.GetValueOrDefault($"{section}.{word.Value}")
            ?? Properties.GetValueOrDefault(word.Value, word.Value));
    }

    private static string MemberOf(string key) => key.Split('.', 2) switch
    {
        _ when Properties.TryGetValue(key, out var property) => $".{property}",
        ["" or "auto-compaction"] => "",
        ["remote" or "security" or "server"] => $".{char.ToUpperInvariant(key[0])}{key[1..]}",
        [("security" or "server") and var section, var flag] => $"{MemberOf(section)}[\"{flag}\"]",
        _ => $".{nameof(EtcdOptions.Settings)}[\"{key}\"]",
    };

    [GeneratedRegex(@"\bakka\.etcd(?!://)(\.(?<key>[a-z.-]*[a-z]))?( \(EtcdOptions\.\w+\))?")]
    private static partial Regex FullKey();

    [GeneratedRegex("(?<= )[a-z]+(-[a-z]+)+(?=[ ,;]|$)")]
    private static partial Regex BareKey();
}
