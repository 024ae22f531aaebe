using System.Diagnostics;
using ActorEtcd.Client;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Host.ServiceDiscovery;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.ServiceDiscovery;

public sealed class GoNamingSpec
{
    [LongFact]
    public async Task Go_service_and_ours_find_each_other()
    {
        using TempDir data = new(), output = new();
        var program = Path.Combine(output.Path, "relay");
        await using var build = new ChildProcess(
            new ProcessStartInfo(Path.Combine(Repository.Root, "Specs/Processes/Conformance/ClientLibraries/go.sh")),
            ["build", "-o", program, Path.Combine(Repository.Root, "Specs/Processes/Host/ServiceDiscovery/naming.go")]);
        Assert.True(await build.ExitCodeAsync(TimeSpan.FromMinutes(10)) == 0, build.Log);

        var (builder, url) = (WebHosts.NewBuilder(), $"http://127.0.0.1:{FreePorts.Next()}");
        builder.Services.AddEtcd(etcd => (etcd.DataDirectory, etcd.ClientUrls) = (data.Path, url))
            .AddEtcdServiceRegistration("cart").AddEtcdServiceDiscovery().AddHttpClient("relay").AddServiceDiscovery();
        await using var cart = await builder.ServeAsync("hello");
        await using var relay = new ChildProcess(new ProcessStartInfo(program), [url]);
        await relay.WaitForLineAsync("registered");

        await Poll.UntilAsync("our response through the relay", Application.WaitTimeout, async () =>
            await cart.Client("relay").GetStringAsync("http://relay") == "hello");
    }
}
