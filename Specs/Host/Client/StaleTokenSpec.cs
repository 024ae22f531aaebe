using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Member.Arbiter;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Server.Api.Grpc;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Client;

/// <summary>An etcd that was wiped or restored does not refuse an old simple token, but holds its request.</summary>
public sealed class StaleTokenSpec
{
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(30);

    private Task _loginGate = Task.CompletedTask;
    private int _logins;

    [Theory]
    [InlineData((int)StatusCode.DeadlineExceeded)]
    [InlineData((int)StatusCode.Canceled)]
    public async Task Client_without_a_response_logs_in_again_and_no_call_waits_for_that(int code)
    {
        await using var server = await ServeAsync();
        await using var client = ClientOf(server.EndPoint.Port);
        Assert.Equal("token.1", await TokenAsync(client));
        var login = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _loginGate = login.Task;

        var failure = await FailWriteAsync(client, (StatusCode)code);
        Assert.False(failure.IsTransient);
        Assert.Equal("token.1", await TokenAsync(client));
        login.SetResult();
        await Poll.UntilAsync("a new token", Within, async () => await TokenAsync(client) == "token.2");
    }

    [Fact]
    public async Task Client_logs_in_again_after_an_outage_but_not_after_a_broken_connection()
    {
        await using var server = await ServeAsync();
        using var proxy = new TcpProxy(server.EndPoint.Port);
        await using var client = ClientOf(proxy.Port);
        await FailWriteAsync(client, StatusCode.Unavailable);
        Assert.Equal("token.1", await TokenAsync(client));

        await FailWriteAsync(client, StatusCode.Unavailable);
        proxy.Cut();
        var accepted = proxy.Accepted;
        var token = TokenAsync(client);
        await Poll.UntilAsync("a failed attempt", Within, () => Task.FromResult(proxy.Accepted > accepted + 1));
        proxy.Heal();
        Assert.Equal("token.2", await token);
    }

    [Fact]
    public async Task Arbiter_endpoint_without_a_response_logs_in_again()
    {
        using var dir = new TempDir();
        await using var server = await ServeAsync();
        Dictionary<string, string> flags = new()
        {
            ["arbiter"] = $"http://{server.EndPoint}/pairs",
            ["arbiter-user"] = "pair",
            ["arbiter-password-file"] = Path.Combine(dir.Path, "password"),
        };
        await File.WriteAllTextAsync(flags["arbiter-password-file"], "secret");
        var settings = ArbiterSettings.Read("--", name => flags.GetValueOrDefault(name, ""), hasPreVote: true, [])!;
        using var endpoint = new ArbiterEndpoint(settings.Endpoints[0], settings, Within);

        await Assert.ThrowsAsync<GrpcCallException>(CallAsync);
        await CallAsync();
        await CallAsync();
        Assert.Equal(2, _logins);

        Task CallAsync() => Task.Run(() => endpoint.Call(EtcdMethods.Range, new RangeRequest()));
    }

    private static ClusterClient ClientOf(int port) => ClusterClient.Create(
        new() { Endpoints = [ClientEndpoint.Parse($"127.0.0.1:{port}")], DialTimeout = Within, User = "app" });

    private static Task<string> TokenAsync(ClusterClient client) => client
        .AttemptAsync(
            static (_, metadata) => Task.FromResult(metadata!.Single(static entry => entry.Key == "token").Value),
            isIdempotent: true,
            CancellationToken.None)
        .WaitAsync(Within);

    private static Task<ClientRpcException> FailWriteAsync(ClusterClient client, StatusCode code) =>
        Assert.ThrowsAsync<ClientRpcException>(() => client.AttemptAsync<bool>(
            (_, _) => throw new GrpcCallException(code, "no response"), isIdempotent: false, CancellationToken.None));

    private Task<GrpcTestServer> ServeAsync() => GrpcTestServer.StartAsync(table => table
        .Unary("etcdserverpb.Auth", "Authenticate", AuthenticateRequest.Parser, async (_, _) =>
        {
            await _loginGate;
            return new AuthenticateResponse { Token = $"token.{Interlocked.Increment(ref _logins)}" };
        })
        .Unary("etcdserverpb.KV", "Range", RangeRequest.Parser, (_, _) => _logins > 1
            ? ValueTask.FromResult(new RangeResponse())
            : throw new GrpcStatusException(StatusCode.DeadlineExceeded, "context deadline exceeded")));
}
