using System.Text.RegularExpressions;
using ActorEtcd.Host.Server.Observability.Instruments;

namespace ActorEtcd.Host.Server.Dashboard;

/// <summary>Finds the active series of <see cref="HealthMetrics"/> in a scrape, as gauges for <c>symptoms.js</c>: <c>reason:isolated</c>, <c>peer:ID</c>.</summary>
internal static partial class Symptoms
{
    private const int CountMax = 32;

    public static (string Column, double Value)[] Read(string text) =>
    [
        .. Active().Matches(text).Take(CountMax)
            .Select(static match => ($"{match.Groups["label"].Value}:{match.Groups["value"].Value}", 1d)),
        .. Pair().Matches(text).Take(1).Select(static match => ($"pair:{match.Groups[1].Value}", 1d)),
    ];

    [GeneratedRegex("^" + HealthMetrics.Pair + """\{reason="(?!no_arbiter)(\w{1,32})"\} 1$""", RegexOptions.Multiline)]
    private static partial Regex Pair();

    [GeneratedRegex("^(?:" + HealthMetrics.Sick + "|" + HealthMetrics.LinkDown + """)\{(?<label>reason|peer)="(?<value>\w{1,32})"\} 1$""", RegexOptions.Multiline)]
    private static partial Regex Active();
}
