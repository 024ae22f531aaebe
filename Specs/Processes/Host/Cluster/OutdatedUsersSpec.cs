using System.Diagnostics;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Chaos.Faults;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;
using Rpc = Grpc.Core;

namespace ActorEtcd.Specs.Processes.Host.Cluster;

/// <summary>Writes at a follower that reaches the leader but hears nothing, so it can pass no read barrier.</summary>
public sealed class OutdatedUsersSpec : IDisposable
{
    private const string AllKeys = """{"key":"AA==","range_end":"AA=="}""";
    private const string AlarmPath = "v3/maintenance/alarm";
    private const string Disarm = """{"action":"DEACTIVATE","memberID":1,"alarm":"NOSPACE"}""";
    private const string Validation = """{"action":"VALIDATE","version":"3.6"}""";

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(90);

    /// <summary>By then the follower has given up its leader, and forwards nothing.</summary>
    private static readonly TimeSpan DeafMax = TimeSpan.FromSeconds(3);

    private readonly PeerLinks _links = new();
    private readonly HttpClient _http = new();
    private int _round = 1000;
    private long _lease;
    private long _revision;

    // Four digits are also valid base64.
    private (string Write, string Body, string List, string Query)[] Requests =>
    [
        ("v3/lease/grant", $$"""{"ID":{{_round}},"TTL":600}""", "v3/lease/leases", "{}"),
        ("v3/lock/lock", $$"""{"name":"{{_round}}","lease":"{{_lease}}"}""", "v3/kv/range", AllKeys),
        ($"v2/keys/queue?value={_round}", string.Empty, "v2/keys/?recursive=true&quorum=true", string.Empty),
        ("v3/auth/role/add", $$"""{"name":"{{_round}}"}""", "v3/auth/role/list", "{}"),
    ];

    // None of them disturbs the other requests, and all can be repeated.
    private (string Path, string Body, HttpMethod Method)[] Administration =>
    [
        ("v3/kv/compaction", $$"""{"revision":{{_revision}}}""", HttpMethod.Post),
        (AlarmPath, Disarm, HttpMethod.Post),
        ("v3/maintenance/downgrade", """{"action":"CANCEL"}""", HttpMethod.Post),
        ($"v2/auth/roles/r{_round}", $$"""{"role":"r{{_round}}"}""", HttpMethod.Put),
    ];

    public void Dispose()
    {
        _http.Dispose();
        _links.Dispose();
    }

    [Fact]
    public async Task Write_needs_no_barrier_unless_users_have_changed_and_then_succeeds_once()
    {
        await using var cluster = await StartAsync();
        await cluster.GuardAsync(async () =>
        {
            // A round that a stall or an election disturbs is repeated.
            foreach (var kind in Enumerable.Range(0, Requests.Length))
            {
                await Poll.UntilAsync($"{Requests[kind].Write} without a barrier", WaitTimeout, async () =>
                {
                    var (leader, deaf) = await DeafenAsync(cluster);
                    var write = SendAsync(deaf, Requests[kind].Write, Requests[kind].Body);
                    var tookEffect = await HealAfterAsync(async () => await EffectsAsync(leader, kind) == 1);
                    return await write is not null && tookEffect;
                });
            }

            await Poll.UntilAsync("writes behind a change of roles", WaitTimeout, async () =>
            {
                var (leader, deaf) = await DeafenAsync(cluster);
                await SendAsync(leader, "v3/auth/role/add", $$"""{"name":"other{{_round}}"}""");
                return !(await WriteAllAsync(leader, deaf)).Contains(null);
            });
            await AssertEffectsAsync(cluster.Members[0], 1);
        });
    }

    [Fact]
    public async Task Administration_takes_effect_without_a_barrier_and_succeeds_behind_a_change_of_roles()
    {
        await using var cluster = await StartAsync();
        Task UntilEffectiveAsync(
            Func<(string Path, string Body, HttpMethod Method)> request, Func<MemberProcess, Task<bool>> hasEffect)
            => Poll.UntilAsync($"{request().Path} without a barrier", WaitTimeout, async () =>
            {
                var (leader, deaf) = await DeafenAsync(cluster);
                var (path, body, method) = request();
                var write = SendAsync(deaf, path, body, method);
                var tookEffect = await HealAfterAsync(() => hasEffect(leader));
                var succeeded = await write is not null;
                await Poll.UntilAsync<string>("no alarm", WaitTimeout, () => SendAsync(leader, AlarmPath, Disarm));
                return succeeded && tookEffect;
            });

        await cluster.GuardAsync(async () =>
        {
            await Poll.UntilAsync("administration behind a change of roles", WaitTimeout, async () =>
            {
                var (leader, deaf) = await DeafenAsync(cluster);
                await SendAsync(leader, "v3/auth/role/add", $$"""{"name":"other{{_round}}"}""");
                await using var channel = await leader.ConnectAsync();
                var expected = await IndexAsync(channel) + (ulong)Administration.Length;
                var responses = AdministerAsync(deaf);
                await HealAfterAsync(async () => await IndexAsync(channel) >= expected);
                return !(await responses).Contains(null);
            });

            await UntilEffectiveAsync(
                () => Administration[0],
                async leader => await ReadAtAsync(leader, _revision - 1) is null
                    && await ReadAtAsync(leader, _revision) is not null);
            await UntilEffectiveAsync(
                () => (AlarmPath, """{"action":"ACTIVATE","memberID":1,"alarm":"NOSPACE"}""", HttpMethod.Post),
                async leader => await SendAsync(leader, "v3/maintenance/status", "{}") is { } status
                    && status.Contains("NOSPACE", StringComparison.Ordinal));
            await UntilEffectiveAsync(
                () => Administration[^1],
                async leader => await SendAsync(leader, Administration[^1].Path, "", HttpMethod.Get) is not null);
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Write_at_a_member_that_missed_auth_enable_or_a_new_password_has_no_effect(bool wasEnabled)
    {
        await using var cluster = await StartAsync();
        await cluster.GuardAsync(async () =>
        {
            var leader = await cluster.LeaderAsync();
            var deaf = cluster.Members.First(member => member != leader);
            await using var root = await leader.ConnectAsync();
            await GuardedServer.AddUserAsync(root, "root", "root");
            await GuardedServer.AddUserAsync(root, "admin", "old", role: "root");
            if (wasEnabled)
            {
                await EnableAsync(root);
                deaf.Credentials = await GuardedServer.LoginAsync(root, "admin", "old");
            }

            await DeafenAsync(cluster, deaf);
            var change = new AuthUserChangePasswordRequest { Name = "admin", Password = "new" };
            await (wasEnabled ? root.UntilDoneAsync(AuthMethods.UserChangePassword, change) : EnableAsync(root));
            leader.Credentials = root.DefaultMetadata;

            var administration = AdministerAsync(deaf);
            var validation = SendAsync(deaf, "v3/maintenance/downgrade", Validation);
            Assert.All(await WriteAllAsync(leader, deaf, alsoSent: Administration.Length), Assert.Null);
            Assert.All([.. await administration, await validation], Assert.Null);
            await AssertEffectsAsync(leader, 0);
            Assert.Null(await SendAsync(leader, $"v2/auth/roles/r{_round}", string.Empty, HttpMethod.Get));

            // Root may do both, and a revision can be compacted only once.
            Assert.NotNull(await SendAsync(leader, "v3/maintenance/downgrade", Validation));
            Assert.NotNull(await SendAsync(leader, Administration[0].Path, Administration[0].Body));
        });
    }

    // A compressed request reads as empty once it is parsed, and an empty one would only list the alarms.
    [Fact]
    public async Task Compressed_alarm_at_a_member_that_missed_the_loss_of_the_root_role_raises_none()
    {
        await using var cluster = await StartAsync();
        await cluster.GuardAsync(async () =>
        {
            var leader = await cluster.LeaderAsync();
            var deaf = cluster.Members.First(member => member != leader);
            await using var root = await leader.ConnectAsync();
            await GuardedServer.AddUserAsync(root, "root", "root");
            await GuardedServer.AddUserAsync(root, "admin", "old", role: "root");
            await EnableAsync(root);
            deaf.Credentials = await GuardedServer.LoginAsync(root, "admin", "old");
            await DeafenAsync(cluster, deaf);
            var revoke = new AuthUserRevokeRoleRequest { Name = "admin", Role = "root" };
            await root.OnceAsync(AuthMethods.UserRevokeRole, revoke, "etcdserver: role is not granted to the user");

            var before = await IndexAsync(root);
            var raised = RaiseCompressedAsync(deaf);
            await HealAfterAsync(async () => await IndexAsync(root) > before);

            await Assert.ThrowsAsync<Rpc.RpcException>(() => raised);
            Assert.Empty((await root.UntilDoneAsync(EtcdMethods.Alarm, new AlarmRequest())).Alarms);
        });
    }

    private static async Task RaiseCompressedAsync(MemberProcess member)
    {
        var raw = Rpc.Marshallers.Create(static bytes => bytes, static (byte[] bytes) => bytes);
        var alarm = new Rpc.Method<byte[], byte[]>(Rpc.MethodType.Unary, "etcdserverpb.Maintenance", "Alarm", raw, raw);
        Rpc.Metadata headers =
            [new("grpc-internal-encoding-request", "gzip"), new("token", member.Credentials![0].Value)];
        var request = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Nospace };
        using var channel = Grpc.Net.Client.GrpcChannel.ForAddress(member.Settings.ClientUrl);
        await channel.CreateCallInvoker().AsyncUnaryCall(alarm, null, new(headers), request.ToByteArray());
    }

    private static async Task EnableAsync(EtcdChannel channel)
    {
        await channel.OnceAsync(AuthMethods.Enable, new AuthEnableRequest(), "etcdserver: user name is empty");
        channel.DefaultMetadata = await GuardedServer.LoginAsync(channel, "root", "root");
    }

    private static async Task<ulong> IndexAsync(EtcdChannel channel)
        => (await channel.UntilDoneAsync(EtcdMethods.Status, new StatusRequest())).RaftIndex;

    private Task<string?[]> AdministerAsync(MemberProcess member)
        => Task.WhenAll(Administration.Select(call => SendAsync(member, call.Path, call.Body, call.Method)));

    private Task<string?> ReadAtAsync(MemberProcess member, long revision)
        => SendAsync(member, "v3/kv/range", $$"""{"key":"AA==","serializable":true,"revision":{{revision}}}""");

    private Task<ThreeNodeCluster> StartAsync()
        => ThreeNodeCluster.StartAsync(
            ServerKind.ActorEtcd,
            settings =>
            {
                var port = FreePorts.Next();
                _links.Listen(settings.Name, settings.PeerPort, port);
                return settings with { ListenPeerPort = port };
            },
            created => _links.Members = () => created.Members,
            GuardedServer.CheapHashes,
            "--election-timeout=2000");

    private async Task<(MemberProcess Leader, MemberProcess Deaf)> DeafenAsync(ThreeNodeCluster cluster)
    {
        _links.HealAll();
        var leader = await cluster.LeaderAsync();
        var deaf = cluster.Members.First(member => member != leader);
        await DeafenAsync(cluster, deaf);
        return (leader, deaf);
    }

    private async Task DeafenAsync(ThreeNodeCluster cluster, MemberProcess deaf)
    {
        // This also makes the member catch up.
        await using var channel = await deaf.ConnectAsync();
        _lease = (await channel.UntilDoneAsync(EtcdMethods.LeaseGrant, new LeaseGrantRequest { TTL = 600 })).ID;
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("key") };
        _revision = (await channel.UntilDoneAsync(EtcdMethods.Put, put)).Header.Revision;
        _round++;
        foreach (var other in cluster.Members)
        {
            _links.Between(other.Settings.Name, deaf.Settings.Name).Block();
        }
    }

    private async Task<bool> HealAfterAsync(Func<Task<bool>> condition)
    {
        var (holds, clock) = (false, Stopwatch.StartNew());
        await Poll.UntilAsync(
            "the writes", WaitTimeout, async () => (holds = await condition()) || clock.Elapsed > DeafMax);
        _links.HealAll();
        return holds;
    }

    private async Task<string?[]> WriteAllAsync(MemberProcess leader, MemberProcess deaf, int alsoSent = 0)
    {
        await using var channel = await leader.ConnectAsync();
        var expected = await IndexAsync(channel) + (ulong)(Requests.Length + alsoSent);
        var writes = Task.WhenAll(Requests.Select(request => SendAsync(deaf, request.Write, request.Body)));
        await HealAfterAsync(async () => await IndexAsync(channel) >= expected);
        return await writes;
    }

    private async Task AssertEffectsAsync(MemberProcess member, int expected)
    {
        // Backwards, because the list of leases is local, and the others make the member catch up.
        for (var kind = Requests.Length - 1; kind >= 0; kind--)
        {
            Assert.Equal((Requests[kind].Write, expected), (Requests[kind].Write, await EffectsAsync(member, kind)));
        }
    }

    private async Task<int> EffectsAsync(MemberProcess member, int kind)
    {
        var (_, _, list, query) = Requests[kind];
        var method = query.Length == 0 ? HttpMethod.Get : HttpMethod.Post;
        var text = await Poll.UntilAsync<string>(list, WaitTimeout, () => SendAsync(member, list, query, method));

        // In the lock's key a slash follows, which begins with L in base64.
        return text.Split([$"\"{_round}\"", $"\"{_round}L"], StringSplitOptions.None).Length - 1;
    }

    /// <returns>Null for an error.</returns>
    private async Task<string?> SendAsync(MemberProcess member, string path, string body, HttpMethod? method = null)
    {
        using var request = new HttpRequestMessage(method ?? HttpMethod.Post, $"{member.Settings.ClientUrl}/{path}");
        request.Content = new StringContent(body);
        if (member.Credentials is [var token])
        {
            request.Headers.TryAddWithoutValidation("Authorization", token.Value);
        }

        using var response = await _http.SendAsync(request);
        return response.IsSuccessStatusCode ? await response.Content.ReadAsStringAsync() : null;
    }
}
