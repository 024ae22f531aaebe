using ActorEtcd.Client;

namespace ActorEtcd.Specs.Benchmarks.Clients;

/// <summary>What one child process measures. Each case prints its name and its figure, with a tab between.</summary>
internal static class Cases
{
    public const string Prefix = "client-benchmark/";

    public static readonly int[] KeyCounts = [10_000, 100_000];

    public static async Task StartAsync(Func<IContender> create)
    {
        var (memory, time) = (Environment.WorkingSet, Environment.CpuUsage.TotalTime);
        using var client = create();
        await client.GetAsync($"{Prefix}missing");
        var used = Environment.CpuUsage.TotalTime - time;
        Console.WriteLine($"until the first read, ms\t{used.TotalMilliseconds}");
        Console.WriteLine($"memory after it, MB\t{(Environment.WorkingSet - memory) / 1e6}");
    }

    public static async Task RequestsAsync(IContender client)
    {
        foreach (var bytes in new[] { 100, 10_000 })
        {
            var (key, value) = ($"{Prefix}value", new string('x', bytes));
            await TimeAsync($"put of {bytes:N0} bytes, us", 500, () => client.PutAsync(key, value));
            await TimeAsync($"get of {bytes:N0} bytes, us", 1000, () => client.GetAsync(key));
        }

        foreach (var count in KeyCounts)
        {
            await TimeAsync($"prefix of {count:N0} keys, us", 400_000 / count, async () =>
                ArgumentOutOfRangeException.ThrowIfNotEqual(await client.GetPrefixAsync($"{Prefix}{count}/"), count));
        }

        foreach (var (count, isFenced) in new[] { (2, false), (10, false), (2, true), (10, true) })
        {
            const int Turns = 200;
            var name = $"{(isFenced ? "fenced " : "")}handover among {count}, us";
            await TimeAsync(name, 1, operations: Turns, run: () => Task.WhenAll(
                Enumerable.Range(0, count).Select(_ => client.ContendAsync($"{Prefix}lock", Turns / count, isFenced))));
        }
    }

    /// <param name="isByHand">Whether a read and a conditional write take the place of <c>UpdateAsync</c>.</param>
    public static async Task UpdatesAsync(IEtcd etcd, bool isByHand)
    {
        const string Key = $"{Prefix}order";
        foreach (var count in new[] { 3, 300 })
        {
            await etcd.PutJsonAsync(
                Key, new Order(0, [.. Enumerable.Range(0, count).Select(n => new Item($"{n}", n))]));
            await TimeAsync($"update of {count} items, us", 200, isByHand ? ByHandAsync : UpdateAsync);
        }

        Task UpdateAsync() => etcd.UpdateAsync<Order>(Key, static order => order! with { Edits = order.Edits + 1 });

        async Task ByHandAsync()
        {
            var order = (await etcd.GetJsonEntryAsync<Order>(Key))!;
            var edited = order.Value with { Edits = order.Value.Edits + 1 };
            await etcd.Transaction().IfUnchanged(order).ThenPutJson(Key, edited).CommitAsync();
        }
    }

    private static async Task TimeAsync(string name, int runs, Func<Task> run, int operations = 1)
    {
        await run();
        GC.Collect();
        var before = Environment.CpuUsage.TotalTime;
        for (var done = 0; done < runs; done++)
        {
            await run();
        }

        Console.WriteLine($"{name}\t{(Environment.CpuUsage.TotalTime - before).TotalMicroseconds / runs / operations}");
    }

    private sealed record Order(int Edits, List<Item> Items);

    private sealed record Item(string Name, int Count);
}
