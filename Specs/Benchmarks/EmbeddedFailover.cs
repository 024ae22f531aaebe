using System.Diagnostics;
using ActorEtcd.TestKit;

namespace ActorEtcd.Specs.Benchmarks;

/// <summary>The time that three embedded members take to replace a frozen leader and to commit a write.</summary>
internal static class EmbeddedFailover
{
    private const int Trials = 5;

    /// <summary>Followers only observe a new leader at first.</summary>
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(7);

    public static async Task Run()
    {
        for (var trial = 1; trial <= Trials; trial++)
        {
            await using var cluster = await EtcdCluster.StartAsync(members: 3, seed: trial);
            await cluster.Members[0].Etcd.PutAsync("key", "before");
            await Task.Delay(WarmUp);
            var leader = await cluster.LeaderAsync();

            var gap = Stopwatch.StartNew();
            leader.Pause();
            await cluster.Members.First(member => member != leader).Etcd.PutAsync("key", "after");
            Console.WriteLine($"trial {trial}: a put succeeded {gap.ElapsedMilliseconds} ms after the leader froze");
        }
    }
}
