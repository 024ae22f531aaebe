using System.Globalization;
using ActorEtcd.Backup;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Tools.Output;
using ActorEtcd.Host.Tools.Restore;

namespace ActorEtcd.Host.Tools.Utl.Backup;

/// <summary>Timelines as a table, with a row for each restorable range and each gap.</summary>
internal static class TimelineTable
{
    private static readonly string[] Headings = ["timeline", "cluster id", "status", "from revision", "to revision", "from time", "to time", "size", "last host"];

    public static CtlTable Of(IEnumerable<BackupTimeline> timelines, bool withSizes)
    {
        return new CtlTable(Shown(Headings), [.. timelines.SelectMany(RowsOf).Select(Shown)]);

        string[] Shown(string[] row) => withSizes ? row : [.. row[..^2], row[^1]];
    }

    /// <summary>What lies between the ranges and after the last. Both ends are exclusive, except that the timeline's end is not restorable.</summary>
    public static IEnumerable<(BackupPoint After, BackupPoint Before)> GapsOf(BackupTimeline timeline) => timeline.Ranges
        .Select((range, at) => (After: range.Last, Before: at + 1 < timeline.Ranges.Length ? timeline.Ranges[at + 1].First : timeline.End))
        .Where(static gap => gap.After.Index < gap.Before.Index);

    public static string ClusterIdOf(BackupTimeline timeline) => timeline.ClusterId.ToString("x", CultureInfo.InvariantCulture);

    private static IEnumerable<string[]> RowsOf(BackupTimeline timeline) => timeline.Ranges
        .Select(static range => (Status: "restorable", From: range.First, To: range.Last))
        .Concat(GapsOf(timeline).Select(static gap => (Status: "gap", From: gap.After, To: gap.Before)))
        .OrderBy(static part => part.From.Index)
        .DefaultIfEmpty((Status: "not restorable", From: timeline.End, To: timeline.End))
        .Select((part, at) => new[]
        {
            timeline.Id, ClusterIdOf(timeline), part.Status, CtlRows.Number(part.From.Revision), CtlRows.Number(part.To.Revision),
            TimeText.Of(part.From.Time), TimeText.Of(part.To.Time), at == 0 ? UtlOutput.Bytes(timeline.Bytes) : "", at == 0 ? timeline.Host : "",
        });
}
