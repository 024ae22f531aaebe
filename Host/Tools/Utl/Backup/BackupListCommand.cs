using System.Buffers;
using System.Text.Json;
using ActorEtcd.Backup;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Tools.Restore;

namespace ActorEtcd.Host.Tools.Utl.Backup;

/// <summary><c>backup list</c>. It finds missing objects by listing; only <c>backup verify</c> finds all corrupt ones.</summary>
internal static class BackupListCommand
{
    public static async Task<int> RunAsync(BackupInvocation invocation)
    {
        var format = invocation.Flags.Text("write-out");
        if (format is not ("simple" or "table" or "json"))
        {
            throw new CtlException(CtlExit.BadFeature, "unsupported output format: backup list writes simple, table or json");
        }

        var catalog = await invocation.ReadCatalogAsync();
        var timelines = new List<BackupTimeline>();
        foreach (var timeline in catalog.Timelines)
        {
            invocation.Progress.Report($"listing the objects of timeline {timeline.Id}");
            timelines.Add(await TimelineCheck.RunAsync(invocation.Archive, timeline, readsAll: false, null, invocation.Interrupted));
        }

        (await BackupIncidents.OpenAsync(invocation, catalog, timelines)).ForEach(invocation.Progress.Warn);
        if (format == "json")
        {
            invocation.Console.Out.Write(Json(catalog, timelines).WrittenSpan);
            invocation.Console.Out.Write("\n");
            return CtlExit.Success;
        }

        // Nine columns without headings would be unreadable, so the simple format is the table in plain characters.
        invocation.Console.Out.Write(TimelineTable.Of(timelines, withSizes: true).Draw(withBoxes: format == "table"));
        catalog.Problems.Select(static problem => problem.ToString())
            .Concat(timelines.SelectMany(static timeline => timeline.Problems.Select(problem => $"timeline {timeline.Id}: {problem}")))
            .ToList()
            .ForEach(invocation.Progress.Warn);
        if (!catalog.ColdStarts.IsEmpty)
        {
            invocation.Progress.Say(
                $"retention also keeps the last state before each cold start ({catalog.ColdStarts.Length} so far); "
                + "'backup release' lists them");
        }

        return CtlExit.Success;
    }

    private static ArrayBufferWriter<byte> Json(BackupCatalog catalog, List<BackupTimeline> timelines)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(buffer);
        json.WriteStartObject();
        WriteArray(json, "timelines", timelines, timeline =>
        {
            json.WriteString("id", timeline.Id);
            json.WriteString("clusterId", TimelineTable.ClusterIdOf(timeline));
            json.WriteString("directory", timeline.Directory);
            json.WriteString("lastHost", timeline.Host);
            json.WriteNumber("bytes", timeline.Bytes);
            json.WriteNumber("checkpoints", timeline.Bases.Length);
            WriteArray(json, "ranges", timeline.Ranges, range => WriteEnds(json, range.First, range.Last));
            WriteArray(json, "gaps", TimelineTable.GapsOf(timeline), gap => WriteEnds(json, gap.After, gap.Before));
            WriteProblems(json, timeline.Problems);
        });
        WriteProblems(json, catalog.Problems);
        json.WriteEndObject();
        return buffer;
    }

    private static void WriteEnds(Utf8JsonWriter json, BackupPoint from, BackupPoint to)
    {
        json.WriteNumber("fromRevision", from.Revision);
        json.WriteNumber("toRevision", to.Revision);
        json.WriteString("fromTime", TimeText.Of(from.Time));
        json.WriteString("toTime", TimeText.Of(to.Time));
    }

    private static void WriteProblems(Utf8JsonWriter json, IEnumerable<BackupProblem> problems) => WriteArray(json, "problems", problems, problem =>
    {
        json.WriteString("kind", problem.Kind.ToString().ToLowerInvariant());
        json.WriteString("object", problem.Name);
        json.WriteString("message", problem.Message);
        if (problem.LastRestorable is { } last)
        {
            json.WriteNumber("lastRestorableRevision", last.Revision);
        }
    });

    private static void WriteArray<T>(Utf8JsonWriter json, string name, IEnumerable<T> items, Action<T> writeFields)
    {
        json.WriteStartArray(name);
        foreach (var item in items)
        {
            json.WriteStartObject();
            writeFields(item);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }
}
