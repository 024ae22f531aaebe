using System.Threading.Channels;
using ActorEtcd.Client;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Specs.Host.Member.Api;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;
using Rpc = ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Specs.Processes.Host.Member.Api;

/// <summary>A client whose first endpoint is a proxy that the spec cuts or freezes. The second endpoint is the server itself.</summary>
public abstract class RemoteOutage(ServerStore store) : IAsyncLifetime
{
    private static readonly TimeSpan Timeout = Application.WaitTimeout;

    private SingleServer Server => store.Server;

    /// <summary>Another instance, whose connection stays intact.</summary>
    private Etcd Other => store.Instance.Etcd;

    private string Direct => Server.Process.Endpoint;

    [Fact]
    public async Task Connection_that_breaks_retries_a_read_and_reports_a_write_as_unknown()
    {
        using var proxy = NewProxy();
        await using var app = await Instance.ConnectAsync(proxy.Url, Direct);
        await app.Etcd.PutAsync("a", "1");
        proxy.Freeze();
        Task[] writes = [app.Etcd.PutAsync("a", "2"), app.Etcd.DeleteAsync("a"), app.Etcd.CompareAndSwapAsync("a", "1", "3")];
        var read = app.Etcd.GetAsync("a");
        var readOnly = app.Etcd.Transaction().ThenGet("a").CommitAsync();

        proxy.Cut();

        foreach (var write in writes)
        {
            await EtcdContract.RefusedAsync(EtcdError.TimeoutDueToConnectionLost, () => write);
        }

        Assert.Equal("1", await read);
        Assert.Equal("1", Assert.Single((await readOnly).Entries).ToString());
        Assert.Equal(1, (await app.Etcd.GetAsync("a"))!.Version);
    }

    [Fact]
    public async Task Write_that_was_not_sent_goes_to_the_next_endpoint()
    {
        using var proxy = NewProxy();
        proxy.Cut();
        await using var app = await Instance.ConnectAsync(proxy.Url, Direct);

        await app.Etcd.PutAsync("a", "1");

        Assert.Equal(1, (await app.Etcd.GetAsync("a"))!.Version);
    }

    [Fact]
    public async Task Unreachable_cluster_fails_requests_with_the_cause_and_serves_when_it_is_back()
    {
        using var proxy = NewProxy();
        proxy.Cut();
        await using var app = await StartWithShortTimeoutAsync(proxy.Url);
        var watch = app.Etcd.WatchAsync("a").NextAsync();

        await Task.WhenAll(
            EtcdContract.RefusedAsync(EtcdError.NoLeader, () => app.Etcd.PutAsync("a", "never")),
            EtcdContract.RefusedAsync(EtcdError.Timeout, () => app.Etcd.GetAsync("a")));
        await UntilAsync("the cause", () => app.Etcd.Health is { IsHealthy: false } health && health.Reason.Contains($":{proxy.Port}", StringComparison.Ordinal));

        proxy.Heal();
        await Poll.UntilAsync("a write", Timeout, async () => await app.Etcd.PutAsync("a", "1") > 0);
        Assert.Equal("a = 1", (await watch).ToString());
        await UntilAsync("health", () => app.Etcd.Health.IsHealthy);
    }

    [Fact]
    public async Task Idle_watch_leaves_a_silent_member_and_misses_nothing()
    {
        using var proxy = NewProxy();
        await using var app = await StartWithShortTimeoutAsync(proxy.Url, Direct);
        var first = await Other.PutAsync("a", "1");
        await using var watch = app.Etcd.WatchAsync("a", new EtcdWatchOptions { FromRevision = first }).GetAsyncEnumerator();
        Assert.Equal("a = 1", (await watch.NextAsync()).ToString());

        proxy.Freeze();
        await Other.PutAsync("a", "2");

        Assert.Equal("a = 2", (await watch.NextAsync()).ToString());
    }

    [Fact]
    public async Task Watch_whose_next_change_is_compacted_during_an_outage_ends_with_compacted()
    {
        using var proxy = NewProxy();
        await using var app = await Instance.ConnectAsync(proxy.Url);
        await using var watch = app.Etcd.WatchAsync("a").GetAsyncEnumerator();
        await app.Etcd.PutAsync("a", "1");
        await watch.NextAsync();

        proxy.Cut();
        await Other.PutAsync("a", "2");
        await Server.Channel.UnaryAsync(EtcdMethods.Compact, new Rpc.CompactionRequest { Revision = await Other.PutAsync("a", "3") });
        proxy.Heal();

        await EtcdContract.RefusedAsync(EtcdError.Compacted, () => watch.NextAsync());
    }

    [Fact]
    public async Task Holder_that_is_cut_off_has_lost_the_lock_before_the_next_gets_it()
    {
        using var proxy = NewProxy();
        await using var app = await Instance.ConnectAsync(proxy.Url);
        var held = await Poll.UntilAsync<EtcdHeldKey>("the lock", Timeout, async () => await app.Etcd.LockAsync("job", TimeSpan.FromSeconds(2)));
        var lost = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = held.Lost.Register(lost.SetResult);

        proxy.Freeze();
        await using var next = await Other.LockAsync("job", TimeSpan.FromHours(1)).WaitAsync(Timeout);

        Assert.False(held.IsHeld);
        Assert.True(next.FencingRevision > held.FencingRevision);
        await lost.Task.WaitAsync(Timeout);
    }

    [Fact]
    public async Task Failover_of_another_call_lets_a_write_in_progress_finish()
    {
        using var proxy = NewProxy();
        await using var client = ClusterClient.Create(new ClusterClientOptions
        {
            Endpoints = [ClientEndpoint.Parse(proxy.Url)],
            DialTimeout = Timeout,
            KeepAliveTimeout = Timeout,
        });
        var put = new Rpc.PutRequest { Key = ByteString.CopyFromUtf8("a") };
        var first = await client.RetryWithinAsync(EtcdMethods.Put, put, isIdempotent: false, Timeout, CancellationToken.None);
        proxy.Freeze();
        var write = client.RetryWithinAsync(EtcdMethods.Put, put, isIdempotent: false, Timeout, CancellationToken.None);

        await Assert.ThrowsAsync<ClientRpcException>(() => new RemoteStore(client).RenewAsync(new LeaseId(1), TimeSpan.FromMilliseconds(20), CancellationToken.None));
        proxy.Heal();

        Assert.True((await write).Header.Revision > first.Header.Revision);
    }

    [Fact]
    public async Task Watch_leaves_a_silent_member_while_a_write_still_waits_for_it()
    {
        using var proxy = NewProxy();
        await using var client = ClusterClient.Create(new ClusterClientOptions
        {
            Endpoints = [ClientEndpoint.Parse(proxy.Url), ClientEndpoint.Parse(Direct)],
            DialTimeout = Timeout,
            KeepAliveTimeout = Timeout,
        });
        var events = Channel.CreateUnbounded<Rpc.WatchResponse>();
        using var stop = new CancellationTokenSource(Timeout);
        using var session = new WatchSession();
        var create = new Rpc.WatchCreateRequest { Key = ByteString.CopyFromUtf8("a"), StartRevision = await Other.PutAsync("a", "1") };
        await session.AddAsync(create, response => events.Writer.WriteAsync(response).AsTask());
        var watching = session.RunAsync(client, stop.Token);
        await events.Reader.ReadAsync(stop.Token);
        proxy.Freeze();
        var write = client.RetryWithinAsync(EtcdMethods.Put, new Rpc.PutRequest { Key = ByteString.CopyFromUtf8("b") }, isIdempotent: false, Timeout, stop.Token);

        await Assert.ThrowsAsync<ClientRpcException>(() => new RemoteStore(client).RenewAsync(new LeaseId(1), TimeSpan.FromMilliseconds(20), stop.Token));
        var revision = await Other.PutAsync("a", "2");

        Assert.Equal(revision, Assert.Single((await events.Reader.ReadAsync(stop.Token)).Events).Kv.ModRevision);
        Assert.False(write.IsCompleted);
        proxy.Heal();
        await write;
        await stop.CancelAsync();
        await watching;
    }

    [Fact]
    public async Task Termination_ends_requests_watches_and_locks()
    {
        using var proxy = NewProxy();
        await using var app = await Instance.ConnectAsync(proxy.Url);
        var etcd = app.Etcd;
        var held = await etcd.LockAsync("job", TimeSpan.FromHours(1));
        Assert.Contains("the cluster is remote", (await Assert.ThrowsAsync<InvalidOperationException>(() => etcd.Node)).Message, StringComparison.Ordinal);
        Assert.Contains("the cluster is remote", (await Assert.ThrowsAsync<InvalidOperationException>(etcd.RestartAsync)).Message, StringComparison.Ordinal);
        proxy.Freeze();
        Task[] waiting = [etcd.GetAsync("a"), etcd.WatchAsync("a").NextAsync(), etcd.LockAsync("job")];

        await app.System.Terminate();

        foreach (var request in waiting)
        {
            await EtcdContract.RefusedAsync(EtcdError.Stopped, () => request);
        }

        await EtcdContract.RefusedAsync(EtcdError.Stopped, () => etcd.PutAsync("a", "1"));
        await UntilAsync("the loss of the lock", () => !held.IsHeld);
        Assert.False(etcd.Health.IsHealthy);
    }

    [Fact]
    public async Task Alarm_makes_the_client_unhealthy()
    {
        var member = (await Server.Channel.UnaryAsync(EtcdMethods.Status, new Rpc.StatusRequest())).Header.MemberId;
        var alarm = new Rpc.AlarmRequest { Action = Rpc.AlarmRequest.Types.AlarmAction.Activate, MemberID = member, Alarm = Rpc.AlarmType.Nospace };
        await Server.Channel.UnaryAsync(EtcdMethods.Alarm, alarm);
        try
        {
            await UntilAsync("the alarm", () => Other.Health is { IsHealthy: false } health && health.Reason.Contains("NOSPACE", StringComparison.Ordinal));
            await UntilAsync("the check", () => Other.Health.ToResult().Status == HealthStatus.Degraded);
            await EtcdContract.RefusedAsync(EtcdError.NoSpace, () => Other.PutAsync("a", "1"));
        }
        finally
        {
            alarm.Action = Rpc.AlarmRequest.Types.AlarmAction.Deactivate;
            await Server.Channel.UnaryAsync(EtcdMethods.Alarm, alarm);
        }
    }

    public Task InitializeAsync() => Other.DeleteRangeAsync(EtcdRange.All);

    public Task DisposeAsync() => Task.CompletedTask;

    private static Task UntilAsync(string what, Func<bool> condition) => Poll.UntilAsync(what, Timeout, () => Task.FromResult(condition()));

    private static Task<Instance> StartWithShortTimeoutAsync(params string[] endpoints) => Instance.StartAsync(etcd =>
    {
        etcd.Endpoints = string.Join(',', endpoints);
        etcd.Remote.RequestTimeout = TimeSpan.FromSeconds(1);
        etcd.Remote.ConnectTimeout = TimeSpan.FromSeconds(1);
    });

    private TcpProxy NewProxy() => new(Server.Process.Settings.ClientPort);
}

[Collection(nameof(ServerStore.OwnServer))]
public sealed class RemoteOutageOfServerSpec(ServerStore.OwnServer store) : RemoteOutage(store);

[Collection(nameof(ServerStore.EtcdServer))]
public sealed class RemoteOutageOfEtcdSpec(ServerStore.EtcdServer store) : RemoteOutage(store);
