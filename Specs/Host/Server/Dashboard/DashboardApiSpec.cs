using System.Net.WebSockets;
using System.Text;
using ActorEtcd.Specs.Host.Server.Api.Access;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Dashboard;

/// <summary>What the dashboard's pages get from their server.</summary>
public sealed class DashboardApiSpec(GuardedMember member) : IClassFixture<GuardedMember>
{
    [Fact]
    public async Task Lease_with_a_negative_id_is_listed()
    {
        await member.SendAsync("POST", "/v3/lease/grant", member.RootToken, """{"ID":-5,"TTL":3600}""");
        var (_, page) = await member.SendAsync("POST", "/dashboard/api/leases", member.RootToken, "{}");
        Assert.StartsWith("""{"total":2,"leases":[{"ID":"-5",""", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Watch_over_a_websocket_has_the_permissions_of_its_token_and_never_those_of_a_cookie()
    {
        string own = $"http://127.0.0.1:{member.Port}";
        Assert.Matches("""created":true}}$""", await WatchAsync(own, member.RootToken, cookie: "of-another-site"));
        Assert.Contains("permission denied", await WatchAsync(own, member.UserToken), StringComparison.Ordinal);
        Assert.Contains("user name is empty", await WatchAsync(own, null, member.RootToken), StringComparison.Ordinal);
    }

    [Fact]
    public Task Websocket_that_names_no_origin_is_refused()
        => Assert.ThrowsAsync<WebSocketException>(() => WatchAsync(origin: null, member.RootToken));

    /// <returns>The first message of a watch on the key "secret".</returns>
    private async Task<string> WatchAsync(string? origin, string? token, string? cookie = null)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Origin", origin);
        socket.Options.SetRequestHeader("Cookie", cookie is null ? null : $"token={cookie}");
        if (token is not null)
        {
            socket.Options.AddSubProtocol("Bearer");
            socket.Options.AddSubProtocol(token);
        }

        await socket.ConnectAsync(new Uri($"ws://127.0.0.1:{member.Port}/dashboard/v3/watch"), deadline.Token);
        byte[] request = """{"create_request":{"key":"c2VjcmV0"}}"""u8.ToArray();
        await socket.SendAsync(request, WebSocketMessageType.Text, endOfMessage: true, deadline.Token);
        byte[] message = new byte[4096];
        return Encoding.UTF8.GetString(message, 0, (await socket.ReceiveAsync(message, deadline.Token)).Count);
    }
}
