using ActorEtcd.Samples.ChaosTest;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Xunit;
using AkkaCluster = Akka.Cluster.Cluster;

namespace ActorEtcd.Specs.Processes.Repo;

/// <summary>The chaos test begins a fault only when the previous one is over.</summary>
public sealed class SampleSupervisorSpec
{
    // A killed instance stays up in every view until the spec downs it, and its successor cannot be up before that.
    private const string NoDetection = "akka.cluster.failure-detector.acceptable-heartbeat-pause = 1h";

    [Fact]
    public async Task Restarted_instance_whose_predecessor_is_still_listed_does_not_count_as_up()
    {
        await using var cluster = await EtcdCluster.StartAsync(new EtcdClusterOptions
        {
            Members = 1,
            Clients = 1,
            ConfigureAkka = static (akka, _) => akka
                .WithRemoting("127.0.0.1", FreePorts.Next())
                .WithClustering()
                .AddHocon(NoDetection, HoconAddMode.Prepend),
        });
        var (supervisor, client) = (new Supervisor(cluster), cluster.Clients[0]);
        var (seed, predecessor) = (AkkaCluster.Get(cluster.Members[0].System), AkkaCluster.Get(client.System));
        seed.Join(seed.SelfAddress);
        predecessor.JoinSeedNodes([seed.SelfAddress]);
        await UntilAsync("the cluster", supervisor.AreAllUp);

        await client.RestartAsync();
        var successor = AkkaCluster.Get(client.System);
        successor.JoinSeedNodes([seed.SelfAddress]);
        await UntilAsync("the welcome", () => successor.State.Members.Count == 3);

        Assert.False(supervisor.AreAllUp());
        seed.Down(predecessor.SelfAddress);
        await UntilAsync("the successor", supervisor.AreAllUp);
    }

    private static Task UntilAsync(string what, Func<bool> condition)
        => Poll.UntilAsync(what, EtcdCluster.OperationTimeout, () => Task.FromResult(condition()));
}
