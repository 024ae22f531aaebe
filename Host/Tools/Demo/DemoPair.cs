using ActorEtcd.Host.Client.EtcdClient;

namespace ActorEtcd.Host.Tools.Demo;

/// <summary>Asks the demo's pair for its state, as <c>safe-to-stop</c> does.</summary>
internal static class DemoPair
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public static async Task<bool> IsProtectedAsync(DemoCluster cluster, CancellationToken quit) =>
        await AskAsync(cluster.Voters[0], quit) is { Pair.State: "protected" };

    /// <summary>Without a leader, the members' status says what they wait for.</summary>
    public static async Task PrintAsync(DemoCluster cluster, CancellationToken quit)
    {
        foreach (var member in cluster.Voters.Where(static member => member.IsRunning))
        {
            if (await AskAsync(member, quit) is { Pair: { } pair })
            {
                DemoConsole.WriteLine(pair.ToString());
                return;
            }

            if (await member.Client.StatusAsync(quit) is { Errors: [.., var error] })
            {
                DemoConsole.WriteLine($"{member.Name} reports: {error}");
            }
        }
    }

    private static async Task<SafeToStopReport?> AskAsync(DemoMember member, CancellationToken quit)
    {
        using var handler = new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false };
        using var http = new HttpClient(handler) { Timeout = Timeout };
        try
        {
            using var response = await http.GetAsync(new Uri(member.Client.Url, SafeToStopReport.Path), quit);
            return SafeToStopReport.Read(await response.Content.ReadAsByteArrayAsync(quit));
        }
        catch (Exception failure) when (failure is HttpRequestException or { InnerException: TimeoutException })
        {
            return null;
        }
    }
}
