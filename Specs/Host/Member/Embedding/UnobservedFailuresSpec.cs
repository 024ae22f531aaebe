using System.Collections.Concurrent;
using ActorEtcd.Client;
using ActorEtcd.TestKit;
using Akka.Actor;
using Akka.Discovery;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Embedding;

/// <summary>Runs alone, because unobserved exceptions are reported for the whole process.</summary>
[Trait("Category", "Extended")]
[Collection(nameof(UnobservedFailuresSpec))]
[CollectionDefinition(nameof(UnobservedFailuresSpec), DisableParallelization = true)]
public sealed class UnobservedFailuresSpec
{
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(200);

    [Fact]
    public async Task Requests_that_fail_after_their_caller_has_left_raise_no_unobserved_exception()
    {
        var unobserved = new ConcurrentQueue<Exception>();
        Collect();
        TaskScheduler.UnobservedTaskException += Record;
        try
        {
            await AbandonEverywhereAsync();
            Collect();
        }
        finally
        {
            TaskScheduler.UnobservedTaskException -= Record;
        }

        var own = unobserved.OfType<EtcdException>().ToArray();
        Assert.True(own.Length == 0, string.Join<Exception>('\n', own));

        void Record(object? sender, UnobservedTaskExceptionEventArgs raised) => unobserved.Enqueue(raised.Exception.GetBaseException());
    }

    private static async Task AbandonEverywhereAsync()
    {
        await using var cluster = await EtcdCluster.StartAsync(new EtcdClusterOptions { Members = 2, Clients = 1 });
        cluster.Partition(await cluster.LeaderAsync());
        await Task.WhenAll(cluster.Instances.Select(AbandonAsync));
    }

    private static async Task AbandonAsync(EtcdMember instance)
    {
        using var limit = new CancellationTokenSource(Soon);
        var etcd = instance.Etcd;
        Task[] requests =
        [
            etcd.PutAsync("a", "1", cancellationToken: limit.Token),
            etcd.GetAsync("a", limit.Token),
            etcd.GrantLeaseAsync(TimeSpan.FromSeconds(5), limit.Token),
            etcd.LockAsync("lock", cancellationToken: limit.Token),
            etcd.MembersAsync(limit.Token),
            new EtcdServiceDiscovery((ExtendedActorSystem)instance.System, instance.System.Settings.Config).Lookup(new Lookup("shop"), Soon),
        ];
        await Assert.AllAsync(requests, static request => Assert.ThrowsAnyAsync<Exception>(() => request));

        // Once a later request has timed out, so have the abandoned ones.
        await Assert.ThrowsAsync<EtcdException>(() => etcd.MembersAsync());
    }

    private static void Collect()
    {
        for (var round = 0; round < 3; round++)
        {
            GC.Collect();
            GC.WaitForPendingFinalizers();
        }
    }
}
