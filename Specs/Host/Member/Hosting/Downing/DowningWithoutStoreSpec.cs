using ActorEtcd.Client;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Xunit;
using AkkaCluster = Akka.Cluster.Cluster;

namespace ActorEtcd.Specs.Host.Member.Hosting.Downing;

/// <summary>
/// A client S has lost the store, but not the Akka cluster. The only voter V then joins, as does the outsider F,
/// and the client C crashes. Only S ever decides.
/// </summary>
[Trait("Category", "Extended")]
public sealed class DowningWithoutStoreSpec
{
    private const string Roles = "VSCF";

    [Fact]
    public Task Leader_downs_itself_and_an_outsider_but_not_the_voter() => RunAsync("SVCF", downed: "SF");

    [LongFact]
    public Task Leader_without_an_outsider_downs_only_itself() => RunAsync("SVC", downed: "S");

    [LongFact]
    public Task Instance_that_does_not_lead_downs_only_itself() => RunAsync("VSCF", downed: "S");

    [LongFact]
    public Task Outsider_that_leads_is_downed_before_it_can_wait_anew() => RunAsync("FVSC", downed: "SF");

    /// <param name="order">The instances by their addresses, so that the first is Akka's leader.</param>
    private static async Task RunAsync(string order, string downed)
    {
        var ports = order.Zip(order.Select(static _ => FreePorts.Next()).Order()).ToDictionary();
        await using var cluster = await EtcdCluster.StartAsync(new EtcdClusterOptions
        {
            Members = 1,
            Clients = order.Length - 1,
            ConfigureAkka = (akka, instance) => Configure(akka, RoleOf(instance), ports[RoleOf(instance)]),
        });
        var instances = cluster.Instances.ToDictionary(RoleOf);

        // After its restart, the voter has a name that S has never read.
        cluster.Partition(instances['S']);
        await instances['V'].RestartAsync();
        var nodes = instances.ToDictionary(static one => one.Key, static one => AkkaCluster.Get(one.Value.System));
        order.ToList().ForEach(role => nodes[role].Join(nodes[order[0]].SelfAddress));
        await cluster.WaitForAkkaClusterAsync();

        await instances['C'].KillAsync();

        // An instance that is down exits only once it has told the others all of its decisions.
        await Poll.UntilAsync("the exits", EtcdCluster.OperationTimeout, () =>
            Task.FromResult(downed.All(role => !instances[role].IsRunning)));
        Assert.Equal(downed, string.Concat("VSF".Where(order.Contains).Where(IsDown)));
        await Poll.UntilAsync(
            "a write", EtcdCluster.OperationTimeout, async () => await instances['V'].Etcd.PutAsync("a", "1") > 0);

        bool IsDown(char role) => !instances[role].IsRunning || nodes[role].SelfMember.Status != MemberStatus.Up;
    }

    private static char RoleOf(EtcdMember instance) => Roles[instance.IsClientOnly ? instance.Name[^1] - '0' : 0];

    private static void Configure(AkkaConfigurationBuilder akka, char role, int port)
    {
        var times = $"akka.cluster.split-brain-resolver.stable-after = {(role == 'S' ? "6s" : "10m")}";
        akka.WithRemoting("127.0.0.1", port).WithClustering().AddHocon(times, HoconAddMode.Prepend);
        if (role != 'F')
        {
            akka.WithEtcdClustering(static options => options.Discovery.RegisterSelf = false);
        }
    }
}
