using ActorEtcd.Client;
using ActorEtcd.Specs.Host.Member.Embedding;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorEtcd.Specs.Host.Member.Api;

/// <summary>One instance of an application on Akka.Hosting, with a node or a client.</summary>
internal sealed class Instance(IHost host) : IAsyncDisposable
{
    // Long enough for a machine that stalls.
    private const string Defaults = """
        akka {
          loglevel = WARNING
          stdout-loglevel = OFF
          etcd.remote { connect-timeout = 30s, request-timeout = 90s }
          etcd.coordination { heartbeat-timeout = 10m, heartbeat-interval = 1m, lease-operation-timeout = 60s }
        }
        """;

    public ActorSystem System { get; } = host.Services.GetRequiredService<ActorSystem>();

    public Etcd Etcd => Etcd.Get(System);

    public static Task<Instance> ConnectAsync(params string[] endpoints) => StartAsync(etcd => etcd.Endpoints = string.Join(',', endpoints));

    public static async Task<Instance> StartAsync(Action<EtcdOptions> configure)
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddAkka($"app-{Guid.NewGuid():N}", akka => akka
            .ConfigureLoggers(static loggers => loggers.ClearLoggers().AddLoggerFactory())
            .AddHocon(Defaults, HoconAddMode.Prepend)
            .WithEtcd(configure));
        var host = builder.Build();
        await host.StartAsync();
        return new Instance(host);
    }

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync();
        host.Dispose();
    }
}

internal static class WatchReading
{
    /// <summary>Reads one event, and ends the watch.</summary>
    public static Task<EtcdEvent> NextAsync(this IAsyncEnumerable<EtcdEvent> watch) => watch.FirstAsync().AsTask().WaitAsync(Application.WaitTimeout);

    public static async Task<EtcdEvent> NextAsync(this IAsyncEnumerator<EtcdEvent> watch)
        => await watch.MoveNextAsync().AsTask().WaitAsync(Application.WaitTimeout) ? watch.Current : throw new InvalidOperationException("the watch ended");
}
