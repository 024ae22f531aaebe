using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Host.Server.Api.Forwarding;
using ActorEtcd.Host.Server.Api.Gateway;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Api.Services;
using ActorEtcd.Host.Server.Net.Budgets;
using ActorEtcd.Host.Server.Observability.Metrics;
using ActorEtcd.Messages;
using ActorEtcd.Raft.Health;
using ActorEtcd.Raft.Serving;
using ActorEtcd.Specs.Actors.Client;
using ActorEtcd.Specs.Actors.Raft;
using ActorEtcd.Specs.Host.Server.Api.Grpc;
using ActorEtcd.Specs.Host.Server.Net.Http;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Api.Services;

/// <summary>What each kind of client gets from a member that cannot serve.</summary>
public sealed class ServingGuardSpec
{
    private const string Elsewhere = "there is no connection available";
    private const string NoLeader = "etcdserver: no leader";
    private const string Handled = "handled";
    private const string Disconnected = "disconnected";

    private static readonly (string, string)[][] GoOwnAndOtherClient =
        [[("client-api-version", "3.7"), ("user-agent", "grpc-go/1.70")], [("fails-over", "true")], []];

    private readonly EdgeNode _edge = new(ActorRefs.Nobody, static settings => settings with
    {
        AuthTokens = new SimpleTokens(TimeSpan.FromMinutes(5), TimeProvider.System),
        Raft = settings.Raft with { ElectionTimeout = TimeSpan.FromMinutes(10) },
    });

    private readonly SkewedClock _clock = new();
    private readonly ServingTracker _member;
    private readonly ServingGuard _guard;

    public ServingGuardSpec()
    {
        var node = _edge.Node;
        _member = node.Serving.CatchingUp();
        _member.Published();
        _guard = new ServingGuard(node, new NoGuard()) { Time = _clock };
    }

    [Fact]
    public async Task Write_at_a_suspect_member_is_refused_only_if_its_client_fails_over()
    {
        _member.SetOutage(Outage.None, suspected: Outage.Lagging);
        Assert.Equal([Elsewhere, NoLeader, Handled], await CallAsync(Rpcs.Put));
    }

    [Fact]
    public async Task Outage_refuses_only_known_clients_and_no_snapshot()
    {
        _member.SetOutage(Outage.Lagging);
        Assert.Equal([Elsewhere, NoLeader, Handled], await CallAsync(Rpcs.Put));
        Assert.Equal([Elsewhere, NoLeader, Handled], await CallAsync(Rpcs.Watch));
        Assert.Equal([Elsewhere, NoLeader, Handled], await CallAsync(Rpcs.MemberUpdate));
        Assert.Equal([Handled, Handled, Handled], await CallAsync(Rpcs.Snapshot));
    }

    [Fact]
    public async Task Wait_that_begins_in_an_outage_lasts_until_the_member_serves()
    {
        _member.SetOutage(Outage.Isolated);
        var waiting = _member.SettleAsync(RequestClass.Read, TimeSpan.FromMinutes(1), CancellationToken.None);
        _member.SetOutage(Outage.None);
        Assert.True((await waiting).Serves);
    }

    [Fact]
    public async Task Full_disk_sends_puts_elsewhere_and_serves_deletes()
    {
        _member.Space.IsReserveShort = true;
        Assert.Equal([Elsewhere, NoLeader, Disconnected], await CallAsync(Rpcs.Put));
        Assert.Equal([Handled, Handled, Handled], await CallAsync(Rpcs.DeleteRange));
    }

    [Fact]
    public async Task Full_disk_keeps_a_dismissed_client_out_until_there_is_space_and_admits_other_libraries()
    {
        await using var server = await StartAsync(Rpcs.Put, HandleAsync);
        using var client = new GrpcTestClient(server.EndPoint);
        _member.Space.IsReserveShort = true;
        Assert.Equal(EtcdErrors.NoSpace.Message, await MessageAsync(client, Rpcs.Put, ("user-agent", "actor-etcd")));
        Assert.Equal(Disconnected, await MessageAsync(client, Rpcs.Put));
        Assert.Equal(Disconnected, await MessageAsync(client, Rpcs.Snapshot));

        await using var otherLibrary = await RawHttp2.ConnectAsync(server.EndPoint);
        Assert.NotNull(await otherLibrary.ReceiveAsync(RawHttp2.Settings));

        _member.Space.IsReserveShort = false;
        Assert.Equal(Handled, await MessageAsync(client, Rpcs.Put));
    }

    [Fact]
    public async Task Full_disk_disconnects_a_json_client_unless_the_quorum_is_full_too()
    {
        await using var server = await StartAsync(Rpcs.Put, HandleAsync);
        using var http = new HttpClient();
        var put = new Uri($"http://{server.EndPoint}/v3/kv/put");
        _member.Space.IsReserveShort = true;
        await Assert.ThrowsAsync<HttpRequestException>(() => http.PostAsync(put, null));

        _member.Space.IsQuorumFull = true;
        using var response = await http.PostAsync(put, null);
        Assert.Contains(Handled, await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task Client_dials_again_only_in_an_outage(int kind)
    {
        Assert.False(await DialsAgainAsync(Rpcs.Put, GoOwnAndOtherClient[kind]));
        _member.SetOutage(Outage.Isolated);
        Assert.True(await DialsAgainAsync(Rpcs.Put, GoOwnAndOtherClient[kind]));
    }

    [Fact]
    public async Task Go_client_on_a_new_connection_dials_again_only_after_its_second_refusal()
    {
        var connections = new List<string>();
        await using var leader = new LeaderRequirement(static () => false, TimeSpan.FromHours(1))
        {
            OnRefusing = (call, refusal) =>
            {
                connections.Add(call.Account!.Link.Name);
                _clock.Jump(RedialPace.AgeMin * 2);
                _guard.AskToRedial(call, refusal);
            },
        };
        _member.SetOutage(Outage.Isolated);
        await using var server = await StartAsync(Rpcs.LeaseKeepAlive, HandleAsync, leader);
        using var client = new GrpcTestClient(server.EndPoint);

        for (var calls = 0; calls < 6; calls++)
        {
            (string, string)[] headers = [.. GoOwnAndOtherClient[0], ("hasleader", "true")];
            Assert.Equal(NoLeader, await MessageAsync(client, Rpcs.LeaseKeepAlive, headers));
        }

        Assert.Equal([2, 2, 2], connections.CountBy(static name => name).Select(static group => group.Value));
    }

    [Fact]
    public async Task Client_of_a_full_member_dials_again_unless_it_frees_space()
    {
        _member.Space.IsReserveShort = true;
        Assert.True(await DialsAgainAsync(Rpcs.Put, GoOwnAndOtherClient[0]));
        Assert.False(await DialsAgainAsync(Rpcs.DeleteRange, GoOwnAndOtherClient[0]));
    }

    [Fact]
    public async Task Own_client_is_asked_to_dial_again_only_after_a_refusal_that_it_takes_as_final()
    {
        (string, string)[] withOneEndpoint = [("user-agent", CallOutcomes.OwnAgent)];
        _member.Space.IsReserveShort = true;
        Assert.True(await DialsAgainAsync(Rpcs.Put, withOneEndpoint));
        Assert.False(await DialsAgainAsync(Rpcs.Put, GoOwnAndOtherClient[1]));

        _member.SetOutage(Outage.Isolated);
        Assert.False(await DialsAgainAsync(Rpcs.Put, withOneEndpoint));
    }

    [Fact]
    public async Task Proxy_with_one_address_dials_again_after_a_refusal_by_an_isolated_member()
    {
        await using var server = await StartAsync(Rpcs.Put, HandleAsync);
        await using var upstream = new Upstream(new() { Endpoints = [ClientEndpoint.Parse($"{server.EndPoint}")] });
        async Task<string> RefusalAsync(RpcRoute route)
        {
            var context = CallContext.Own(GrpcTestClient.WaitTimeout, CancellationToken.None);
            var method = RawMethod.Of(route.Service, route.Method);
            var call = upstream.UnaryAsync(method, default, context, mayRepeat: false);
            return (await Assert.ThrowsAsync<GrpcStatusException>(() => call)).Status.Message;
        }

        var first = await RefusalAsync(Rpcs.Status);
        _member.SetOutage(Outage.Isolated);
        _clock.Jump(RedialPace.AgeMin);

        Assert.Equal(NoLeader, await RefusalAsync(Rpcs.Put));
        Assert.NotEqual(first, await RefusalAsync(Rpcs.Status));
    }

    [Fact]
    public async Task Client_of_a_suspect_member_dials_again_only_if_it_is_refused()
    {
        _member.SetOutage(Outage.None, suspected: Outage.Isolated);
        Assert.True(await DialsAgainAsync(Rpcs.Put, GoOwnAndOtherClient[0]));
        Assert.False(await DialsAgainAsync(Rpcs.Put, GoOwnAndOtherClient[2]));
    }

    [Fact]
    public async Task Client_of_a_member_that_was_paused_is_refused_but_dials_again_only_once_the_outage_is_certain()
    {
        _member.SetOutage(Outage.None, suspected: Outage.Isolated, wasPaused: true);
        Assert.Equal([Elsewhere, NoLeader, Handled], await CallAsync(Rpcs.Put));
        Assert.False(await DialsAgainAsync(Rpcs.Put, GoOwnAndOtherClient[0]));

        _member.SetOutage(Outage.Isolated, suspected: Outage.Isolated, wasPaused: true);
        Assert.True(await DialsAgainAsync(Rpcs.Put, GoOwnAndOtherClient[0]));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Client_that_requires_a_leader_dials_again_except_in_an_election(bool isIsolated)
    {
        await using var leader = new LeaderRequirement(static () => false, TimeSpan.FromHours(1))
        {
            OnRefusing = _guard.AskToRedial,
        };
        _member.SetOutage(isIsolated ? Outage.Isolated : Outage.None);
        Assert.Equal(isIsolated, await DialsAgainAsync(Rpcs.Put, [("hasleader", "true")], leader));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Json_client_gets_its_response_and_in_an_outage_connection_close(bool isIsolated)
    {
        await using var server = await StartAsync(Rpcs.Put, HandleAsync);
        using var http = new HttpClient();
        var put = new Uri($"http://{server.EndPoint}/v3/kv/put");
        (await http.PostAsync(put, null)).Dispose();
        _clock.Jump(RedialPace.AgeMin);
        _member.SetOutage(isIsolated ? Outage.Isolated : Outage.None);

        using var response = await http.PostAsync(put, null);

        Assert.Contains(Handled, await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Equal(isIsolated, response.Headers.ConnectionClose == true);
    }

    [Theory]
    [InlineData(0, Elsewhere)]
    [InlineData(2, "etcdserver: server stopped")]
    public async Task Plain_watch_at_a_full_member_that_stops_following_is_ended(int kind, string message)
    {
        _member.Space.IsReserveShort = true;
        await using var server = await StartAsync(Rpcs.Watch, WatchInto(Outage.Backlog));
        using var client = new GrpcTestClient(server.EndPoint);
        Assert.Equal(message, await MessageAsync(client, Rpcs.Watch, GoOwnAndOtherClient[kind]));
    }

    [Fact]
    public async Task Moved_watch_that_returns_is_sent_on_until_its_client_evidently_has_no_other_member()
    {
        await using var leader = new LeaderRequirement(() => _member.Outage == Outage.None, TimeSpan.FromHours(1))
        {
            IsRedirected = _guard.Redirects,
        };
        await using var server = await StartAsync(Rpcs.Watch, WatchInto(Outage.Isolated), leader);
        using var client = new GrpcTestClient(server.EndPoint);
        (string, string)[] headers = [.. GoOwnAndOtherClient[0], ("hasleader", "true")];
        Assert.Equal(Elsewhere, await MessageAsync(client, Rpcs.Watch, headers));
        Assert.Equal(Elsewhere, await MessageAsync(client, Rpcs.Watch, headers));

        _clock.Jump(_edge.Node.Settings.Raft.HealthPeriod);
        Assert.Equal(NoLeader, await MessageAsync(client, Rpcs.Watch, headers));
    }

    [Theory]
    [InlineData(0, Handled)]
    [InlineData(2, NoLeader)]
    public async Task Watch_that_requires_a_leader_outlasts_an_election_if_it_can_be_moved(int kind, string message)
    {
        await using var leader = new LeaderRequirement(static () => false, TimeSpan.FromHours(1))
        {
            IsRedirected = _guard.Redirects,
        };
        await using var server = await StartAsync(Rpcs.Watch, HandleAsync, leader);
        using var client = new GrpcTestClient(server.EndPoint);
        (string, string)[] headers = [.. GoOwnAndOtherClient[kind], ("hasleader", "true")];
        Assert.Equal(message, await MessageAsync(client, Rpcs.Watch, headers));
    }

    [Fact]
    public async Task Renewal_that_is_pending_when_an_outage_begins_ends_the_stream_of_known_clients()
    {
        var calls = 0;
        var messages = await CallAsync(Rpcs.LeaseKeepAlive, async call =>
        {
            _member.SetOutage(Outage.None);
            var isKnown = ++calls < GoOwnAndOtherClient.Length;
            var waiting = _guard.AwaitRenewalAsync(RenewAsync(isKnown ? Timeout.Infinite : 300), call);
            _member.SetOutage(Outage.Isolated);
            await waiting;
            await HandleAsync(call);
        });
        Assert.Equal([Elsewhere, NoLeader, Handled], messages);

        static async Task<bool> RenewAsync(int milliseconds)
        {
            await Task.Delay(milliseconds);
            return true;
        }
    }

    [Theory]
    [InlineData(nameof(Rpcs.Watch), 0, Elsewhere)]
    [InlineData(nameof(Rpcs.Lock), 0, Elsewhere)]
    [InlineData(nameof(Rpcs.Campaign), 2, "etcdserver: request timed out")]
    public async Task Waiter_at_an_isolated_member_leaves_when_its_lease_would_have_expired_there(
        string name, int kind, string message)
    {
        var route = new[] { Rpcs.Watch, Rpcs.Lock, Rpcs.Campaign }
            .Single(route => route.Path.EndsWith($"/{name}", StringComparison.Ordinal));
        await using var server = await StartAsync(route, call =>
        {
            call.Account!.Link.Renewed(TimeSpan.FromMilliseconds(30));
            call.Account.Link.Renewed(TimeSpan.FromHours(1));
            return WatchInto(Outage.Isolated)(call);
        });
        using var client = new GrpcTestClient(server.EndPoint);
        Assert.Equal(message, await MessageAsync(client, route, GoOwnAndOtherClient[kind]));
    }

    [Fact]
    public async Task Waiter_whose_quorum_has_been_down_gets_its_whole_time_again_when_that_returns()
    {
        var ttl = TimeSpan.FromMilliseconds(300);
        var waited = TimeSpan.Zero;
        var raft = new CoreMember().State;
        await using var server = await StartAsync(Rpcs.Put, async call =>
        {
            raft.Health.Links.Dialed(CoreMember.Second, isPortClosed: true);
            raft.Health.Links.Dialed(CoreMember.Third, isPortClosed: true);
            _member.Observe(raft);
            _member.SetOutage(Outage.NoLeader);
            call.Account!.Link.Renewed(ttl);
            var began = _clock.GetTimestamp();
            var ending = LeaseFollowing.EndAsync(_member, call, EtcdErrors.NoLeader, CancellationToken.None);

            raft.Health.Links.Responded(CoreMember.Third, raft.Now);
            _member.Observe(raft);
            await ending;
            waited = _clock.GetElapsedTime(began);
            await HandleAsync(call);
        });
        using var client = new GrpcTestClient(server.EndPoint);

        await MessageAsync(client, Rpcs.Put);

        Assert.True(waited > ttl, $"it left after {waited}");
    }

    [Fact]
    public async Task Plain_watch_in_an_outage_that_its_lease_outlasts_stays_although_the_renewals_move()
    {
        var (watching, healed) = (new TaskCompletionSource(), new TaskCompletionSource());
        await using var server = await StartAsync(Rpcs.Watch, async call =>
        {
            call.Account!.Link.Renewed(TimeSpan.FromHours(1));
            watching.SetResult();
            await healed.Task.WaitAsync(call.CancellationToken);
            await HandleAsync(call);
        });
        using var client = new GrpcTestClient(server.EndPoint);
        var watch = MessageAsync(client, Rpcs.Watch, GoOwnAndOtherClient[0]);
        await watching.Task;
        _clock.Jump(RedialPace.AgeMin);

        Assert.Equal(Elsewhere, await MessageAsync(client, Rpcs.LeaseGrant, GoOwnAndOtherClient[0]));
        _member.SetOutage(Outage.None);
        healed.SetResult();

        Assert.Equal(Handled, await watch);
    }

    [Fact]
    public async Task Renewal_at_a_removed_member_ends_without_an_election_timeout()
    {
        var calls = 0;
        var messages = await CallAsync(Rpcs.LeaseKeepAlive, async call =>
        {
            _member.Removed();
            var renewal = ++calls == 1 ? new TaskCompletionSource<bool>().Task : Task.FromResult(true);
            await _guard.AwaitRenewalAsync(renewal, call).WaitAsync(TimeSpan.FromSeconds(20));
            throw new GrpcStatusException(StatusCode.Aborted, Handled);
        });
        Assert.Equal(Elsewhere, messages[0]);
    }

    [Fact]
    public async Task Local_call_goes_elsewhere_only_if_its_token_is_newer_than_a_lagging_member()
    {
        _edge.Store.Apply(
            new AuthRequest.UserAdd("root", "", HasNoPassword: true),
            new AuthRequest.UserGrantRole("root", "root"),
            new AuthRequest.Enable());
        _edge.CatchUp();
        _member.SetOutage(Outage.Lagging);

        var applied = _edge.Node.AppliedIndex;
        Assert.Equal([Handled, Handled, Handled], await CallAsync(Rpcs.Snapshot, token: $"t.{applied}"));
        Assert.Equal([Elsewhere, NoLeader, Handled], await CallAsync(Rpcs.Snapshot, token: $"t.{applied + 1}"));
    }

    private static ValueTask HandleAsync(GrpcCall call) => throw new GrpcStatusException(StatusCode.Aborted, Handled);

    private static async Task<string?> MessageAsync(
        GrpcTestClient client, RpcRoute route, params (string, string)[] headers)
    {
        try
        {
            return (await client.CallAsync(route.Path, GrpcTestClient.Frame([]), headers: headers)).Message;
        }
        catch (HttpRequestException)
        {
            return Disconnected;
        }
    }

    /// <summary>Whether the call that follows one of this route arrives on another connection.</summary>
    private async Task<bool> DialsAgainAsync(
        RpcRoute route, (string, string)[] headers, LeaderRequirement? leader = null)
    {
        await using var server = await StartAsync(route, HandleAsync, leader);
        using var client = new GrpcTestClient(server.EndPoint);
        var first = await MessageAsync(client, Rpcs.Status);
        _clock.Jump(RedialPace.AgeMin);
        Assert.NotEqual(Disconnected, await MessageAsync(client, route, headers));
        return await MessageAsync(client, Rpcs.Status) != first;
    }

    private static ValueTask NameConnectionAsync(GrpcCall call)
        => throw new GrpcStatusException(StatusCode.Aborted, $"{call.Account!.Remote}");

    private async ValueTask RenewInIsolationAsync(GrpcCall call)
    {
        _member.SetOutage(Outage.Isolated);
        await _guard.AwaitRenewalAsync(new TaskCompletionSource<bool>().Task, call);
    }

    private GrpcHandler WatchInto(Outage outage) => async call =>
    {
        // A client that is still sending when its connection closes never sees the status.
        while (await call.ReadAsync())
        {
        }

        _member.SetOutage(outage);
        await Task.Delay(Timeout.Infinite, call.CancellationToken);
    };

    private Task<GrpcTestServer> StartAsync(RpcRoute route, GrpcHandler handler, LeaderRequirement? leader = null)
    {
        var grpc = new GrpcOptions { Leader = leader };
        var type = route == Rpcs.Watch ? GrpcMethodType.BidiStream : GrpcMethodType.Unary;
        var budgets = new ClientBudgets(ClientLimits.OfProcess(), new MetricRegistry(), NullLogger.Instance, _clock);
        GrpcMethodTable methods = null!;
        return GrpcTestServer.StartAsync(
            table => methods = table
                .Add(route, type, _guard.Wrap(route, handler))
                .Add(Rpcs.Status, GrpcMethodType.Unary, NameConnectionAsync)
                .Add(Rpcs.LeaseGrant, GrpcMethodType.Unary, RenewInIsolationAsync),
            options => options with { Grpc = grpc, Budgets = budgets },
            router => new JsonGateway(methods, grpc, "3.7.0", NullLoggerFactory.Instance).Map(router));
    }

    private async Task<List<string?>> CallAsync(RpcRoute route, GrpcHandler? handler = null, string? token = null)
    {
        await using var server = await StartAsync(route, handler ?? HandleAsync);
        using var client = new GrpcTestClient(server.EndPoint);
        var messages = new List<string?>();
        foreach (var own in GoOwnAndOtherClient)
        {
            var headers = token is null ? own : [.. own, ("token", token)];
            messages.Add(await MessageAsync(client, route, headers));
        }

        return messages;
    }

    private sealed class NoGuard : IGrpcGuard
    {
        public GrpcHandler Wrap(RpcRoute route, GrpcHandler handler) => handler;
    }
}
