using System.Diagnostics;
using ActorEtcd.Client;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Host.ServiceDiscovery;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.ServiceDiscovery;

public sealed class GoNamingSpec
{
    [Fact]
    public void Go_code_of_the_page_is_code_that_runs() => Assert.Contains(
        Repository.Read("docs/embedding/discovery.md").Split("```go")[1].Split("```")[0].Replace("\n", "\n\t"),
        Repository.Read("Specs/Processes/Host/ServiceDiscovery/naming.go"),
        StringComparison.Ordinal);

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
        builder.WebHost.ConfigureKestrel(static kestrel =>
            kestrel.ConfigureEndpointDefaults(static port => port.Protocols = HttpProtocols.Http2));
        await using var cart = builder.Build();
        cart.Run(static context =>
        {
            // A gRPC frame with the health response SERVING.
            context.Response.ContentType = "application/grpc";
            context.Response.AppendTrailer("grpc-status", "0");
            return context.Response.Body.WriteAsync(new byte[] { 0, 0, 0, 0, 2, 8, 1 }).AsTask();
        });
        await cart.StartAsync();
        await using var relay = new ChildProcess(new ProcessStartInfo(program), [url]);
        await relay.WaitForLineAsync("registered");

        await Poll.UntilAsync("our response through the relay", Application.WaitTimeout, async () =>
            await cart.Client("relay").GetStringAsync("http://relay") == "SERVING");
    }
}
