using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server.Api.Services;

public sealed class WatchServiceSpec(ServerFixture fixture) : IClassFixture<ServerFixture>
{
    [Fact]
    public async Task Watch_whose_client_has_sent_its_last_request_still_gets_events()
    {
        ByteString key = ByteString.CopyFromUtf8("half-closed");
        await using var watch = fixture.Server.Channel.Duplex(EtcdMethods.Watch);
        await watch.WriteAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = key } });
        await watch.CompleteRequestsAsync();
        Assert.True((await watch.ReadAsync()).Created);

        await fixture.Server.Channel.UnaryAsync(EtcdMethods.Put, new PutRequest { Key = key });

        Assert.Equal(key, Assert.Single((await watch.ReadAsync()).Events).Kv.Key);
    }
}
