using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Specs.Host.Member.AkkaPersistence;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;
using Rpc = ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Specs.Processes.Host.Member.AkkaPersistence;

public sealed class RemotePluginSpec(RemoteFixture fixture) : PluginContract(fixture), IClassFixture<RemoteFixture>;

public sealed class RemoteEtcdPluginSpec(RemoteEtcdFixture fixture) : PluginContract(fixture), IClassFixture<RemoteEtcdFixture>;

public sealed class FullEtcdPluginSpec(RemoteEtcdFixture fixture) : IClassFixture<RemoteEtcdFixture>
{
    [Fact]
    public async Task Write_without_tags_fails_under_the_space_alarm()
    {
        var channel = fixture.Server!.Channel;
        var member = (await channel.UntilDoneAsync(EtcdMethods.Status, new Rpc.StatusRequest())).Header.MemberId;
        await channel.UntilDoneAsync(
            EtcdMethods.Alarm, new Rpc.AlarmRequest { Action = Rpc.AlarmRequest.Types.AlarmAction.Activate, MemberID = member, Alarm = Rpc.AlarmType.Nospace });
        var store = new FaultyStore(fixture.System, FaultyStore.NewSettings());

        var failure = await Assert.ThrowsAsync<EtcdException>(() => store.WriteAsync(PluginClient.Atomic("p", 1, "a")));

        Assert.Equal((EtcdError.NoSpace, string.Empty), (failure.Error, await store.EventsAsync("p")));
    }
}

public class RemoteFixture : PluginFixture
{
    internal SingleServer? Server { get; private set; }

    protected virtual ServerKind Kind => ServerKind.ActorEtcd;

    protected override async Task<string> StartStoreAsync()
    {
        Server = await SingleServer.StartAsync(Kind);
        return $"akka.etcd.endpoints = \"{Server.Process.Settings.ClientUrl}\"";
    }

    protected override Task StopStoreAsync() => Server?.DisposeAsync().AsTask() ?? Task.CompletedTask;
}

public sealed class RemoteEtcdFixture : RemoteFixture
{
    protected override ServerKind Kind => ServerKind.Etcd;
}
