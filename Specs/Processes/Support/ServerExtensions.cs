using System.Globalization;
using System.Text.RegularExpressions;
using ActorEtcd.Specs.Host.Server;
using ActorEtcd.Specs.Processes.Host.Server;
using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Processes.Support;

/// <summary>Steps that the specs of several features take with a server.</summary>
internal static partial class ServerExtensions
{
    public static Task<ServerRun> ServeAsync(this Node node, params string[] more)
        => ServerRun.ServingAsync(node.Arguments(more));

    public static async Task<string> SaveSnapshotAsync(this MemberProcess member, string directory)
    {
        var file = Path.Combine(directory, $"snapshot-{Guid.NewGuid():n}.db");
        (await Etcdctl.RunAsync(member.Endpoint, "snapshot", "save", file)).Succeeded();
        return file;
    }

    /// <summary>Waits until the member's uploads reach the revision.</summary>
    public static async Task UntilArchivedAsync(this MemberProcess member, long revision)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await Poll.UntilAsync($"the backup of revision {revision}", TimeSpan.FromSeconds(180), async () =>
        {
            var metrics = await http.GetStringAsync(new Uri($"{member.Settings.ClientUrl}/metrics"));
            return double.Parse(ArchivedRevision().Match(metrics).Groups[1].Value, CultureInfo.InvariantCulture)
                >= revision;
        });
    }

    [GeneratedRegex(@"^actor_etcd_backup_revision (\S+)$", RegexOptions.Multiline)]
    private static partial Regex ArchivedRevision();
}
