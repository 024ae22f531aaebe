using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Tools.Output;
using ActorEtcd.Host.Tools.Restore;

namespace ActorEtcd.Host.Tools.Utl.Backup;

/// <summary><c>backup release</c>: the operator states that cold starts were restarts, and not copies.</summary>
internal static class BackupReleaseCommand
{
    private static readonly string[] Headings =
        ["cold start", "last revision before", "its time", "host before", "host after"];

    public static async Task<int> RunAsync(BackupInvocation invocation)
    {
        var catalog = await invocation.ReadCatalogAsync();
        var timeline = TimelineChoice.Of(invocation, catalog);
        var starts = catalog.ColdStartNamed(invocation.TimelineName) is { } named
            ? [named]
            : catalog.ColdStarts.RemoveAll(start => start.Timeline.Directory != timeline.Directory);
        if (starts.IsEmpty)
        {
            invocation.Progress.Say($"timeline {timeline.Id} has no cold start to release");
            return CtlExit.Success;
        }

        invocation.Console.Out.Write(new CtlTable(Headings, [.. starts.Select(RowOf)]).Draw(withBoxes: false));
        if (!invocation.Flags.Switch("yes"))
        {
            invocation.Progress.Say(
                "nothing was released. If a row is the start of a copy, pass its id as --timeline to 'backup restore' "
                + "for the original's last state. If all are restarts of the cluster itself, add --yes");
            return CtlExit.Success;
        }

        foreach (var start in starts)
        {
            await start.ReleaseAsync(invocation.Archive, invocation.Interrupted);
        }

        invocation.Progress.Say("released; the states before these cold starts now expire like any other");
        return CtlExit.Success;
    }

    private static string[] RowOf(ColdStart start) =>
    [
        start.Id, CtlRows.Number(start.Last.Revision), TimeText.Of(start.Last.Time),
        start.Previous.Host ?? "", start.Run.Host ?? "",
    ];
}
