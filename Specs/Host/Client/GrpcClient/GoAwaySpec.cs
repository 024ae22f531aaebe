using System.Net.NetworkInformation;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Server.Api.Grpc;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Client.GrpcClient;

/// <summary>Writes of our own client while the server that it is connected to drains.</summary>
public sealed class GoAwaySpec
{
    private const long Held = 1;

    private static readonly TimeSpan Timeout = GrpcTestClient.WaitTimeout;

    private readonly TaskCompletionSource _entered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Fact]
    public async Task Write_in_flight_completes_while_new_writes_move_to_another_server()
    {
        await using GrpcTestServer first = await StartAsync(id: 1);
        await using GrpcTestServer second = await StartAsync(id: 2);
        await using ClusterClient client = await ClusterClient.OpenAsync(OptionsFor(first, second));
        Task<ulong> held = PutAsync(client, Held);
        await _entered.Task.WaitAsync(Timeout);

        Task stopping = first.StopAsync(Timeout);
        while (await PutAsync(client) == 1)
        {
            Assert.False(stopping.IsCompleted);
        }

        _released.SetResult();
        Assert.Equal(1UL, await held);
        await stopping;
    }

    [Fact]
    public async Task Write_behind_the_final_goaway_is_retried_on_another_server()
    {
        await using GrpcTestServer first = await StartAsync(id: 1);
        await using GrpcTestServer second = await StartAsync(id: 2);

        // A blocking client reads only during a call, so it sends its next write before it sees either GOAWAY.
        await using ClusterClient client = await ClusterClient.OpenAsync(OptionsFor(first, second) with { IsBlocking = true });
        Assert.Equal(1UL, await PutAsync(client));
        Task stopping = first.StopAsync(Timeout);
        await Poll.UntilAsync("the server to half-close", Timeout, () => Task.FromResult(HasHalfClosed(first)));

        Assert.Equal(2UL, await PutAsync(client));
        await stopping;
    }

    private static bool HasHalfClosed(GrpcTestServer server) => IPGlobalProperties.GetIPGlobalProperties()
        .GetActiveTcpConnections()
        .Any(connection => connection.RemoteEndPoint.Port == server.EndPoint.Port && connection.State == TcpState.CloseWait);

    private static ClusterClientOptions OptionsFor(params GrpcTestServer[] servers)
        => new() { Endpoints = [.. servers.Select(static server => ClientEndpoint.Parse(server.EndPoint.ToString()))], DialTimeout = Timeout };

    /// <summary>Returns the id of the server that responded.</summary>
    private static async Task<ulong> PutAsync(ClusterClient client, long lease = 0)
        => (await client.CallAsync(EtcdMethods.Put, new PutRequest { Lease = lease }, Timeout)).Header.MemberId;

    private Task<GrpcTestServer> StartAsync(ulong id) => GrpcTestServer.StartAsync(table => table.Unary<PutRequest, PutResponse>(
        "etcdserverpb.KV", "Put", PutRequest.Parser, async (request, _) =>
        {
            if (request.Lease == Held)
            {
                _entered.SetResult();
                await _released.Task;
            }

            return new PutResponse { Header = new ResponseHeader { MemberId = id } };
        }));
}
