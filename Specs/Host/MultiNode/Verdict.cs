using System.Globalization;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using ActorEtcd.TestKit;
using Xunit;

namespace ActorEtcd.Specs.Host.MultiNode;

/// <summary>What must be true of every history.</summary>
internal static class Verdict
{
    private const int FaultsShown = 50;

    /// <param name="members">The clients, all ended, of the members that the cluster has.</param>
    /// <param name="all">Those of members that it had too: what was acknowledged there counts, what their stores hold does not.</param>
    public static async Task CheckAsync(NodeClient[] members, NodeClient[] all)
    {
        StoreView[] views = [];
        await Poll.UntilAsync("all members to be at one revision", EtcdCluster.OperationTimeout, async () =>
        {
            await Task.WhenAll(members.Select(static client => client.Node.LinearizeAsync().AsTask()));
            views = [.. members.Select(static client => client.Node.View)];
            return views.All(view => view.Revision == views[0].Revision);
        });
        await Poll.UntilAsync(
            $"all watches to come to revision {views[0].Revision}",
            EtcdCluster.OperationTimeout,
            () => Task.FromResult(members.All(client => client.Watch.LastRevision >= views[0].Revision)));
        string[] faults =
        [
            .. all.SelectMany(static client => client.Violations.Concat(client.Watch.Violations).Select(fault => $"{client.Name}: {fault}")),
            .. all.SelectMany(client => client.MissingIn(views[0])),
            .. all.SelectMany(client => client.RefusedIn(views[0])),
            .. Differences(members, views),
            .. TermsOfSeveral(all),
            .. CounterFaults(all, NodeClient.CounterIn(views[0])),
        ];
        Assert.True(faults.Length == 0, string.Join('\n', faults.Take(FaultsShown)));
    }

    private static IEnumerable<string> Differences(NodeClient[] members, StoreView[] views)
    {
        if (views.Select(static view => (view.HistoryHash, view.Hash())).Distinct().Count() > 1)
        {
            yield return "stores differ: " + string.Join(", ", members.Zip(views, static (client, view) =>
                string.Create(CultureInfo.InvariantCulture, $"{client.Name} {view.HistoryHash:x} {view.Hash():x}")));
        }
    }

    private static IEnumerable<string> TermsOfSeveral(NodeClient[] clients) => clients
        .SelectMany(static client => client.Led)
        .GroupBy(static led => led.Key, static led => led.Value)
        .Where(static term => term.Distinct().Count() > 1)
        .Select(static term => $"term {term.Key} had the leaders {string.Join(", ", term.Distinct())}");

    private static IEnumerable<string> CounterFaults(NodeClient[] clients, long counter)
    {
        var least = clients.Sum(static client => client.Counted);
        var most = least + clients.Sum(static client => client.CountUnknown);
        if (counter < least || counter > most)
        {
            yield return $"the counter is {counter}, from {least} to {most} increments were made";
        }
    }
}
