// Compares the CPU time of the package ActorEtcd.Client with that of dotnet-etcd, and UpdateAsync with a read and a
// conditional write. It prints the medians of processes that take turns.
//
// usage: dotnet run -c Release --project Specs/Benchmarks/Clients -- URL [ROUNDS]
//
// URL is that of a member for tests. The run replaces and then deletes its keys below client-benchmark/.
using System.Diagnostics;
using System.Globalization;
using ActorEtcd.Client;
using ActorEtcd.Specs.Benchmarks.Clients;

switch (args)
{
    case [var url, "start", var side]:
        await Cases.StartAsync(() => Create(url, side));
        return 0;
    case [var url, "requests", var side]:
        using (var client = Create(url, side))
        {
            await Cases.RequestsAsync(client);
        }

        return 0;
    case [var url, "updates", var side]:
        using (var client = new Ours(url))
        {
            await Cases.UpdatesAsync(client.Etcd, isByHand: side != "ours");
        }

        return 0;
    case [var url, .. { Length: <= 1 } rounds]:
        await CompareAsync(url, rounds is [var given] ? int.Parse(given, CultureInfo.InvariantCulture) : 3);
        return 0;
    default:
        await Console.Error.WriteLineAsync("usage: Clients URL [ROUNDS]");
        return 2;
}

static IContender Create(string url, string side) => side == "ours" ? new Ours(url) : new Theirs(url);

static async Task CompareAsync(string url, int rounds)
{
    await using var etcd = new RemoteEtcd(url);
    foreach (var count in Cases.KeyCounts)
    {
        await Parallel.ForEachAsync(Enumerable.Range(0, count).Chunk(100), async (numbers, stop) => await numbers
            .Aggregate(etcd.Transaction(), (puts, n) => puts.ThenPut($"{Cases.Prefix}{count}/{n:D6}", new byte[100]))
            .CommitAsync(stop));
    }

    foreach (var group in new[] { "start", "requests", "updates" })
    {
        List<(string Side, string Name, double Figure)> figures = [];
        for (var turn = 0; turn < 2 * rounds; turn++)
        {
            var side = turn % 2 == 0 ? "ours" : "theirs";
            figures.AddRange(from line in await RunChildAsync(url, @group, side)
                             let parts = line.Split('\t')
                             select (side, parts[0], double.Parse(parts[1], CultureInfo.InvariantCulture)));
        }

        Console.WriteLine($"{"",-32}{"ours",12}{(group == "updates" ? "by hand" : "dotnet-etcd"),12}{"ratio",8}");
        foreach (var row in figures.GroupBy(static one => one.Name))
        {
            var (ours, theirs) = (Median("ours"), Median("theirs"));
            Console.WriteLine($"{row.Key,-32}{ours,12:N0}{theirs,12:N0}{ours / theirs,8:N2}");

            double Median(string side)
                => row.Where(one => one.Side == side).Select(static one => one.Figure).Order().ElementAt(rounds / 2);
        }
    }

    await etcd.DeleteRangeAsync(EtcdRange.Prefix(Cases.Prefix));
}

static async Task<string[]> RunChildAsync(params string[] arguments)
{
    var start = new ProcessStartInfo(Environment.ProcessPath!, arguments) { RedirectStandardOutput = true };

    // Otherwise a short run would measure mostly the compiler. A start does include it.
    start.Environment["DOTNET_TieredCompilation"] = arguments[1] == "start" ? "1" : "0";
    using var child = Process.Start(start)!;
    var output = await child.StandardOutput.ReadToEndAsync();
    await child.WaitForExitAsync();
    return child.ExitCode == 0
        ? output.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
        : throw new InvalidOperationException($"{string.Join(' ', arguments)} failed");
}
