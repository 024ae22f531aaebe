using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Server.Api.Grpc;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Api.Grpc;

/// <summary>etcd's Go client repeats any call after DeadlineExceeded or Canceled, so no write may get them.</summary>
public sealed class InterruptedWriteSpec
{
    [Fact]
    public async Task Write_that_reaches_its_deadline_times_out_as_in_etcd()
    {
        var never = new TaskCompletionSource<bool>();
        var reply = await PutAsync("20m", async call => await call.WithinDeadline(new ValueTask<bool>(never.Task)));
        Assert.Equal(("14", "etcdserver: request timed out"), (reply.Status, reply.Message));
    }

    [Theory]
    [InlineData((int)StatusCode.Canceled)]
    [InlineData((int)StatusCode.DeadlineExceeded)]
    public async Task Write_that_is_interrupted_behind_a_proxy_before_its_deadline_has_the_code_unknown(int code)
    {
        var reply = await PutAsync("1H", _ => throw new GrpcStatusException((StatusCode)code, "upstream"));
        Assert.Equal(("2", "upstream"), (reply.Status, reply.Message));
    }

    private static async Task<GrpcReply> PutAsync(string timeout, GrpcHandler handler)
    {
        await using var server = await GrpcTestServer.StartAsync(
            table => table.Add(Rpcs.Put, GrpcMethodType.Unary, handler));
        using var client = new GrpcTestClient(server.EndPoint);
        return await client.CallAsync(Rpcs.Put.Path, GrpcTestClient.Frame([]), headers: ("grpc-timeout", timeout));
    }
}
