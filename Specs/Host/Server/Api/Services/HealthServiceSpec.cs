using ActorEtcd.Host.Protos.Health;
using ActorEtcd.Host.Server.Api.Services;
using ActorEtcd.Raft.Health;
using ActorEtcd.Raft.Serving;
using ActorEtcd.Specs.Actors.Raft;
using ActorEtcd.Specs.Host.Server.Api.Grpc;
using Google.Protobuf;
using Xunit;
using ServingStatus = ActorEtcd.Host.Protos.Health.HealthCheckResponse.Types.ServingStatus;

namespace ActorEtcd.Specs.Host.Server.Api.Services;

public sealed class HealthServiceSpec
{
    private const string Service = "/grpc.health.v1.Health/";

    [Fact]
    public async Task Check_knows_the_server_as_a_whole_only()
    {
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(new HealthService(ServingTrackers.Serving()).Register);
        using var client = new GrpcTestClient(server.EndPoint);

        GrpcReply whole = await client.CallAsync(Service + "Check", GrpcTestClient.Frame([]));
        GrpcReply part = await client.CallAsync(Service + "Check", Named("etcdserverpb.KV"));
        GrpcReply list = await client.CallAsync(Service + "List", GrpcTestClient.Frame([]));

        Assert.Equal(ServingStatus.Serving, StatusOf(whole.Frames[0].Bytes));
        Assert.Equal(("5", "unknown service"), (part.Status, part.Message));
        Assert.Equal(
            ServingStatus.Serving, HealthListResponse.Parser.ParseFrom(list.Frames[0].Bytes).Statuses[""].Status);
    }

    [Theory]
    [InlineData("", (int)ServingStatus.Serving)]
    [InlineData("etcdserverpb.KV", (int)ServingStatus.ServiceUnknown)]
    public async Task Watch_reports_the_status_and_stays_open(string name, int expected)
    {
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(new HealthService(ServingTrackers.Serving()).Register);
        using var client = new GrpcTestClient(server.EndPoint);
        using GrpcTestStream stream = await client.OpenAsync(Service + "Watch");

        await stream.SendRawAsync(Named(name));

        Assert.Equal((ServingStatus)expected, StatusOf((await stream.ReceiveAsync())!));
    }

    [Fact]
    public async Task Member_that_catches_up_is_not_serving_and_a_watch_reports_the_change()
    {
        ServingTracker member = new ServingTracker().CatchingUp();
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(new HealthService(member).Register);
        using var client = new GrpcTestClient(server.EndPoint);
        using GrpcTestStream stream = await client.OpenAsync(Service + "Watch");
        await stream.SendRawAsync(Named(string.Empty));
        Assert.Equal(ServingStatus.NotServing, StatusOf((await stream.ReceiveAsync())!));
        Assert.Equal(ServingStatus.NotServing, StatusOf((await client.CallAsync(Service + "Check", GrpcTestClient.Frame([]))).Frames[0].Bytes));

        member.Published();

        Assert.Equal(ServingStatus.Serving, StatusOf((await stream.ReceiveAsync())!));
    }

    [Fact]
    public async Task Member_with_an_outage_is_not_serving_until_it_ends()
    {
        ServingTracker member = ServingTrackers.Serving();
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(new HealthService(member).Register);
        using var client = new GrpcTestClient(server.EndPoint);
        using GrpcTestStream stream = await client.OpenAsync(Service + "Watch");
        await stream.SendRawAsync(Named(string.Empty));
        Assert.Equal(ServingStatus.Serving, StatusOf((await stream.ReceiveAsync())!));
        member.SetOutage(Outage.Isolated);
        Assert.Equal(ServingStatus.NotServing, StatusOf((await stream.ReceiveAsync())!));
        member.SetOutage(Outage.None);
        Assert.Equal(ServingStatus.Serving, StatusOf((await stream.ReceiveAsync())!));
    }

    private static byte[] Named(string service)
        => GrpcTestClient.Frame(new HealthCheckRequest { Service = service }.ToByteArray());

    private static ServingStatus StatusOf(byte[] response) => HealthCheckResponse.Parser.ParseFrom(response).Status;
}
