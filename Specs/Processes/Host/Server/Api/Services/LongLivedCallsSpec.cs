using System.Net.WebSockets;
using System.Text;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Authpb;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Protos.V3electionpb;
using ActorEtcd.Host.Protos.V3lockpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;
using Metadata = System.Collections.Generic.IReadOnlyList<System.Collections.Generic.KeyValuePair<string, string>>;

namespace ActorEtcd.Specs.Processes.Host.Server.Api.Services;

/// <summary>Calls that stay open last as long as their user's permission and password.</summary>
public sealed class LongLivedCallsSpec(GuardedFixture fixture) : IClassFixture<GuardedFixture>
{
    private const string Denied = "etcdserver: permission denied";
    private const string Reason = "rpc error: code = PermissionDenied desc = " + Denied;

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    private EtcdChannel Channel => fixture.Server.Channel;

    [Fact]
    public async Task Watch_ends_as_unavailable_when_auth_is_enabled()
    {
        await using var server = await SingleServer.StartAsync(ServerKind.ActorEtcd, GuardedServer.CheapHashes);
        await using var watch = await WatchAsync(server.Channel, "k", GuardedServer.Anonymous);
        await GuardedServer.EnableAsync(server.Channel);
        await server.Channel.UntilDoneAsync(EtcdMethods.Put, new PutRequest { Key = Key("k") }, await GuardedServer.LoginAsync(server.Channel, "root", "root"));
        var end = await Assert.ThrowsAsync<GrpcCallException>(() => watch.ReadAsync().WaitAsync(WaitTimeout));
        Assert.Equal((StatusCode.Unavailable, "etcdserver: invalid auth token"), (end.Code, end.Detail));
    }

    [Fact]
    public async Task Watches_over_grpc_json_and_websocket_end_with_the_reason_of_a_refused_one()
    {
        const string Create = """{"create_request":{"key":"b3duL3c="}}""";
        using var deadline = new CancellationTokenSource(WaitTimeout);
        var user = await AddUserAsync("watcher", "r");
        await using var watch = await WatchAsync(Channel, "own/w", user);

        using var http = new HttpClient();
        using var post = new HttpRequestMessage(HttpMethod.Post, $"http://{fixture.Server.Process.Endpoint}/v3/watch") { Content = new StringContent(Create) };
        post.Headers.TryAddWithoutValidation("Authorization", user[0].Value);
        using var response = await http.SendAsync(post, HttpCompletionOption.ResponseHeadersRead, deadline.Token);
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync(deadline.Token));
        Assert.DoesNotContain("canceled", await lines.ReadLineAsync(deadline.Token), StringComparison.Ordinal);

        using var socket = new ClientWebSocket();
        socket.Options.AddSubProtocol("Bearer");
        socket.Options.AddSubProtocol(user[0].Value);
        await socket.ConnectAsync(new Uri($"ws://{fixture.Server.Process.Endpoint}/v3/watch"), deadline.Token);
        await socket.SendAsync(Encoding.UTF8.GetBytes(Create), WebSocketMessageType.Text, endOfMessage: true, deadline.Token);
        Assert.DoesNotContain("canceled", await ReceiveAsync(), StringComparison.Ordinal);

        await RevokeAsync("watcher", "r");
        await AsRootAsync(EtcdMethods.Put, new PutRequest { Key = Key("own/w") });

        var canceled = await watch.ReadAsync(deadline.Token);
        Assert.Equal((false, true, 0, Reason), (canceled.Created, canceled.Canceled, canceled.WatchId, canceled.CancelReason));
        Assert.Contains(Reason, await lines.ReadLineAsync(deadline.Token), StringComparison.Ordinal);
        Assert.Contains(Reason, await ReceiveAsync(), StringComparison.Ordinal);

        async Task<string> ReceiveAsync()
        {
            var buffer = new byte[4096];
            var length = 0;
            for (var isWhole = false; !isWhole;)
            {
                var part = await socket.ReceiveAsync(buffer.AsMemory(length), deadline.Token);
                (length, isWhole) = (length + part.Count, part.EndOfMessage);
            }

            return Encoding.UTF8.GetString(buffer, 0, length);
        }
    }

    [Fact]
    public async Task Observer_and_waiters_end_when_the_role_is_revoked()
    {
        var user = await AddUserAsync("waiter", "r");
        var leader = (await AsRootAsync(ConcurrencyMethods.Campaign, new CampaignRequest { Name = Key("own/lost") })).Leader;
        await using var observer = Channel.ServerStreaming(ConcurrencyMethods.Observe, new LeaderRequest { Name = Key("own/lost") }, metadata: user);
        await observer.ReadAsync().WaitAsync(WaitTimeout);
        var locking = Channel.UnaryAsync(ConcurrencyMethods.Lock, new LockRequest { Name = Key("own/lost") }, WaitTimeout, metadata: user);
        var campaigning = Channel.UnaryAsync(ConcurrencyMethods.Campaign, new CampaignRequest { Name = Key("own/lost") }, WaitTimeout, metadata: user);
        await QueuedAsync("own/lost", 3);

        await RevokeAsync("waiter", "r");
        await AsRootAsync(ConcurrencyMethods.Proclaim, new ProclaimRequest { Leader = leader, Value = Key("secret") });

        await RefusedAsync(observer.ReadAsync());
        await RefusedAsync(locking);
        await RefusedAsync(campaigning);
        await QueuedAsync("own/lost", 1);
    }

    [Fact]
    public async Task Waiters_end_when_they_may_only_read()
    {
        var permission = new Permission { Key = Key("demoted/"), RangeEnd = Key("demoted0"), PermType = Permission.Types.Type.Readwrite };
        await AsRootAsync(AuthMethods.RoleAdd, new AuthRoleAddRequest { Name = "demoted" });
        await AsRootAsync(AuthMethods.RoleGrantPermission, new AuthRoleGrantPermissionRequest { Name = "demoted", Perm = permission });
        var user = await AddUserAsync("demoted", "demoted");
        var held = await AsRootAsync(ConcurrencyMethods.Lock, new LockRequest { Name = Key("demoted") });
        var locking = Channel.UnaryAsync(ConcurrencyMethods.Lock, new LockRequest { Name = Key("demoted") }, WaitTimeout, metadata: user);
        var campaigning = Channel.UnaryAsync(ConcurrencyMethods.Campaign, new CampaignRequest { Name = Key("demoted") }, WaitTimeout, metadata: user);
        await QueuedAsync("demoted", 3);

        permission.PermType = Permission.Types.Type.Read;
        await AsRootAsync(AuthMethods.RoleGrantPermission, new AuthRoleGrantPermissionRequest { Name = "demoted", Perm = permission });
        await AsRootAsync(ConcurrencyMethods.Unlock, new UnlockRequest { Key = held.Key });

        await RefusedAsync(locking);
        await RefusedAsync(campaigning);
        await QueuedAsync("demoted", 0);
    }

    [Theory]
    [InlineData("changed")]
    [InlineData("deleted")]
    public async Task Watch_observer_and_waiter_end_with_their_login_as_unavailable(string name)
    {
        var (user, queue) = (await AddUserAsync(name, "r"), Key($"own/{name}"));
        await AsRootAsync(ConcurrencyMethods.Campaign, new CampaignRequest { Name = queue });
        await using var watch = await WatchAsync(Channel, "own/k", user);
        await using var halfClosed = await WatchAsync(Channel, "own/k", user);
        await halfClosed.CompleteRequestsAsync();
        await using var observer = Channel.ServerStreaming(
            ConcurrencyMethods.Observe, new LeaderRequest { Name = queue }, metadata: user);
        await observer.ReadAsync().WaitAsync(WaitTimeout);
        var campaigning = Channel.UnaryAsync(
            ConcurrencyMethods.Campaign, new CampaignRequest { Name = queue }, WaitTimeout, metadata: user);
        await QueuedAsync($"own/{name}", 2);

        var change = new AuthUserChangePasswordRequest { Name = name, Password = "new" };
        await (name == "changed"
            ? (Task)AsRootAsync(AuthMethods.UserChangePassword, change)
            : AsRootAsync(AuthMethods.UserDelete, new AuthUserDeleteRequest { Name = name }));

        foreach (var call in (Task[])[watch.ReadAsync(), halfClosed.ReadAsync(), observer.ReadAsync(), campaigning])
        {
            var end = await Assert.ThrowsAsync<GrpcCallException>(() => call.WaitAsync(WaitTimeout));
            Assert.Equal((StatusCode.Unavailable, "etcdserver: invalid auth token"), (end.Code, end.Detail));
        }

        await QueuedAsync($"own/{name}", 1);
    }

    [Fact]
    public async Task Keep_alive_stream_ends_at_the_first_renewal_without_permission()
    {
        var user = await AddUserAsync("renewer", "r");
        var lease = (await AsRootAsync(EtcdMethods.LeaseGrant, new LeaseGrantRequest { TTL = 600 })).ID;
        await AsRootAsync(EtcdMethods.Put, new PutRequest { Key = Key("own/leased"), Lease = lease });
        await using var renewals = Channel.Duplex(EtcdMethods.LeaseKeepAlive, metadata: user);
        await renewals.WriteAsync(new LeaseKeepAliveRequest { ID = lease });
        await renewals.ReadAsync().WaitAsync(WaitTimeout);
        await RevokeAsync("renewer", "r");
        await renewals.WriteAsync(new LeaseKeepAliveRequest { ID = lease });
        await RefusedAsync(renewals.ReadAsync());
    }

    [Fact]
    public async Task Range_stream_and_snapshot_end_when_the_role_is_revoked()
    {
        // More than the flow-control windows hold, so that the server waits for the client.
        var value = ByteString.CopyFrom(new byte[1 << 20]);
        await Task.WhenAll(Enumerable.Range(0, 40).Select(i => AsRootAsync(EtcdMethods.Put, new PutRequest { Key = Key($"large/{i}"), Value = value })));
        var user = await AddUserAsync("reader", "root");
        await using var first = await fixture.Server.Process.ConnectAsync();
        await using var second = await fixture.Server.Process.ConnectAsync();
        await using var pieces = first.ServerStreaming(
            GrpcMethod.Protobuf<RangeRequest, RangeStreamResponse>(EtcdMethods.Kv, "RangeStream"),
            new RangeRequest { Key = Key("large/"), RangeEnd = Key("large0") },
            metadata: user);
        await using var snapshot = second.ServerStreaming(EtcdMethods.Snapshot, new SnapshotRequest(), metadata: user);
        await pieces.ReadAsync().WaitAsync(WaitTimeout);
        await snapshot.ReadAsync().WaitAsync(WaitTimeout);

        await RevokeAsync("reader", "root");

        await RefusedAsync(pieces.ReadAllAsync().CountAsync().AsTask());
        await RefusedAsync(snapshot.ReadAllAsync().CountAsync().AsTask());
    }

    private static ByteString Key(string text) => ByteString.CopyFromUtf8(text);

    private static async Task RefusedAsync(Task call)
        => Assert.Equal(
            Denied, (await Assert.ThrowsAsync<GrpcCallException>(() => call.WaitAsync(WaitTimeout))).Detail);

    private static async Task<EtcdStream<WatchRequest, WatchResponse>> WatchAsync(EtcdChannel channel, string key, Metadata user)
    {
        var watch = channel.Duplex(EtcdMethods.Watch, metadata: user);
        await watch.WriteAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = Key(key) } });
        Assert.False((await watch.ReadAsync().WaitAsync(WaitTimeout)).Canceled);
        return watch;
    }

    private Task<TResponse> AsRootAsync<TRequest, TResponse>(GrpcMethod<TRequest, TResponse> method, TRequest request)
        => Channel.UnaryAsync(method, request, WaitTimeout, metadata: fixture.Root);

    private async Task<Metadata> AddUserAsync(string name, string role)
    {
        await AsRootAsync(AuthMethods.UserAdd, new AuthUserAddRequest { Name = name, Password = "pw" });
        await AsRootAsync(AuthMethods.UserGrantRole, new AuthUserGrantRoleRequest { User = name, Role = role });
        return await GuardedServer.LoginAsync(Channel, name, "pw");
    }

    private async Task RevokeAsync(string name, string role)
        => await AsRootAsync(AuthMethods.UserRevokeRole, new AuthUserRevokeRoleRequest { Name = name, Role = role });

    private Task QueuedAsync(string name, int count) => Poll.UntilAsync("the waiters to join the queue", WaitTimeout, async () =>
        (await AsRootAsync(EtcdMethods.Range, new RangeRequest { Key = Key(name + "/"), RangeEnd = Key(name + "0") })).Count == count);
}
