using System.Net;
using System.Net.Sockets;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Server.Api.Grpc;
using ActorEtcd.Specs.Host.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Client;

/// <summary>Retries and timeouts of the client behind etcdctl, discovery and remote applications.</summary>
public sealed class ClusterClientSpec
{
    private const string OldRevision = "etcdserver: revision of auth store is old";

    private static readonly TimeSpan Within = TimeSpan.FromSeconds(60);

    private int _puts;

    [Theory]
    [InlineData(null, false)]
    [InlineData(null, true)]
    [InlineData("root", false)]
    public async Task Write_that_loses_to_a_change_of_roles_is_sent_again(string? user, bool isLongRunning)
    {
        await using GrpcTestServer server = await ServeAsync(refusals: 3);
        await using ClusterClient client = await ClusterClient.OpenAsync(OptionsFor(server.EndPoint.ToString()) with { User = user });
        await (isLongRunning
            ? client.RetryWithinAsync(EtcdMethods.Put, new PutRequest(), isIdempotent: false, Within, CancellationToken.None)
            : client.CallAsync(EtcdMethods.Put, new PutRequest(), Within));
        Assert.Equal(4, _puts);
    }

    [Fact]
    public async Task Write_with_a_given_token_of_an_old_revision_fails_at_once()
    {
        await using GrpcTestServer server = await ServeAsync(refusals: 3);
        await using ClusterClient client = await ClusterClient.OpenAsync(OptionsFor(server.EndPoint.ToString()) with { Token = "given" });
        var refusal = await Assert.ThrowsAsync<ClientRpcException>(() => client.CallAsync(EtcdMethods.Put, new PutRequest(), Within));
        Assert.Equal((OldRevision, 1), (refusal.Detail, _puts));
    }

    [Theory]
    [InlineData(true, null)]
    [InlineData(true, "root")]
    [InlineData(false, "root")]
    public async Task Dial_timeout_of_zero_is_no_limit(bool isBlocking, string? user)
    {
        await using GrpcTestServer server = await ServeAsync(refusals: 0);
        var options = OptionsFor($"localhost:{server.EndPoint.Port}") with { DialTimeout = TimeSpan.Zero, IsBlocking = isBlocking, User = user };
        await using ClusterClient client = await Task.Run(() => ClusterClient.OpenAsync(options)).WaitAsync(Within);
        await Task.Run(() => client.CallAsync(EtcdMethods.Put, new PutRequest())).WaitAsync(Within);
        Assert.Equal(1, _puts);
    }

    [Fact]
    public async Task Silent_endpoint_does_not_hide_the_next_one_without_a_dial_timeout()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        await using GrpcTestServer server = await ServeAsync(refusals: 0);
        await using var client = ClusterClient.Create(OptionsFor($"{silent.LocalEndpoint}", $"{server.EndPoint}") with { DialTimeout = TimeSpan.Zero });
        await client.CallAsync(EtcdMethods.Put, new PutRequest()).WaitAsync(Within);
        Assert.Equal(1, _puts);
    }

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("localhost")]
    public async Task Blocking_call_to_a_frozen_tls_server_times_out(string host)
    {
        using var frozen = new TcpListener(IPAddress.Loopback, 0);
        frozen.Start();
        var options = OptionsFor($"https://{host}:{((IPEndPoint)frozen.LocalEndpoint).Port}");
        options = options with { IsBlocking = true, DialTimeout = TimeSpan.FromSeconds(1) };
        await using var client = ClusterClient.Create(options);
        var call = Task.Run(() => client.CallAsync(EtcdMethods.Put, new PutRequest()));
        var failure = await Assert.ThrowsAsync<ClientRpcException>(() => call.WaitAsync(Within));
        Assert.EndsWith(": timed out", failure.Cause, StringComparison.Ordinal);
    }

    private static ClusterClientOptions OptionsFor(params string[] endpoints) => new() { Endpoints = [.. endpoints.Select(ClientEndpoint.Parse)], DialTimeout = Within };

    private Task<GrpcTestServer> ServeAsync(int refusals) => GrpcTestServer.StartAsync(table => table
        .Unary("etcdserverpb.Auth", "Authenticate", AuthenticateRequest.Parser, static (_, _) => ValueTask.FromResult(new AuthenticateResponse { Token = "new" }))
        .Unary("etcdserverpb.KV", "Put", PutRequest.Parser, (_, _) => Interlocked.Increment(ref _puts) > refusals
            ? ValueTask.FromResult(new PutResponse())
            : throw new GrpcStatusException(StatusCode.InvalidArgument, OldRevision)));
}
