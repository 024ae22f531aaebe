using System.Globalization;

namespace ActorEtcd.Host.Client.Text;

/// <summary>Durations as Go writes them: numbers with units, such as 1h30m or 1.5s.</summary>
internal static class GoDuration
{
    /// <summary>Parses a setting. It may have a sign and, unlike in Go, a final zero without a unit, as in 1h0.</summary>
    public static bool TryParse(string text, out TimeSpan duration)
    {
        var unsigned = text.AsSpan(text is ['+' or '-', ..] ? 1 : 0);
        var ticks = TicksOf(unsigned is [.., 'h' or 'm' or 's', '0'] ? unsigned[..^1] : unsigned);
        var isValid = ticks <= TimeSpan.MaxValue.Ticks / 2.0;
        duration = isValid ? new TimeSpan((long)ticks!.Value * (text[0] == '-' ? -1 : 1)) : TimeSpan.Zero;
        return isValid;
    }

    /// <summary>Parses a timeout of etcdctl, which has no sign and is capped at 68 years. Null if it is invalid.</summary>
    public static TimeSpan? ParseTimeout(string text)
        => TicksOf(text) is { } ticks ? new TimeSpan((long)Math.Min(ticks, int.MaxValue * TimeSpan.TicksPerSecond)) : null;

    /// <summary>The error message for an invalid duration.</summary>
    public static string Refusal(string text)
    {
        var rest = text.AsSpan().TrimStart("-+");
        if (Take(ref rest, isNumber: true) is "" or ".")
        {
            return $"time: invalid duration {GoText.Quote(text)}";
        }

        var unit = Take(ref rest, isNumber: false).ToString();
        return unit.Length == 0
            ? $"time: missing unit in duration {GoText.Quote(text)}"
            : $"time: unknown unit {GoText.Quote(unit)} in duration {GoText.Quote(text)}";
    }

    private static double? TicksOf(ReadOnlySpan<char> text)
    {
        if (text is "" or "0")
        {
            return text.IsEmpty ? null : 0;
        }

        double ticks = 0;
        while (!text.IsEmpty)
        {
            if (!double.TryParse(Take(ref text, isNumber: true), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
                || UnitOf(Take(ref text, isNumber: false)) is not { } unit)
            {
                return null;
            }

            ticks += Math.Truncate(number * unit);
        }

        return ticks;
    }

    // Not vectorized: compiling such code would dominate a short command.
    private static ReadOnlySpan<char> Take(scoped ref ReadOnlySpan<char> text, bool isNumber)
    {
        var length = 0;
        while (length < text.Length && (char.IsAsciiDigit(text[length]) || text[length] == '.') == isNumber)
        {
            length++;
        }

        var taken = text[..length];
        text = text[length..];
        return taken;
    }

    private static double? UnitOf(ReadOnlySpan<char> unit) => unit switch
    {
        "ns" => 0.01,
        "us" or "\u00b5s" or "\u03bcs" => TimeSpan.TicksPerMicrosecond,
        "ms" => TimeSpan.TicksPerMillisecond,
        "s" => TimeSpan.TicksPerSecond,
        "m" => TimeSpan.TicksPerMinute,
        "h" => TimeSpan.TicksPerHour,
        _ => null,
    };
}
