using ActorEtcd.Host.Protos.Actoretcdpb;

namespace ActorEtcd.Host.Client.EtcdClient;

/// <summary>The largest rows of a table, summed over members. With <paramref name="Other"/> they add up to the total.</summary>
internal sealed record UsageRanking(IReadOnlyList<UsageRow> Rows, UsageRow? Other, UsageRow Total)
{
    /// <param name="isListed">Rows that fail it count as other.</param>
    public static UsageRanking Of(IReadOnlyList<UsageTable> tables, string order, int limit, Func<UsageRow, bool> isListed)
    {
        var merged = tables.SelectMany(static table => table.Rows).Where(isListed).GroupBy(static row => row.Name, static (name, rows) =>
        {
            var sum = UsageRows.Sum(rows);
            sum.Name = name;
            return sum;
        });
        UsageRow[] largest = [.. UsageRows.Sort(merged, order).Take(limit)];
        var total = UsageRows.Sum(tables.Select(static table => table.Total));
        return new UsageRanking(largest, UsageRows.Remainder(total, largest), total);
    }
}
