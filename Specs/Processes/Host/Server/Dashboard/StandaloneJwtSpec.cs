using ActorEtcd.Specs.Host.Server.Api.Access;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server.Dashboard;

/// <summary>The standalone dashboard knows no users, and a cluster refuses a revoked JWT with the same error as a merely older one.</summary>
public sealed class StandaloneJwtSpec(JwtMember member) : IClassFixture<JwtMember>
{
    [Fact]
    public async Task Viewer_with_an_outdated_token_must_sign_in_again_but_the_dashboards_own_user_does_so_itself()
    {
        await using var dashboard = await DashboardProcess.StartAsync($"127.0.0.1:{member.Port}", "--user", "u:pw");
        using var viewer = new DashboardClient(dashboard.Address);
        async Task<int> ChartsAsync(string? token) => (await viewer.PostAsync("api/charts", token)).Status;
        Assert.Equal((200, 200), (await ChartsAsync(member.UserToken), await ChartsAsync(token: null)));

        foreach (var (who, token) in member.RevokedTokens)
        {
            Assert.Equal((who, 401), (who, await ChartsAsync(token)));
            Assert.Equal((who, 401), (who, (await viewer.PostAsync("v3/watch", token, """{"create_request":{}}""")).Status));
        }

        await member.ChangeUsersAsync("role/add", """{"name":"new"}""");
        Assert.Equal((401, 200), (await ChartsAsync(member.UserToken), await ChartsAsync(token: null)));
    }
}
