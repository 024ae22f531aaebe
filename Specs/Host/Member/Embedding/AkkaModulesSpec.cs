using ActorEtcd.Client;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Tools.Singleton;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Xunit;
using AkkaCluster = Akka.Cluster.Cluster;

namespace ActorEtcd.Specs.Host.Member.Embedding;

/// <summary>An application's Akka cluster, whose singleton and split-brain resolver hold leases of the store in its own nodes.</summary>
[Trait("Category", "Extended")]
public sealed class AkkaModulesSpec : IAsyncLifetime
{
    private static readonly Config Config = ConfigurationFactory.ParseString("""
        akka {
          etcd.coordination { heartbeat-timeout = 6s, heartbeat-interval = 1s }
          cluster {
            failure-detector.acceptable-heartbeat-pause = 2s
            downing-provider-class = "Akka.Cluster.SBR.SplitBrainResolverProvider, Akka.Cluster"
            split-brain-resolver {
              active-strategy = lease-majority
              stable-after = 2s
              lease-majority.lease-implementation = akka.etcd.coordination
            }
            singleton { use-lease = akka.etcd.coordination, lease-retry-interval = 1s }
          }
        }
        """);

    private EtcdCluster _cluster = null!;

    public async Task InitializeAsync()
    {
        _cluster = await EtcdCluster.StartAsync(members: 3, seed: 7, configure: Configure);
        await JoinAsync(_cluster.Members[0]);
        await JoinAsync(_cluster.Members[1]);
        await JoinAsync(_cluster.Members[2]);
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Resolver_and_singleton_continue_with_the_lease_when_the_oldest_node_is_killed()
    {
        var (oldest, other) = (_cluster.Members[0], _cluster.Members[1]);
        Assert.Equal("member-1", await AskJobAsync(other));
        var leases = (await other.Etcd.GetPrefixAsync("/akka/leases/")).Select(static lease => $"{lease.Key}={lease}").ToArray();
        Assert.Contains(leases, static lease => lease.Contains("singleton", StringComparison.Ordinal));

        await using var decisions = other.Etcd.WatchAsync(EtcdRange.Prefix("/akka/leases/test-akka-sbr")).GetAsyncEnumerator();
        var decision = decisions.MoveNextAsync().AsTask();
        await oldest.KillAsync();
        await Poll.UntilAsync("the killed node to be downed", EtcdCluster.OperationTimeout, () => Task.FromResult(UpIn(other) == 2));
        await Poll.UntilAsync("the job elsewhere", EtcdCluster.OperationTimeout, async () => await AskJobAsync(other) == "member-2");
        Assert.True(await decision.WaitAsync(EtcdCluster.OperationTimeout));
    }

    private static void Configure(AkkaConfigurationBuilder akka) => akka
        .WithRemoting("127.0.0.1", 0)
        .WithActorRefProvider(ProviderSelection.Cluster.Instance)
        .AddHocon(Config, HoconAddMode.Prepend)
        .WithActors(static (system, registry) =>
        {
            system.ActorOf(ClusterSingletonManager.Props(Props.Create(() => new Job()), ClusterSingletonManagerSettings.Create(system)), "job");
            registry.Register<Job>(system.ActorOf(ClusterSingletonProxy.Props("/user/job", ClusterSingletonProxySettings.Create(system)), "to-job"));
        });

    private static int UpIn(EtcdMember member)
        => AkkaCluster.Get(member.System).State.Members.Count(static found => found.Status == MemberStatus.Up);

    private static async Task<string> AskJobAsync(EtcdMember member)
    {
        var job = ActorRegistry.For(member.System).Get<Job>();
        var response = "nobody";
        await Poll.UntilAsync("a response of the job", EtcdCluster.OperationTimeout, async () =>
        {
            try
            {
                response = await job.Ask<string>("who", TimeSpan.FromSeconds(2));
                return true;
            }
            catch (AskTimeoutException)
            {
                return false;
            }
        });
        return response;
    }

    private async Task JoinAsync(EtcdMember member)
        => await AkkaCluster.Get(member.System).JoinAsync(AkkaCluster.Get(_cluster.Members[0].System).SelfAddress).WaitAsync(EtcdCluster.OperationTimeout);

    private sealed class Job : ReceiveActor
    {
        public Job() => Receive<string>(_ => Sender.Tell(Context.System.Settings.Config.GetString("akka.etcd.name")));
    }
}
