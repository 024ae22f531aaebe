using System.Globalization;
using System.Text;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Protos.Actoretcdpb;
using ActorEtcd.Host.Tools.Output;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.Ctl.Commands;

/// <summary>Formats the report of <c>top</c> for people.</summary>
internal static class TopText
{
    private static readonly string[] Units = ["B", "KiB", "MiB", "GiB", "TiB"];

    public static string Of(UsageReport report, string order, int limit, Func<CtlTable, string> draw)
    {
        List<CtlTable> tables = [PrefixTable(report, report.Prefixes(order, limit))];
        if (report.Sizes.Quotas.Count > 0)
        {
            tables.Add(Quotas(QuotaRows.Fullest(report.Sizes.Quotas, limit)));
        }

        // Without auth the table would only repeat the total.
        if (report.Responses.Any(static response => response.Users.Rows.Any(static row => !row.Name.IsEmpty)))
        {
            tables.Add(ClientTable("user", "(anonymous)", report.Users(order, limit)));
        }

        tables.Add(ClientTable("address", "(local)", report.Addresses(order, limit)));
        return Summary(report) + string.Concat(tables.Select(table => "\n" + draw(table)));
    }

    public static CtlTable Quotas(IEnumerable<QuotaStatus> quotas)
        => new(["use", "bytes", "keys", "history", "max rate", "quota"], [.. quotas.Select(QuotaCells)]);

    /// <summary>Aligns the columns without borders. The name comes last, so a long one displaces nothing.</summary>
    public static string Columns(CtlTable table)
    {
        string[][] lines = [[.. table.Headings.Select(static heading => heading.ToUpperInvariant())], .. table.Rows];
        int[] widths = [.. table.Headings.Select((_, column) => lines.Max(line => line[column].Length))];
        var text = new StringBuilder();
        foreach (string[] line in lines)
        {
            text.AppendJoin("  ", line.Select((cell, column) => column == line.Length - 1 ? cell : cell.PadLeft(widths[column]))).Append('\n');
        }

        return text.ToString();
    }

    private static string Summary(UsageReport report)
    {
        var sizes = report.Sizes;
        string v2 = sizes.V2Bytes >= 1024 ? $", {Size(sizes.V2Bytes)} of it by v2 keys" : "";
        string age = sizes.SizesAgeSeconds > 0 ? $" Sizes by prefix are {sizes.SizesAgeSeconds} s old." : "";
        string members = report.Responses.Count == 1 ? "1 member" : $"{report.Responses.Count} members";
        string use = sizes.QuotaBytes > 0
            ? Use(sizes.UsedBytes, sizes.QuotaBytes)
            : $"none, {Size(sizes.UsedBytes)} used";
        string memory = report.FullestMemory is { } one
            ? $"Memory quota: {Use(one.MemoryUsedBytes, one.MemoryQuotaBytes)} on member {one.Header.MemberId:x}.\n"
            : "";
        return $"Quota: {use}{v2}.{age}\n{memory}Load: {members}, average of the last 10 s.\n";
    }

    private static string Use(long used, long quota) => $"{Size(used)} of {Size(quota)} used ({100 * used / quota}%)";

    private static CtlTable PrefixTable(UsageReport report, UsageRanking ranking) => new(
        ["live", "history", "keys", "req/s", "watchers", "prefix"],
        [
            .. ranking.Rows.Select(row => PrefixCells(row, Name(row.Name) + (report.IsRemainder(row) ? " (rest)" : ""), report.HasSize(row))),
            .. Sums(ranking).Select(static sum => PrefixCells(sum.Row, sum.Name, hasSize: true)),
        ]);

    private static CtlTable ClientTable(string heading, string unnamed, UsageRanking ranking) => new(
        ["req/s", "in/s", "out/s", "watchers", heading],
        [
            .. ranking.Rows.Select(row => ClientCells(row, row.Name.IsEmpty ? unnamed : Name(row.Name))),
            .. Sums(ranking).Select(static sum => ClientCells(sum.Row, sum.Name)),
        ]);

    private static (UsageRow Row, string Name)[] Sums(UsageRanking ranking)
        => ranking.Other is { } other ? [(other, "(other)"), (ranking.Total, "(total)")] : [(ranking.Total, "(total)")];

    private static string[] PrefixCells(UsageRow row, string name, bool hasSize) => hasSize
        ? [Size(row.LiveBytes), Size(row.HistoryBytes), Count(row.Keys), Rate(row.RequestsPerSecond), Count(row.Watchers), name]
        : ["-", "-", "-", Rate(row.RequestsPerSecond), Count(row.Watchers), name];

    private static string[] QuotaCells(QuotaStatus quota) =>
    [
        $"{Count((long)Math.Round(100 * QuotaRows.UseOf(quota), 6))}%",
        Size(quota.Bytes) + (quota.MaxBytes > 0 ? $" of {Size(quota.MaxBytes)}" : ""),
        Count(quota.Keys) + (quota.MaxKeys > 0 ? $" of {Count(quota.MaxKeys)}" : ""),
        Size(quota.HistoryBytes) + (quota.MaxHistoryBytes > 0 ? $" of {Size(quota.MaxHistoryBytes)}" : ""),
        quota.MaxRate > 0 ? $"{Count(quota.MaxRate)}/s" : "-",
        Name(quota.Prefix),
    ];

    private static string[] ClientCells(UsageRow row, string name)
        => [Rate(row.RequestsPerSecond), Size(row.ReceivedBytesPerSecond), Size(row.SentBytesPerSecond), Count(row.Watchers), name];

    // Quoted if it could control the terminal or pass for one of the labels in parentheses.
    private static string Name(ByteString name)
    {
        string quoted = GoText.Quote(name.Span);
        return quoted.AsSpan().ContainsAny('\\', ' ', '(') ? quoted : quoted[1..^1];
    }

    private static string Count(long count) => count.ToString(CultureInfo.InvariantCulture);

    private static string Rate(double rate) => rate.ToString(rate is 0 or >= 100 ? "0" : "0.0", CultureInfo.InvariantCulture);

    private static string Size(double bytes)
    {
        int unit = 0;
        for (; bytes >= 1024 && unit < Units.Length - 1; unit++)
        {
            bytes /= 1024;
        }

        return $"{bytes.ToString(unit == 0 || bytes >= 100 ? "0" : "0.0", CultureInfo.InvariantCulture)} {Units[unit]}";
    }
}
