using ActorEtcd.Client;
using ActorEtcd.Host.Member.Api;
using ActorEtcd.Host.Member.Embedding;
using ActorEtcd.Specs.Host.Member.Api;
using ActorEtcd.Specs.Host.Member.Hosting;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Host.Tools.GrpcProxy;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Member.Api;

public sealed class EndpointSyncSpec
{
    [Theory]
    [InlineData("http://a:1", "http://b:1,http://a:1,no url", "http://a:1,http://b:1")]
    [InlineData("https://a:1", "http://b:1,https://c:1", "https://a:1,https://c:1")]
    [InlineData("http://a:1", "http://localhost:1,http://0.0.0.0:1,http://[::1]:1,unix://s", "http://a:1")]
    [InlineData("localhost:1", "http://127.0.0.1:2", "localhost:1")]
    [InlineData("localhost:1", "http://localhost:1,http://127.0.0.1:2", "localhost:1,http://127.0.0.1:2")]
    [InlineData("localhost:1", "http://127.0.0.1:1", "localhost:1,http://127.0.0.1:1")]
    public void Advertised_urls_are_used_unless_they_drop_tls_or_mean_another_machine(
        string configured, string advertised, string expected)
    {
        var section = EmbeddedSettings.SectionOf(new EtcdOptions { Endpoints = configured }.ToHocon());
        var settings = RemoteHocon.Read(section)!;
        var endpoints = settings.EndpointsWith(advertised.Split(','), settings.Client.Endpoints);
        Assert.Equal(expected, string.Join(',', endpoints.Select(static endpoint => endpoint.Text)));
    }

    [Theory]
    [InlineData(ServerKind.ActorEtcd, false)]
    [InlineData(ServerKind.ActorEtcd, true)]
    [InlineData(ServerKind.Etcd, true)]
    public async Task Client_whose_configured_endpoint_is_gone_uses_an_advertised_one_only_in_its_cluster(
        ServerKind kind, bool hasAuth)
    {
        using var proxy = new TcpProxy(target: 0);
        using var other = new TcpProxy(target: 0);
        await using var server = await SingleServer.StartAsync(
            kind, GuardedServer.CheapHashes, "--advertise-client-urls", $"{proxy.Url},{other.Url}");
        await using var foreign = await SingleServer.StartAsync(ServerKind.ActorEtcd, GuardedServer.CheapHashes);
        if (hasAuth)
        {
            await GuardedServer.EnableWithUserAsync(server.Channel);
            await GuardedServer.EnableWithUserAsync(foreign.Channel);
        }

        var logins = await LoginsAsync();
        proxy.SwitchTo(server.Process.Settings.ClientPort);
        other.SwitchTo(foreign.Process.Settings.ClientPort);
        await using var client = await Instance.StartAsync(etcd =>
        {
            (etcd.Endpoints, etcd.Remote.SyncEndpoints) = (proxy.Url, true);
            (etcd.Remote.User, etcd.Remote.Password) = ("u", "pw");
            etcd.Remote.RequestTimeout = TimeSpan.FromMinutes(1);
        });
        await client.Etcd.PutAsync("own/a", "1");
        await TestHosts.UntilAsync("the first probe", () => client.Etcd.Health.IsHealthy);

        proxy.Cut();
        var read = client.Etcd.GetAsync("own/a");
        await TestHosts.UntilAsync("a second attempt", () => read.IsCompleted || other.Accepted > 1);
        other.SwitchTo(server.Process.Settings.ClientPort);

        Assert.Equal("1", await read);
        Assert.Equal(logins, await LoginsAsync());

        async Task<string[]> LoginsAsync() =>
        [
            .. (await ProxyProcess.GetAsync($"127.0.0.1:{foreign.Process.Settings.ClientPort}", "/metrics"))
                .Split('\n').Where(static line => line.Contains("\"Authenticate\"", StringComparison.Ordinal)),
        ];
    }
}
