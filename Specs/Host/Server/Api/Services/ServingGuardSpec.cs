using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Api.Services;
using ActorEtcd.Messages;
using ActorEtcd.Raft;
using ActorEtcd.Specs.Actors.Client;
using ActorEtcd.Specs.Actors.Raft;
using ActorEtcd.Specs.Host.Server.Api.Grpc;
using Akka.Actor;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Api.Services;

/// <summary>What each kind of client gets from a member that cannot serve.</summary>
public sealed class ServingGuardSpec
{
    private const string Elsewhere = "there is no connection available";
    private const string NoLeader = "etcdserver: no leader";
    private const string Handled = "handled";

    private static readonly (string, string)[][] GoOwnAndOtherClient =
        [[("client-api-version", "3.7"), ("user-agent", "grpc-go/1.70")], [("fails-over", "true")], []];

    private readonly EdgeNode _edge = new(ActorRefs.Nobody, static settings => settings with
    {
        AuthTokens = new SimpleTokens(TimeSpan.FromMinutes(5), TimeProvider.System),
        Raft = settings.Raft with { ElectionTimeout = TimeSpan.FromMinutes(10) },
    });

    private readonly ServingTracker _member;
    private readonly ServingGuard _guard;

    public ServingGuardSpec()
    {
        var node = _edge.Node;
        _member = node.Serving.CatchingUp();
        _member.Published();
        _guard = new ServingGuard(node, new NoGuard());
    }

    [Fact]
    public async Task Write_at_a_suspect_member_is_refused_only_if_its_client_fails_over()
    {
        _member.SetOutage(Outage.None, suspected: Outage.Lagging);
        Assert.Equal([Elsewhere, NoLeader, Handled], await CallAsync(Rpcs.Put));
    }

    [Fact]
    public async Task Outage_refuses_every_write_and_no_snapshot()
    {
        _member.SetOutage(Outage.Lagging);
        Assert.Equal([Elsewhere, NoLeader, NoLeader], await CallAsync(Rpcs.Put));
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
        Assert.Equal([Elsewhere, NoLeader, EtcdErrors.NoSpace.Message], await CallAsync(Rpcs.Put));
        Assert.Equal([Handled, Handled, Handled], await CallAsync(Rpcs.DeleteRange));
    }

    [Fact]
    public async Task Renewal_that_is_pending_when_an_outage_begins_ends_its_stream()
    {
        var messages = await CallAsync(Rpcs.LeaseKeepAlive, async call =>
        {
            _member.SetOutage(Outage.None);
            var waiting = _guard.AwaitRenewalAsync(new TaskCompletionSource<bool>().Task, call);
            _member.SetOutage(Outage.Isolated);
            await waiting;
        });
        Assert.Equal([Elsewhere, NoLeader, NoLeader], messages);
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

    private async Task<List<string?>> CallAsync(Route route, GrpcHandler? handler = null, string? token = null)
    {
        handler ??= static _ => throw new GrpcStatusException(StatusCode.Aborted, Handled);
        await using var server = await GrpcTestServer.StartAsync(
            table => table.Add(route, GrpcMethodType.Unary, _guard.Wrap(route, handler)));
        using var client = new GrpcTestClient(server.EndPoint);
        var messages = new List<string?>();
        foreach (var own in GoOwnAndOtherClient)
        {
            var headers = token is null ? own : [.. own, ("token", token)];
            messages.Add((await client.CallAsync(route.Path, GrpcTestClient.Frame([]), headers: headers)).Message);
        }

        return messages;
    }

    private sealed class NoGuard : IGrpcGuard
    {
        public GrpcHandler Wrap(Route route, GrpcHandler handler) => handler;
    }
}
