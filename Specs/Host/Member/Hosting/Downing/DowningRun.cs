using System.Collections.Concurrent;
using ActorEtcd.Client;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Xunit;
using AkkaCluster = Akka.Cluster.Cluster;

namespace ActorEtcd.Specs.Host.Member.Hosting.Downing;

/// <summary>
/// Three members and some clients with a singleton and sharded entities. Those take no lease, so only downing keeps
/// them from running twice. L is the store's leader at the start, A and B are its followers, and X and Y are clients.
/// </summary>
internal sealed class DowningRun : IAsyncDisposable
{
    private const string Times = "akka.cluster.split-brain-resolver.stable-after = 10s";

    private static readonly string[] Entities = ["1", "2", "3", "4", "5", "6"];

    private readonly ConcurrentDictionary<string, int> _copies = [];
    private readonly ConcurrentQueue<string> _duplicates = [];
    private Dictionary<char, EtcdMember> _roles = [];

    public EtcdCluster Cluster { get; private set; } = null!;

    public EtcdMember this[char role] => _roles[role];

    public string Running => string.Concat(_roles.Where(static one => one.Value.IsRunning).Select(static x => x.Key));

    /// <param name="ages">The instances, oldest first.</param>
    public async Task StartAsync(string ages)
    {
        Cluster = await EtcdCluster.StartAsync(new EtcdClusterOptions
        {
            Clients = ages.Length - 3,
            IncludeRemoting = true,
            ConfigureAkka = Configure,
        });
        var leader = await Cluster.LeaderAsync();
        EtcdMember[] instances = [leader, .. Cluster.Instances.Except([leader])];
        _roles = "LABXY".Zip(instances).ToDictionary();
        foreach (var role in ages)
        {
            Join(role, ages[0]);
            await UntilAsync($"{role} to be up", () => NodeOf(role).SelfMember.Status == MemberStatus.Up);
        }

        await UntilSettledAsync(Running);
    }

    /// <param name="links">Pairs of instances, separated by blanks.</param>
    public void Cut(string links)
        => Array.ForEach(links.Split(), link => Cluster.Cut(this[link[0]], this[link[1]]));

    public void Join(char role, char seed) => NodeOf(role).Join(NodeOf(seed).SelfAddress);

    public Task UntilAsync(string what, Func<bool> condition) => Poll.UntilAsync(
        what,
        EtcdCluster.OperationTimeout,
        () => Task.FromResult(condition() ? true : throw new InvalidOperationException($"[{Running}] run")));

    /// <summary>Waits until exactly these instances run, and have removed the others.</summary>
    public Task UntilSettledAsync(string roles) => UntilAsync($"a cluster of [{roles}]", () => Running == roles
        && roles.Select(role => NodeOf(role).State).All(state => state.Members.Count == roles.Length
            && state.Unreachable.IsEmpty && state.Members.All(static member => member.Status == MemberStatus.Up)));

    public Task UntilStoreServesAsync() => Poll.UntilAsync(
        "a write", EtcdCluster.OperationTimeout, async () => await this[Running[0]].Etcd.PutAsync("a", "1") > 0);

    /// <summary>Waits until the singleton and all entities respond, and checks that none has ever run twice.</summary>
    public async Task UntilActorsServeAsync()
    {
        var registry = ActorRegistry.For(this[Running[0]].System);
        var timeout = TimeSpan.FromSeconds(2);
        await Poll.UntilAsync("the singleton and the entities", EtcdCluster.OperationTimeout, async () =>
            (await Task.WhenAll(Entities.Select(id => registry.Get<ShardRegion>().Ask<string>(id, timeout))
                .Append(registry.Get<Unique>().Ask<string>("singleton", timeout)))).Length > 0);
        Assert.Empty(_duplicates);
    }

    public ValueTask DisposeAsync() => Cluster?.DisposeAsync() ?? default;

    private AkkaCluster NodeOf(char role) => AkkaCluster.Get(this[role].System);

    private void Configure(AkkaConfigurationBuilder akka, EtcdMember _) => akka
        .WithRemoting("127.0.0.1", 0)
        .WithClustering()
        .WithEtcdClustering(static options => options.Discovery.RegisterSelf = false)
        .AddHocon(Times, HoconAddMode.Prepend)
        .WithSingleton<Unique>("singleton", PropsOf("singleton"))
        .WithShardRegion<ShardRegion>(
            "entities",
            PropsOf,
            HashCodeMessageExtractor.Create(maxNumberOfShards: 100, static message => message as string),
            new ShardOptions { StateStoreMode = StateStoreMode.DData });

    private Props PropsOf(string name) => Props.Create(() => new Unique(this, name));

    private sealed class Unique(DowningRun run, string name) : UntypedActor
    {
        protected override void PreStart()
        {
            if (run._copies.AddOrUpdate(name, 1, static (_, copies) => copies + 1) > 1)
            {
                run._duplicates.Enqueue(name);
            }
        }

        protected override void PostStop() => run._copies.AddOrUpdate(name, 0, static (_, copies) => copies - 1);

        protected override void OnReceive(object message) => Sender.Tell(name);
    }
}
