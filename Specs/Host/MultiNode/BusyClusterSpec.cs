using ActorEtcd.Client;
using ActorEtcd.Messages;
using ActorEtcd.Raft;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Akka.Configuration;
using Akka.Hosting;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Host.MultiNode;

/// <summary>
/// A cluster with a continuously running client and watch on each member. The only faults are those that the spec injects.
/// ACTOR_ETCD_SPECS_SEED seeds election timeouts and message loss.
/// </summary>
public abstract class BusyClusterSpec(ITestOutputHelper output, int members = 3, string config = "") : IAsyncLifetime
{
    /// <summary>The election timeout of the test kit's members.</summary>
    protected static readonly TimeSpan ElectionTimeout = TimeSpan.FromSeconds(1);

    protected static readonly TimeSpan WaitTimeout = EtcdCluster.OperationTimeout;

    private const int TurnsMax = 5;

    private static readonly Bytes Register = Bytes.FromUtf8("register");

    private readonly Dictionary<EtcdMember, NodeClient> _clients = [];
    private int _written;
    private int _excused;

    protected EtcdCluster Cluster { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        var seed = SpecEnvironment.NextSeed();
        output.WriteLine($"ACTOR_ETCD_SPECS_SEED={seed}");
        Cluster = await EtcdCluster.StartAsync(
            members, seed, akka => akka.AddHocon(ConfigurationFactory.ParseString(config), HoconAddMode.Prepend));
        await Task.WhenAll(Cluster.Members.Select(WorkAsync));
    }

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_clients.Values.Select(static client => client.StopAsync()));
        await Cluster.DisposeAsync();
    }

    /// <summary>Starts a client and a watch at a member.</summary>
    protected async Task WorkAsync(EtcdMember member)
    {
        var client = new NodeClient(await member.Etcd.Node, member.Name);
        _clients.Add(member, client);
        await client.StartAsync();
    }

    private protected NodeClient ClientOf(EtcdMember member) => _clients[member];

    protected EtcdNode NodeOf(EtcdMember member) => _clients[member].Node;

    protected EtcdMember[] Others(params EtcdMember[] members) => [.. Cluster.Members.Except(members)];

    /// <summary>The leader, as soon as all members know it.</summary>
    protected async Task<EtcdMember> KnownLeaderAsync()
    {
        EtcdMember? leader = null;
        await Poll.UntilAsync("all members to know the leader", WaitTimeout, async () =>
        {
            leader = await Cluster.LeaderAsync();
            var (term, id) = (NodeOf(leader).Status.Term, NodeOf(leader).Settings.Raft.Id);
            return Cluster.Members.All(member => NodeOf(member).Status is var status && status.Term == term && status.Leader == id);
        });
        return leader!;
    }

    /// <summary>Waits until so many more puts are acknowledged to the client at each of these members.</summary>
    protected Task ProgressAsync(IEnumerable<EtcdMember> members, int puts = 20) => Task.WhenAll(members.Select(member =>
    {
        var goal = ClientOf(member).Acknowledged + puts;
        return Poll.UntilAsync($"{puts} more puts at {member}", WaitTimeout, async () =>
        {
            // Throws the cause if the member has failed.
            await member.Etcd.Node;
            return ClientOf(member).Acknowledged >= goal;
        });
    }));

    /// <summary>Checks that all members make progress and that each can read a write acknowledged by one of them.</summary>
    protected async Task AllProgressAsync()
    {
        await ProgressAsync(Cluster.Members);
        _written++;
        await Poll.UntilAsync("a put", WaitTimeout, async () =>
            (await NodeOf(Cluster.Members[0]).PutAsync(new PutRequest(Register, NodeClient.TextOf(_written)))).Revision > 0);
        await Task.WhenAll(Cluster.Members.Select(async member =>
        {
            var read = 0L;
            await Poll.UntilAsync($"a read at {member}", WaitTimeout, async () =>
            {
                read = NodeClient.NumberIn(await NodeOf(member).RangeAsync(new RangeRequest { Key = Register }));
                return true;
            });
            Assert.Equal(_written, read);
        }));
    }

    /// <summary>Checks that members without a quorum do not lead, serve reads or acknowledge writes while an action runs.</summary>
    protected async Task NothingIsServedAsync(EtcdMember[] minority, Func<Task> meanwhile)
    {
        await Poll.UntilAsync(
            "no member to lead a minority", WaitTimeout, () => Task.FromResult(minority.All(member => NodeOf(member).Status.Role != RaftRole.Leader)));
        var asked = minority.Select(member => (
            Member: member,
            LastPut: ClientOf(member).Begun,
            Read: NodeOf(member).LinearizeAsync().AsTask(),
            Put: NodeOf(member).PutAsync(new PutRequest($"minority/{member}", "asked")).AsTask())).ToArray();
        await meanwhile();
        Assert.All(asked, found =>
        {
            Assert.False(found.Read.IsCompletedSuccessfully, $"{found.Member} read without a majority");
            Assert.False(found.Put.IsCompletedSuccessfully, $"{found.Member} acknowledged a put without a majority");
            Assert.Equal(0, ClientOf(found.Member).AcknowledgedAfter(found.LastPut));
        });
    }

    /// <summary>Runs an action that must not change the leader. Retries if a machine stall caused a leader change.</summary>
    protected async Task LeaderStaysAsync(Func<EtcdMember, Task> turn)
    {
        for (var isHeld = false; !isHeld;)
        {
            var leader = await KnownLeaderAsync();
            isHeld = await HoldsAsync(async () =>
            {
                var before = RaftStates();
                await turn(leader);
                return RaftStates() is var after && after == before ? null : $"{before} became {after}";
            });
        }
    }

    /// <summary>
    /// Runs a check that returns a violation or null. Returns true for null and false after a machine stall; otherwise fails the spec.
    /// </summary>
    protected async Task<bool> HoldsAsync(Func<Task<string?>> turn)
    {
        using var stalls = new StallDetector(isOfProcess: true);
        var begun = DateTimeOffset.UtcNow;
        if (await turn() is not { } fault)
        {
            return true;
        }

        var now = DateTimeOffset.UtcNow;
        Assert.True(stalls.Explains(now, ElectionTimeout / 5, ElectionTimeout, now - begun), $"{fault}; {stalls}");
        output.WriteLine($"{fault}; {stalls}");
        Assert.True(++_excused < TurnsMax, $"the machine stalled {TurnsMax} times");
        return false;
    }

    /// <summary>
    /// Stops the clients and verifies: no acknowledged write or increment is lost, each term has one leader, all members have the same
    /// data, and watches delivered every revision once and in order.
    /// </summary>
    protected async Task VerifyAsync()
    {
        await Task.WhenAll(_clients.Values.Select(static client => client.StopAsync()));
        await Task.WhenAll(Cluster.Members.Select(static member => member.Etcd.Node));
        await Verdict.CheckAsync([.. Cluster.Members.Select(ClientOf)], [.. _clients.Values]);
    }

    /// <summary>The leader as seen by each member.</summary>
    protected string RaftStates() => string.Join(", ", Cluster.Members.Select(member =>
        $"{member}: {NodeOf(member).Status.Leader} in term {NodeOf(member).Status.Term}"));
}
