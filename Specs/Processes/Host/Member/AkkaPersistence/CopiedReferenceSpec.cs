using ActorEtcd.Client;
using ActorEtcd.Specs.Host.Member.AkkaPersistence;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using static ActorEtcd.Specs.Host.Member.AkkaPersistence.PluginClient;

namespace ActorEtcd.Specs.Processes.Host.Member.AkkaPersistence;

/// <summary>Copies of actor references by another actor system than the one that wrote them.</summary>
public sealed class CopiedReferenceSpec : IAsyncLifetime
{
    private readonly List<IHost> _hosts = [];
    private SingleServer _server = null!;

    public async Task InitializeAsync() => _server = await SingleServer.StartAsync(ServerKind.Etcd);

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_hosts.Select(static host => host.StopAsync()));
        _hosts.ForEach(static host => host.Dispose());
        await _server.DisposeAsync();
    }

    [Theory]
    [InlineData(true, "app", false, "event")]
    [InlineData(false, "tool", false, "snapshot")]
    [InlineData(false, "app", true, "snapshot")]
    [InlineData(false, "tool", true, "event")]
    public async Task Reference_that_the_copying_system_changes_is_refused_before_any_write(bool appIsRemote, string name, bool isRemote, string kind)
    {
        var app = await StartAsync("app", appIsRemote);
        var (source, payload) = (new PluginClient(app), new Subscribed([app.ActorOf(Props.Empty)]));
        await source.WriteAsync(Atomic("p", 1, "a"));
        await (kind == "event" ? (Task)source.WriteAsync(Atomic("p", 2, payload)) : source.SaveAsync("p", 2, payload));

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => CopyAsync(name, isRemote));

        Assert.StartsWith($"{kind} 2 of p has an actor reference", refusal.Message, StringComparison.Ordinal);
        Assert.Empty(await new PluginClient(app, "copy").EventsAsync("p"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Reference_copied_by_a_system_like_the_application_is_preserved(bool isRemote)
    {
        var app = await StartAsync("app", isRemote);
        var actor = app.ActorOf(Props.Empty, "subscriber");
        await new PluginClient(app).WriteAsync(Atomic("p", 1, new Subscribed([actor, ActorRefs.Nobody])));
        await CopyAsync("app", isRemote);
        Assert.Equal([actor, ActorRefs.Nobody], Assert.IsType<Subscribed>((await new PluginClient(app, "copy").ReplayAsync("p")).Events[0].Payload).Actors);
    }

    private async Task CopyAsync(string name, bool isRemote) => await EtcdPersistence.CopyAsync(
        await StartAsync(name, isRemote), new JournalCopyOptions { From = PersistencePlugins.Named("etcd"), To = PersistencePlugins.Named("copy") });

    private async Task<ActorSystem> StartAsync(string name, bool isRemote)
    {
        var host = new HostBuilder().ConfigureServices(services => services.AddAkka(name, akka => (isRemote ? akka.WithRemoting("127.0.0.1", 0) : akka)
            .WithEtcd(etcd => etcd.Endpoints = $"{_server.Process.Settings.ClientUrl}")
            .WithEtcdPersistence()
            .WithEtcdPersistence(new EtcdJournalOptions(isDefaultPlugin: false, "copy"), new EtcdSnapshotOptions(isDefaultPlugin: false, "copy")))).Build();
        _hosts.Add(host);
        await host.StartAsync();
        return host.Services.GetRequiredService<ActorSystem>();
    }

    public sealed record Subscribed(IList<IActorRef> Actors);
}
