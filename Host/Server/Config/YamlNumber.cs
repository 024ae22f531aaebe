using System.Globalization;
using System.Text.RegularExpressions;
using ActorEtcd.Host.Client.Text;

namespace ActorEtcd.Host.Server.Config;

/// <summary>
/// Whole numbers of a YAML file as etcd's reader takes them. Templates write large ones with an exponent (2.147483648e+09).
/// </summary>
internal static partial class YamlNumber
{
    // From this value on, Go formats numbers with an exponent, which its integer fields reject.
    private const double WholeMax = 1e21;

    public static bool TryParse(string text, out Int128 number)
    {
        var plain = text.Replace("_", string.Empty, StringComparison.Ordinal);
        if (GoInteger.TryParse(plain, out number))
        {
            return true;
        }

        if (!Float().IsMatch(plain)
            || !double.TryParse(plain, NumberStyles.Float, CultureInfo.InvariantCulture, out var value)
            || Math.Abs(value) >= WholeMax
            || value != Math.Truncate(value))
        {
            return false;
        }

        number = (Int128)value;
        return true;
    }

    [GeneratedRegex(@"^[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?$")]
    private static partial Regex Float();
}
