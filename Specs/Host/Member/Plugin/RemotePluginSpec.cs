using ActorEtcd.Specs.TestKit;
using Xunit;

namespace ActorEtcd.Specs.Plugin;

[Trait("Category", "Processes")]
public sealed class RemotePluginSpec(RemoteFixture fixture) : PluginContract(fixture), IClassFixture<RemoteFixture>;

[Trait("Category", "Processes")]
public sealed class RemoteEtcdPluginSpec(RemoteEtcdFixture fixture) : PluginContract(fixture), IClassFixture<RemoteEtcdFixture>;

public class RemoteFixture : PluginFixture
{
    private SingleServer? _server;

    protected virtual ServerKind Kind => ServerKind.ActorEtcd;

    protected override async Task<string> StartStoreAsync()
    {
        _server = await SingleServer.StartAsync(Kind);
        return $"akka.etcd.endpoints = \"{_server.Process.Settings.ClientUrl}\"";
    }

    protected override Task StopStoreAsync() => _server?.DisposeAsync().AsTask() ?? Task.CompletedTask;
}

public sealed class RemoteEtcdFixture : RemoteFixture
{
    protected override ServerKind Kind => ServerKind.Etcd;
}
