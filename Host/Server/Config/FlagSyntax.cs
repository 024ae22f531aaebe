using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Config;

namespace ActorEtcd.Host.Server.Config;

/// <summary>Checks values against their kind, with the words of Go's flag package and of etcd.</summary>
internal static class FlagSyntax
{
    private const string ParseError = "parse error";

    /// <summary>The error for an invalid value; null if it is valid.</summary>
    public static string? FaultOf(FlagDefinition flag, string value) => flag.Kind switch
    {
        FlagKind.Number => GoInteger.TryParse(value, out var number) && number >= 0 && char.IsAsciiDigit(value[0]) ? null : ParseError,
        FlagKind.Signed => GoInteger.TryParse(value, out var number) && number <= long.MaxValue ? null : ParseError,
        FlagKind.Switch => GoText.ParseBool(value) is null ? $"{ParseError}; expected true or false" : null,
        FlagKind.Duration => GoDuration.TryParse(value, out _) ? null : ParseError,
        FlagKind.Urls or FlagKind.UrlsOrNone => value.Length == 0 ? null : FaultOfUrls(value),
        FlagKind.Origins => value is "" or "*" ? null : FaultOfUrls(string.Join(',', value.Split(',').Where(static origin => origin != "*")), allowsSockets: false),
        FlagKind.Choice when FixedChoices.Find(flag.Choices, value) is null
            => $"invalid value; {FixedChoices.Expected(flag.Choices)}",
        _ => null,
    };

    /// <summary>The error line for an invalid value on the command line.</summary>
    public static string Line(FlagDefinition flag, string value, string fault) => flag.Kind == FlagKind.Switch
        ? $"invalid boolean value \"{value}\" for -{flag.Name}: {fault}"
        : $"invalid value \"{value}\" for flag -{flag.Name}: {fault}";

    private static string? FaultOfUrls(string value, bool allowsSockets = true)
    {
        try
        {
            EtcdUrl.ParseList(value, allowsSockets);
            return null;
        }
        catch (ConfigException error)
        {
            return error.Message;
        }
    }
}
