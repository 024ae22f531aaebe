using ActorEtcd.Client;
using ActorEtcd.Specs.Host.Member.Api;
using ActorEtcd.Specs.Processes.Host.Tools.GrpcProxy;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Member.Api;

public sealed class ProxiedClientSpec
{
    [Fact]
    public async Task Write_whose_response_exceeds_the_limit_of_the_proxy_may_have_been_applied()
    {
        await using var server = await SingleServer.StartAsync(ServerKind.ActorEtcd);
        await using var proxy = await ProxyProcess.StartAsync(
            ServerKind.ActorEtcd, server.Process.Endpoint, "--max-recv-bytes=10000");
        await using var client = await Instance.ConnectAsync($"http://{proxy.Endpoint}");
        var etcd = client.Etcd;
        await etcd.PutAsync("large", new byte[20_000]);

        var write = await Assert.ThrowsAsync<EtcdException>(
            () => etcd.Transaction().ThenPut("applied", "yes").ThenGet("large").CommitAsync());
        var read = await Assert.ThrowsAsync<EtcdException>(() => etcd.GetAsync("large"));

        Assert.Equal("yes", await etcd.GetAsync("applied"));
        Assert.Equal((EtcdError.RequestTooLarge, true), (write.Error, write.MayHaveBeenApplied));
        Assert.Equal((EtcdError.RequestTooLarge, false), (read.Error, read.MayHaveBeenApplied));
    }
}
