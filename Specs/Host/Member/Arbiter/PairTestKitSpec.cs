using ActorEtcd.Client;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Akka.Cluster.Hosting;
using Akka.Remote.Hosting;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Arbiter;

[Trait("Category", "Extended")]
public sealed class PairTestKitSpec
{
    [Fact]
    public async Task Member_that_reaches_the_arbiter_continues_also_after_its_record_was_lost()
    {
        await using var cluster = await EtcdCluster.StartAsync(new EtcdClusterOptions
        {
            Members = 2,
            HasArbiter = true,

            // The kit must drop the production settings, or this file would fail the start.
            ConfigureHost = static (host, _) => host.Services.AddEtcd(static (EtcdOptions etcd) =>
                (etcd.DataDirectory, etcd.Arbiter, etcd.ArbiterCaFile) = ("data", "https://127.0.0.1:1/p", "none.pem")),
        });
        cluster.WipeArbiter();
        await cluster.WaitUntilProtectedAsync();
        var leader = await cluster.LeaderAsync();
        var follower = cluster.Members.Single(member => member != leader);

        cluster.FailArbiter(leader);
        cluster.Partition(leader);
        await Poll.UntilAsync(
            "a write", EtcdCluster.OperationTimeout, async () => await follower.Etcd.PutAsync("a", "1") > 0);
        cluster.Heal();
        await cluster.WaitUntilProtectedAsync();
        await follower.KillAsync();

        Assert.Equal("1", await (await cluster.LeaderAsync()).Etcd.GetAsync("a"));
    }

    [Fact]
    public async Task Akka_cluster_that_could_down_the_holder_fails_the_start()
    {
        var failure = await Assert.ThrowsAnyAsync<Exception>(static () => EtcdCluster.StartAsync(new EtcdClusterOptions
        {
            Members = 2,
            HasArbiter = true,
            ConfigureAkka = static (akka, _) => akka.WithRemoting("127.0.0.1", 0).WithClustering(),
        }));

        Assert.Contains("could down the member that continues alone", failure.Message, StringComparison.Ordinal);
    }
}
