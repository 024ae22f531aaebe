using ActorEtcd.Client;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Support;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorEtcd.Specs.Host.Member.Hosting;

/// <summary>Applications on the generic host.</summary>
internal static class TestHosts
{
    private const string Defaults = """
        akka { loglevel = OFF, stdout-loglevel = OFF, coordinated-shutdown.default-phase-timeout = 60s }
        """;

    public static HostApplicationBuilder NewBuilder() => Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());

    /// <summary>An application with a node that is alone in its cluster.</summary>
    public static HostApplicationBuilder WithNode(TempDir data, Action<AkkaConfigurationBuilder>? configure = null)
    {
        var builder = NewBuilder();
        builder.Services.AddEtcd().AddAkka("Web-Shop", akka =>
        {
            akka.AddHocon(Defaults, HoconAddMode.Prepend).WithEtcd(etcd => etcd.DataDirectory = data.Path);
            configure?.Invoke(akka);
        });
        return builder;
    }

    /// <summary>Starts the host, runs the test, and stops the host.</summary>
    public static async Task RunAsync(this HostApplicationBuilder builder, Func<IServiceProvider, Task>? test = null)
    {
        using var host = builder.Build();
        await host.StartAsync();
        try
        {
            await (test?.Invoke(host.Services) ?? Task.CompletedTask).WaitAsync(2 * Application.WaitTimeout);
        }
        finally
        {
            await host.StopAsync();
        }
    }

    public static Task UntilAsync(string what, Func<bool> condition) => Poll.UntilAsync(what, Application.WaitTimeout, () => Task.FromResult(condition()));

    /// <summary>Compacts all history, including the latest change so far.</summary>
    public static async Task CompactAllAsync(this Etcd etcd)
    {
        var revision = await etcd.PutAsync("unrelated", string.Empty);
        await (await etcd.Node).CompactAsync(new CompactionRequest(revision));
    }
}
