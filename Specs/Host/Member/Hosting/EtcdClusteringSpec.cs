using ActorEtcd.Client;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Cluster.Hosting.SBR;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Xunit;
using AkkaCluster = Akka.Cluster.Cluster;

namespace ActorEtcd.Specs.Host.Member.Hosting;

[Trait("Category", "Extended")]
public sealed class EtcdClusteringSpec
{
    [Fact]
    public async Task One_call_leaves_nothing_to_report() => Assert.Empty(await DowningReportSpec.ReportsAsync(
        static akka => akka.WithClustering().WithEtcdClustering(static cluster => cluster.Discovery.RegisterSelf = false)));

    [Theory]
    [InlineData("", null)]
    [InlineData("akka.cluster.split-brain-resolver.active-strategy = keep-majority", "keep-majority")]
    [InlineData("akka.cluster.downing-provider-class = \"Akka.Cluster.NoDowning, Akka.Cluster\"", "NoDowning")]
    [InlineData("akka.discovery.method = kubernetes-api", "kubernetes-api")]
    public async Task Earlier_resolver_or_discovery_method_is_replaced_with_a_warning(string hocon, string? named)
    {
        var warnings = await DowningReportSpec.ReportsAsync(
            akka => akka.WithClustering(new ClusterOptions { Roles = ["shop"] }).AddHocon(hocon, HoconAddMode.Prepend)
                .WithEtcdClustering(static cluster => cluster.Discovery.RegisterSelf = false)
                .WithEtcdClustering(static cluster => cluster.Discovery.RegisterSelf = false),
            about: "has replaced");

        Assert.Equal(named is null ? 0 : 1, warnings.Length);
        Assert.All(warnings, warning => Assert.Contains(named!, warning, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Start_without_an_address_to_register_names_the_option_for_seed_nodes()
    {
        using var data = new TempDir();
        var builder = TestHosts.WithNode(
            data, static akka => akka.WithRemoting("127.0.0.1", 0).WithClustering().WithEtcdClustering());

        var failure = await Assert.ThrowsAsync<ConfigurationException>(() => builder.RunAsync());

        Assert.Contains("RegisterSelf", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, "needs an Akka cluster")]
    [InlineData(true, "keep-majority")]
    public async Task Call_without_effect_fails_the_start(bool isOverridden, string reason)
    {
        using var data = new TempDir();
        var builder = TestHosts.WithNode(data, akka =>
        {
            akka.WithEtcdClustering();
            if (isOverridden)
            {
                akka.WithRemoting("127.0.0.1", 0).WithClustering(new ClusterOptions { SplitBrainResolver = new KeepMajorityOption() });
            }
        });

        Assert.Contains(reason, (await Assert.ThrowsAsync<ConfigurationException>(() => builder.RunAsync())).Message, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(data.Path));
    }

    [Fact]
    public async Task Later_downing_provider_fails_the_start()
    {
        const string Provider = "akka.cluster.downing-provider-class";
        using var data = new TempDir();
        var builder = TestHosts.WithNode(data, static akka => akka
            .WithRemoting("127.0.0.1", 0).WithClustering().WithEtcdClustering()
            .AddHocon($"{Provider} = \"Akka.Cluster.SBR.SplitBrainResolverProvider, Akka.Cluster\"", HoconAddMode.Prepend));

        var failure = await Assert.ThrowsAsync<ConfigurationException>(() => builder.RunAsync());

        Assert.Contains(Provider, failure.Message, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(data.Path));
    }

    [Fact]
    public async Task Smaller_side_of_a_partition_survives_if_it_has_the_quorum()
    {
        await using var cluster = await EtcdCluster.StartAsync(new EtcdClusterOptions
        {
            Members = 3,
            Clients = 2,
            IncludeRemoting = true,
            ConfigureAkka = static (akka, instance) => akka
                .AddHocon("akka.cluster.split-brain-resolver.stable-after = 10s", HoconAddMode.Prepend)
                .WithRemoting("127.0.0.1", 0)
                .WithClustering()
                .WithEtcdClustering(options => (options.Discovery.Host, options.Discovery.Port) = (instance.Name, 1)),
        });
        foreach (var instance in cluster.Instances)
        {
            AkkaCluster.Get(instance.System).Join(AkkaCluster.Get(cluster.Members[2].System).SelfAddress);
        }

        await TestHosts.UntilAsync("one Akka cluster", () => cluster.Instances.All(static instance => UpAt(instance) == 5));
        EtcdMember[] quorum = [cluster.Members[0], cluster.Members[1]];

        cluster.Partition(quorum);

        await Poll.UntilAsync("the decision", EtcdCluster.OperationTimeout, () => Task.FromResult(
            cluster.Instances.Where(static instance => instance.IsRunning).SequenceEqual(quorum) && quorum.All(static member => UpAt(member) == 2)));
        await Poll.UntilAsync("a write", Application.WaitTimeout, async () => await quorum[0].Etcd.PutAsync("a", "1") > 0);
        await Poll.UntilAsync("the survivors' registrations", Application.WaitTimeout, async () =>
            (await quorum[0].Etcd.GetPrefixAsync("/akka/discovery/")).Select(static entry => entry.ToString()).SequenceEqual(quorum.Select(static member => $"{member}:1")));
    }

    private static int UpAt(EtcdMember instance) => AkkaCluster.Get(instance.System).State.Members.Count(static member => member.Status == MemberStatus.Up);
}
