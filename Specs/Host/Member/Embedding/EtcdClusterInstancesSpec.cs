using System.Collections.Concurrent;
using ActorEtcd.Client;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Embedding;

/// <summary>The test kit's control over whole instances: their own remoting, their start without a quorum, and those without a node.</summary>
[Trait("Category", "Extended")]
public sealed class EtcdClusterInstancesSpec
{
    /// <summary>How long a spec watches for something that must not happen.</summary>
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(300);

    private static readonly TimeSpan Timeout = EtcdCluster.OperationTimeout;

    private readonly ConcurrentQueue<string> _received = [];

    [Fact]
    public async Task Remoting_when_included_obeys_the_faults_of_both_directions()
    {
        await using var cluster = await StartWithRemotingAsync(isIncluded: true);
        var (one, other) = (cluster.Members[0], cluster.Members[1]);
        Assert.Equal("akka.tcp", AddressOf(other).Protocol);
        await EchoAsync(one, other, "open");

        // The connection was dialed by the first member, and the replies return through it.
        cluster.Deafen(one);
        var pending = AskAsync(one, other, "deaf");
        await Poll.UntilAsync("the message of the deaf member", Timeout, () => Task.FromResult(_received.Contains("deaf")));
        await Assert.ThrowsAsync<TimeoutException>(() => pending.WaitAsync(Soon));

        cluster.Partition(one);
        Task<string>[] cut = [AskAsync(one, other, "cut"), AskAsync(other, one, "cut")];
        await Assert.ThrowsAsync<TimeoutException>(() => Task.WhenAny(cut).WaitAsync(Soon));
        Assert.DoesNotContain("cut", _received);

        cluster.Heal();
        Assert.Equal("deaf", await pending);
        await EchoAsync(other, one, "healed");

        // A new incarnation has another port, and no connection yet.
        await other.RestartAsync();
        cluster.Partition(other);
        await Assert.ThrowsAsync<TimeoutException>(() => AskAsync(one, other, "new").WaitAsync(Soon));
        Assert.DoesNotContain("new", _received);
        cluster.Heal();
        await EchoAsync(one, other, "restarted");
    }

    [Fact]
    public async Task Remoting_when_not_included_crosses_a_partition()
    {
        await using var cluster = await StartWithRemotingAsync(isIncluded: false);
        cluster.Partition();
        await EchoAsync(cluster.Members[0], cluster.Members[1], "across");
    }

    [Fact]
    public async Task Options_that_cannot_take_effect_are_refused()
    {
        var refusal = await Assert.ThrowsAsync<ConfigurationException>(() => EtcdCluster.StartAsync(new EtcdClusterOptions { IncludeRemoting = true }));
        Assert.Contains("WithRemoting", refusal.Message, StringComparison.Ordinal);

        await using var cluster = await EtcdCluster.StartAsync(members: 1);
        var missing = await Assert.ThrowsAsync<InvalidOperationException>(() => cluster.AddClientAsync());
        Assert.Contains("ServeClients", missing.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Killed_cluster_starts_one_member_at_a_time_although_the_application_waits_for_the_store()
    {
        await using var cluster = await EtcdCluster.StartAsync(configure: static akka => akka.AddStartup(static (system, _) => Etcd.Get(system).Node));
        await PutAsync(cluster.Members[0], "a");
        await Task.WhenAll(cluster.Members.Select(static member => member.KillAsync()));

        // A member that is still starting can be killed again.
        var (first, second) = (cluster.Members[2], cluster.Members[1]);
        await first.StartAsync();
        await first.KillAsync();
        await first.StartAsync();
        Assert.True(first.IsRunning);
        var serves = first.WaitUntilServingAsync();
        await Assert.ThrowsAsync<TimeoutException>(() => serves.WaitAsync(Soon));

        await second.StartAsync();
        await serves;
        await Poll.UntilAsync("the old value", Timeout, async () => await first.Etcd.GetAsync("a") == "1");

        // The actor system terminates on its own, as when the split brain resolver downs it.
        await second.System.Terminate();
        Assert.False(second.IsRunning);
        await second.StartAsync();
        await PutAsync(second, "b");
    }

    [Fact]
    public async Task Disposal_waits_for_no_slow_disk_and_ends_the_cluster_for_good()
    {
        await using var cluster = await EtcdCluster.StartAsync(members: 1);
        var member = cluster.Members[0];
        Assert.Throws<ArgumentOutOfRangeException>(() => member.SlowDisk(TimeSpan.FromSeconds(-1)));
        Assert.Throws<ArgumentOutOfRangeException>(() => cluster.Delay(TimeSpan.FromSeconds(-1)));
        member.SlowDisk(TimeSpan.FromHours(1));
        await Assert.ThrowsAsync<TimeoutException>(() => member.Etcd.PutAsync("a", "1").WaitAsync(Soon));

        await cluster.DisposeAsync().AsTask().WaitAsync(Timeout);

        await Assert.ThrowsAsync<ObjectDisposedException>(() => member.RestartAsync());
        await Assert.ThrowsAsync<ObjectDisposedException>(() => cluster.AddClientAsync());
        Assert.False(Directory.Exists(member.DataDirectory));
    }

    [Fact]
    public async Task Client_only_instance_obeys_partitions_and_kills()
    {
        await using var cluster = await EtcdCluster.StartAsync(new EtcdClusterOptions { Clients = 1 });
        var (client, member) = (cluster.Clients[0], cluster.Members[2]);
        await Assert.ThrowsAsync<InvalidOperationException>(client.WipeAsync);
        await Assert.ThrowsAsync<ArgumentException>(() => cluster.RemoveMemberAsync(client));
        var late = await cluster.AddClientAsync();
        Assert.Equal(["member-1", "member-2", "member-3", "client-1", "client-2"], cluster.Instances.Select(static instance => instance.Name));

        cluster.Partition(client);
        _ = Record.ExceptionAsync(() => client.Etcd.PutAsync("cut", "1"));
        await PutAsync(late, "a");
        await Assert.ThrowsAsync<TimeoutException>(() => Poll.UntilAsync("the put", Soon, async () => await late.Etcd.GetAsync("cut") is not null));
        cluster.Heal();
        await PutAsync(client, "b");

        // A killed client releases nothing.
        await Poll.UntilAsync("the lock", Timeout, async () => await client.Etcd.LockAsync($"lock/{Guid.NewGuid()}", TimeSpan.FromHours(1)) is not null);
        await client.KillAsync();
        await Poll.UntilAsync("the lock's key", Timeout, async () => await member.Etcd.CountAsync(EtcdRange.Prefix("lock/")) > 0);
        await client.RestartAsync();

        // Whichever member a client uses is killed in some round, and the last round needs the listeners of restarted members.
        foreach (var killed in cluster.Members)
        {
            await killed.KillAsync();
            await PutAsync(client, killed.Name);
            await killed.RestartAsync();
        }
    }

    private static Address AddressOf(EtcdMember member) => ((ExtendedActorSystem)member.System).Provider.DefaultAddress;

    private static Task<string> AskAsync(EtcdMember from, EtcdMember to, string text)
        => from.System.ActorSelection($"{AddressOf(to)}/user/echo").Ask<string>(text, Timeout);

    private static Task EchoAsync(EtcdMember from, EtcdMember to, string text)
        => Poll.UntilAsync($"the echo of \"{text}\"", Timeout, async () => await AskAsync(from, to, text).WaitAsync(2 * Soon) == text);

    private static Task PutAsync(EtcdMember member, string key)
        => Poll.UntilAsync($"a put through {member}", Timeout, async () => await member.Etcd.PutAsync(key, "1").WaitAsync(Timeout) > 0);

    private Task<EtcdCluster> StartWithRemotingAsync(bool isIncluded) => EtcdCluster.StartAsync(new EtcdClusterOptions
    {
        Members = 2,
        IncludeRemoting = isIncluded,
        ConfigureAkka = (akka, _) => akka.WithRemoting("127.0.0.1", 0).WithActors((system, _) => { system.ActorOf(Props.Create(() => new Echo(_received)), "echo"); }),
    });

    private sealed class Echo : ReceiveActor
    {
        public Echo(ConcurrentQueue<string> received) => Receive<string>(text =>
        {
            received.Enqueue(text);
            Sender.Tell(text);
        });
    }
}
