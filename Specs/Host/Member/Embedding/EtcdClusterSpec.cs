using System.Diagnostics;
using ActorEtcd.Client;
using ActorEtcd.Persistence.Embedding;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Akka.Actor;
using Akka.Hosting;
using Akka.Remote;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Embedding;

/// <summary>The public test kit: each injected fault takes effect and can be healed.</summary>
public sealed class EtcdClusterSpec : IAsyncLifetime
{
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(300);

    private EtcdCluster _cluster = null!;

    public async Task InitializeAsync() => _cluster = await EtcdCluster.StartAsync(members: 3, seed: 42, configure: static akka => akka
        .WithActors(static (system, registry) => registry.Register<Copier>(system.ActorOf(Props.Create(() => new Copier()), "copier"))));

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Killed_leader_is_replaced_and_comes_back_with_what_was_written_meanwhile()
    {
        var killed = await _cluster.LeaderAsync();
        await killed.Etcd.PutAsync("a", "1");
        await killed.KillAsync();
        Assert.False(killed.IsRunning);
        Assert.Throws<InvalidOperationException>(() => killed.Etcd);

        var next = await _cluster.LeaderAsync();
        Assert.NotSame(killed, next);
        Assert.Equal("1", await next.Etcd.GetAsync("a"));
        await next.Etcd.PutAsync("a", "2");

        await killed.RestartAsync();
        Assert.Equal("2", await killed.Etcd.GetAsync("a"));
    }

    [Fact]
    public async Task Leader_that_is_cut_off_serves_nothing_until_the_links_are_healed()
    {
        var old = await _cluster.LeaderAsync();
        _cluster.Partition(old);
        var next = await _cluster.LeaderAsync();
        Assert.NotSame(old, next);
        await next.Etcd.PutAsync("a", "1");
        var asked = old.Etcd.GetAsync("a");
        Assert.True(await Record.ExceptionAsync(() => asked.WaitAsync(Soon)) is TimeoutException or EtcdException { Error: EtcdError.NoLeader });

        _cluster.Heal();
        await Poll.UntilAsync("the member that was cut off", EtcdCluster.OperationTimeout, async () => await old.Etcd.GetAsync("a") == "1");

        // A read issued during the fault fails or returns the current value, never a stale one.
        var refusal = await Record.ExceptionAsync(async () => Assert.Equal("1", await asked));
        Assert.True(refusal is null or EtcdException, $"{refusal}");
    }

    [Fact]
    public async Task Links_that_are_slow_make_a_put_take_their_time()
    {
        var leader = await _cluster.LeaderAsync();
        var delay = TimeSpan.FromMilliseconds(100);
        _cluster.Delay(delay);
        var begun = Stopwatch.StartNew();
        await leader.Etcd.PutAsync("a", "1");
        Assert.InRange(begun.Elapsed, 2 * delay, EtcdCluster.OperationTimeout);
    }

    [Fact]
    public async Task Links_that_carry_little_make_a_large_put_take_its_time()
    {
        var leader = await _cluster.LeaderAsync();
        _cluster.Throttle(bytesPerSecond: 200_000);
        var begun = Stopwatch.StartNew();
        await leader.Etcd.PutAsync("a", new byte[100_000]);
        Assert.InRange(begun.Elapsed, TimeSpan.FromSeconds(0.3), EtcdCluster.OperationTimeout);
    }

    [Fact]
    public async Task Member_whose_links_lose_everything_responds_when_they_are_healed()
    {
        var leader = await _cluster.LeaderAsync();
        var lost = _cluster.Members.First(member => member != leader);
        _cluster.Lose(probability: 1, lost);
        await leader.Etcd.PutAsync("a", "1");
        await Assert.ThrowsAsync<TimeoutException>(() => lost.Etcd.GetAsync("a").WaitAsync(Soon));
        _cluster.Heal();
        await Poll.UntilAsync("the member whose links lost everything", EtcdCluster.OperationTimeout, async () => await lost.Etcd.GetAsync("a") == "1");
    }

    [Fact]
    public async Task Connections_that_break_are_made_again()
    {
        var member = _cluster.Members[0];
        using var inbox = Inbox.Create(member.System);
        EmbeddedMember.Get(member.System).System.EventStream.Subscribe(inbox.Receiver, typeof(DisassociatedEvent));
        _cluster.BreakConnections(member);
        Assert.IsType<DisassociatedEvent>(await inbox.ReceiveAsync(EtcdCluster.OperationTimeout));

        // A request that was lost with its connection takes much longer to fail, so retry early.
        await Poll.UntilAsync("a put over new ones", EtcdCluster.OperationTimeout, async () => await member.Etcd.PutAsync("a", "1").WaitAsync(2 * Soon) > 0);
    }

    [Fact]
    public async Task Put_waits_for_space_on_the_disks_of_a_quorum()
    {
        var leader = await _cluster.LeaderAsync();
        foreach (var other in _cluster.Members.Where(member => member != leader))
        {
            other.FillDisk();
        }

        var put = leader.Etcd.PutAsync("a", "1");
        await Assert.ThrowsAsync<TimeoutException>(() => put.WaitAsync(Soon));
        _cluster.Heal();
        await put.WaitAsync(EtcdCluster.OperationTimeout);
    }

    [Fact]
    public async Task Put_waits_for_slow_disks()
    {
        var flush = TimeSpan.FromMilliseconds(200);
        foreach (var member in _cluster.Members)
        {
            member.SlowDisk(flush);
        }

        var begun = Stopwatch.StartNew();
        await _cluster.Members[0].Etcd.PutAsync("a", "1");
        Assert.InRange(begun.Elapsed, flush, EtcdCluster.OperationTimeout);
    }

    [Fact]
    public async Task Application_runs_beside_each_member_and_starts_again_with_it()
    {
        var member = _cluster.Members[2];
        await member.RestartAsync();
        await _cluster.Members[0].Etcd.PutAsync("from", "here");
        var copier = member.Services.GetRequiredService<IActorRegistry>().Get<Copier>();
        Assert.Equal("here", await copier.Ask<string>("from", EtcdCluster.OperationTimeout));
    }

    private sealed class Copier : ReceiveActor
    {
        public Copier() => ReceiveAsync<string>(async key => Sender.Tell((await Etcd.Get(Context.System).GetAsync(key))?.ToString()));
    }
}
