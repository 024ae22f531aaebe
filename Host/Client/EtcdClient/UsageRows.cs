using ActorEtcd.Host.Protos.Actoretcdpb;

namespace ActorEtcd.Host.Client.EtcdClient;

/// <summary>Arithmetic and ordering of usage rows.</summary>
internal static class UsageRows
{
    public static readonly string[] Orders = ["size", "live", "history", "keys", "requests", "in", "out", "watchers"];

    /// <summary>Less than one sample stands for, and more than the rounding error of a sum.</summary>
    private const double RateMin = 0.01;

    public static UsageRow Sum(IEnumerable<UsageRow> rows)
    {
        var sum = new UsageRow();
        foreach (var row in rows)
        {
            Add(sum, row, sign: 1);
        }

        return sum;
    }

    /// <summary>What the total holds beyond the rows; null if nothing.</summary>
    public static UsageRow? Remainder(UsageRow total, IEnumerable<UsageRow> rows)
    {
        var rest = total.Clone();
        Add(rest, Sum(rows), sign: -1);
        rest.RequestsPerSecond = WithoutNoise(rest.RequestsPerSecond);
        rest.ReceivedBytesPerSecond = WithoutNoise(rest.ReceivedBytesPerSecond);
        rest.SentBytesPerSecond = WithoutNoise(rest.SentBytesPerSecond);
        return rest.Equals(new UsageRow()) ? null : rest;
    }

    /// <summary>Largest first. A table without the order's column falls back to size, and then to requests.</summary>
    public static IEnumerable<UsageRow> Sort(IEnumerable<UsageRow> rows, string order) => rows
        .OrderByDescending(row => Measure(row, order))
        .ThenByDescending(static row => Measure(row, "size"))
        .ThenByDescending(static row => row.RequestsPerSecond)
        .ThenByDescending(static row => row.Watchers)
        .ThenBy(static row => new Bytes(row.Name.Memory));

    private static double Measure(UsageRow row, string order) => order switch
    {
        "live" => row.LiveBytes,
        "history" => row.HistoryBytes,
        "keys" => row.Keys,
        "requests" => row.RequestsPerSecond,
        "in" => row.ReceivedBytesPerSecond,
        "out" => row.SentBytesPerSecond,
        "watchers" => row.Watchers,
        _ => row.LiveBytes + row.HistoryBytes,
    };

    private static double WithoutNoise(double rate) => rate < RateMin ? 0 : rate;

    private static void Add(UsageRow sum, UsageRow row, int sign)
    {
        sum.LiveBytes += sign * row.LiveBytes;
        sum.HistoryBytes += sign * row.HistoryBytes;
        sum.Keys += sign * row.Keys;
        sum.RequestsPerSecond += sign * row.RequestsPerSecond;
        sum.ReceivedBytesPerSecond += sign * row.ReceivedBytesPerSecond;
        sum.SentBytesPerSecond += sign * row.SentBytesPerSecond;
        sum.Watchers += sign * row.Watchers;
    }
}
