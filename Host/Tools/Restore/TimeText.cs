using System.Globalization;
using System.Text.RegularExpressions;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Text;

namespace ActorEtcd.Host.Tools.Restore;

/// <summary>The spellings of <c>--to-time</c>. A time without a zone is refused: it would differ from machine to machine.</summary>
internal static partial class TimeText
{
    private const int FractionDigits = 7;

    /// <summary>RFC 3339 in UTC, with as many decimals as it takes to read back the same time.</summary>
    public static string Of(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.FFFFFFF'Z'", CultureInfo.InvariantCulture);

    /// <exception cref="CtlException">The text is no time, an ambiguous one, or one after <paramref name="now"/>.</exception>
    public static (DateTimeOffset Time, bool IsRelative) Parse(string text, DateTimeOffset now)
    {
        var trimmed = text.Trim();
        if (Relative(trimmed, now) is { } earlier)
        {
            return (earlier, true);
        }

        var time = Absolute(trimmed);
        return time <= now
            ? (time, false)
            : throw Invalid(text, $"{Of(time)} is in the future (it is {Of(now)}); check the time zone, or leave the flag out for the latest state");
    }

    private static DateTimeOffset? Relative(string text, DateTimeOffset now)
    {
        var parts = Ago().Match(text.ToLowerInvariant().Replace(" ", "", StringComparison.Ordinal));
        var (days, rest) = (parts.Groups["days"].Value, parts.Groups["rest"].Value);
        var duration = TimeSpan.Zero;
        if (days.Length + rest.Length == 0 || (rest.Length > 0 && !GoDuration.TryParse(rest, out duration)))
        {
            return null;
        }

        duration += TimeSpan.FromDays(days.Length == 0 ? 0 : int.Parse(days, CultureInfo.InvariantCulture));
        return duration <= now - DateTimeOffset.UnixEpoch ? now - duration : throw Invalid(text, "that is before 1970");
    }

    private static DateTimeOffset Absolute(string text)
    {
        if (Timestamp().Match(text) is not { Success: true } parts)
        {
            throw Invalid(text, "expected a date, time and zone such as 2026-03-01T14:30:00Z or 2026-03-01T15:30:00+01:00, or an age such as \"10m ago\"");
        }

        string Part(string name, string standard = "") => parts.Groups[name] is { Success: true } part ? part.Value : standard;
        var local = $"{Part("date")}T{Part("minutes")}:{Part("seconds", "00")}";
        if (!parts.Groups["zone"].Success)
        {
            throw Invalid(text, $"the time is ambiguous without a UTC offset; write {local}Z for UTC, or add your offset as in {local}+01:00");
        }

        var fraction = Part("fraction").PadRight(FractionDigits, '0')[..FractionDigits];
        var exact = $"{local}.{fraction}{Part("offsetHours", "+00")}:{Part("offsetMinutes", "00")}";
        return DateTimeOffset.TryParseExact(exact, "yyyy-MM-dd'T'HH:mm:ss.fffffffzzz", CultureInfo.InvariantCulture, DateTimeStyles.None, out var time)
            ? time
            : throw Invalid(text, "there is no such date, time or offset");
    }

    private static CtlException Invalid(string text, string reason) => CtlException.BadArguments($"invalid value {GoText.Quote(text)} for flag --to-time: {reason}");

    [GeneratedRegex("^-?(?:(?<days>[0-9]{1,5})d)?(?<rest>(?:[0-9.]+(?:ms|h|m|s))*)(?:ago)?$")]
    private static partial Regex Ago();

    // An abbreviation such as CST or IST names several zones, so it matches but is no zone.
    [GeneratedRegex(
        "^(?<date>[0-9]{4}-[0-9]{2}-[0-9]{2})[T ](?<minutes>[0-9]{2}:[0-9]{2})(?::(?<seconds>[0-9]{2})(?:[.,](?<fraction>[0-9]+))?)?"
        + " ?(?:(?<zone>Z|UTC|GMT|(?<offsetHours>[+-][0-9]{2})(?::?(?<offsetMinutes>[0-9]{2}))?(?: [A-Z]+)?)|[A-Z]+)?$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Timestamp();
}
