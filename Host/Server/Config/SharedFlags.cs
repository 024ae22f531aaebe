using System.Diagnostics;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Member.Runtime;

namespace ActorEtcd.Host.Server.Config;

/// <summary>Declares and reads the rows of <see cref="SettingTable"/> as flags.</summary>
internal static class SharedFlags
{
    public static IEnumerable<ServerFlag> In(string section)
        => SettingTable.All.Where(row => row.Section == section).Select(FlagOf);

    /// <exception cref="ConfigException">A value is out of its range.</exception>
    public static SettingValues Read(FlagValues flags)
        => SettingTable.All.Aggregate(SettingValues.Default, (values, row) => row switch
        {
            Setting<bool> isOn => values.With(isOn, flags.Switch(row.Flag)),
            Setting<int> limit when row.IsLimit => values.With(limit, (int)flags.Limit(row.Flag, row.Min, row.Max)),
            Setting<int> number => values.With(number, (int)flags.Number(row.Flag, row.Min, row.Max)),
            Setting<long> number => values.With(number, flags.Number(row.Flag, row.Min, row.Max)),
            Setting<TimeSpan> time when row.IsInMilliseconds
                => values.With(time, TimeSpan.FromMilliseconds(flags.Number(row.Flag, max: int.MaxValue))),
            Setting<TimeSpan> time => values.With(time, flags.Interval(row.Flag)),
            _ => throw new UnreachableException($"--{row.Flag} has a type without a reader"),
        });

    private static ServerFlag FlagOf(Setting row)
    {
        var numberKind = row.IsSigned ? FlagKind.Signed : FlagKind.Number;
        var (kind, byDefault) = row switch
        {
            Setting<bool> isOn => (FlagKind.Switch, isOn.Default ? "true" : "false"),
            Setting<int> number => (numberKind, $"{number.Default}"),
            Setting<long> number => (numberKind, $"{number.Default}"),
            Setting<TimeSpan> time when row.IsInMilliseconds => (numberKind, $"{time.Default.TotalMilliseconds}"),
            Setting<TimeSpan> time => (FlagKind.Duration, TextOf(time.Default)),
            _ => throw new UnreachableException($"--{row.Flag} has a type without a flag"),
        };
        return new(row.Flag, kind, byDefault, row.Heirs, row.Help) { Keys = row.Key == row.Flag ? [] : [row.Key] };
    }

    private static string TextOf(TimeSpan time) => time switch
    {
        { Milliseconds: > 0 } => $"{time.TotalMilliseconds}ms",
        { Seconds: > 0 } or { Ticks: 0 } => $"{time.TotalSeconds}s",
        _ => $"{time.TotalMinutes}m",
    };
}
