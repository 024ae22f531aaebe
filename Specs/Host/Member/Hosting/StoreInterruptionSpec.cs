using ActorEtcd.Client;
using ActorEtcd.Persistence.Embedding;
using ActorEtcd.Specs.Host.Member.Api;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Hosting;

/// <summary>What an application sees when its store is unreachable, restarted or restored.</summary>
public sealed class StoreInterruptionSpec : IDisposable
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly TempDir _data = new();
    private readonly int _port = FreePorts.Next();

    private string Url => $"http://127.0.0.1:{_port}";

    public void Dispose() => _data.Dispose();

    [Fact]
    public async Task Calls_to_a_silent_server_end_when_they_are_cancelled()
    {
        await using var store = await StartAsync("data");
        using var proxy = new TcpProxy(_port);
        await using var client = Services(etcd => (etcd.Endpoints, etcd.Remote.RequestTimeout) = (proxy.Url, Hour));
        var etcd = client.GetRequiredService<Etcd>();

        // No timeout can end a call in place of its token.
        etcd.SessionTime = new FakeTimeProvider();
        using var stop = new CancellationTokenSource();
        await etcd.LockAsync("job", Hour);
        var joins = etcd.WatchAsync(EtcdRange.Prefix("job/"));
        var waiting = etcd.LockAsync("job", Hour, stop.Token);
        await joins.NextAsync();
        proxy.Freeze();

        await CancelAsync(stop, [waiting, .. CallsOf(etcd, stop.Token)]);
        proxy.Cut();
    }

    [Fact]
    public async Task Calls_to_a_node_without_a_quorum_end_when_they_are_cancelled()
    {
        var cluster = $"default={Url},absent=http://127.0.0.1:{FreePorts.Next()}";
        await using var store = Services(etcd => (etcd.DataDirectory, etcd.InitialCluster) = (_data.Path, cluster));
        var etcd = store.GetRequiredService<IEtcd>();
        using var stop = new CancellationTokenSource();

        Task[] ofNode = [etcd.WaitForNodeFailureAsync(stop.Token), etcd.RestartAsync(stop.Token)];
        await CancelAsync(stop, [.. ofNode, .. CallsOf(etcd, stop.Token)]);
    }

    [Fact]
    public async Task Idle_watch_after_a_compaction_and_a_restart_resumes()
    {
        await using var application = Application.Start(_data);
        var etcd = application.Etcd;
        await using var watch = etcd.WatchAsync("a").GetAsyncEnumerator();
        await etcd.PutAsync("a", "1");
        await watch.NextAsync();

        // A compaction ends a watch that has yet to join the live feed, and a restart drops unsent progress.
        await SettleWatchAsync(application.System);
        await etcd.PutAsync("other", "1");
        await etcd.CompactAllAsync();
        await SettleWatchAsync(application.System);

        await etcd.RestartAsync();
        await etcd.PutAsync("a", "2");

        Assert.Equal("a = 2", (await watch.NextAsync()).ToString());
    }

    [Fact]
    public async Task Revision_that_goes_back_ends_watches_and_reloads_the_configuration()
    {
        await using var before = await StartAsync("before");
        await using var client = Services(etcd => (etcd.Endpoints, etcd.Remote.RequestTimeout) = (Url, Hour));
        var etcd = client.GetRequiredService<IEtcd>();
        for (var write = 0; write < 5; write++)
        {
            await etcd.PutAsync("c/a", "abandoned");
        }

        using var settings = new ConfigurationManager();
        settings.AddEtcd("c/", source => source.Store = etcd);
        var watch = etcd.WatchAsync("c/a").NextAsync();
        await before.DisposeAsync();

        await using var after = await StartAsync("after");
        await after.GetRequiredService<IEtcd>().PutAsync("c/a", "current");

        await TestHosts.UntilAsync("the listing", () => settings["a"] == "current");
        await EtcdContract.RefusedAsync(EtcdError.Compacted, () => watch);
        var next = etcd.WatchAsync("c/a");
        await etcd.PutAsync("c/a", "next");
        Assert.Contains((await next.NextAsync()).Value.ToString(), new[] { "current", "next" });
    }

    /// <summary>Follows what the only watch stream asks of the hub, until the stream has handled the reply.</summary>
    private static async Task SettleWatchAsync(ActorSystem system)
    {
        var node = EmbeddedMember.Get(system).System;
        var hub = await node.ActorSelection("/user/etcd/watch").ResolveOne(Application.WaitTimeout);
        var stream = Assert.Single(((ActorRefWithCell)hub).Children);
        foreach (var actor in new[] { stream, hub, stream })
        {
            await actor.Ask<ActorIdentity>(new Identify(1), Application.WaitTimeout);
        }
    }

    private static Task[] CallsOf(IEtcd etcd, CancellationToken stop) =>
    [
        etcd.PutAsync("a", "1", default, stop), etcd.GetAsync("a", stop), etcd.CountAsync("a", stop),
        etcd.DeleteAsync("a", stop), etcd.CompareAndSwapAsync("a", "1", "2", stop),
        etcd.PutExpiringAsync("a", "1", Hour, stop), etcd.UpdateAsync<int>("a", static n => n, null, stop),
        etcd.GrantLeaseAsync(Hour, stop), etcd.TimeToLiveAsync(new(1), stop), etcd.RevokeLeaseAsync(new(1), stop),
        etcd.LockAsync("l", Hour, stop), etcd.TryLockAsync("l", Hour, stop), etcd.LeaderAsync("l", stop),
        etcd.MembersAsync(stop), etcd.RemoveMemberAsync("none", stop),
        etcd.WatchAsync("a", null, stop).FirstAsync(CancellationToken.None).AsTask(),
        etcd.ListAndWatchAsync("a", stop).FirstAsync(CancellationToken.None).AsTask(),
        etcd.LeadersAsync("l", stop).FirstAsync(CancellationToken.None).AsTask(),
    ];

    private static async Task CancelAsync(CancellationTokenSource stop, Task[] calls)
    {
        await stop.CancelAsync();
        await Assert.AllAsync(calls, static call =>
            Assert.ThrowsAnyAsync<OperationCanceledException>(() => call.WaitAsync(Application.WaitTimeout)));
    }

    private static ServiceProvider Services(Action<EtcdOptions> configure)
        => new ServiceCollection().AddEtcd(configure).BuildServiceProvider();

    private async Task<ServiceProvider> StartAsync(string name)
    {
        var store = Services(etcd => (etcd.DataDirectory, etcd.ClientUrls) = (Path.Combine(_data.Path, name), Url));
        await store.GetRequiredService<Etcd>().Node.WaitAsync(Application.WaitTimeout);
        return store;
    }
}
