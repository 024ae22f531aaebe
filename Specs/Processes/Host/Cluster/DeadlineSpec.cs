using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;
using DowngradeAction = ActorEtcd.Host.Protos.Etcdserverpb.DowngradeRequest.Types.DowngradeAction;

namespace ActorEtcd.Specs.Processes.Host.Cluster;

/// <summary>Without a quorum, a call fails at its deadline: a write with a status that Go does not repeat.</summary>
public sealed class DeadlineSpec
{
    private static readonly KeyValuePair<string, string>[] Deadline = [new("grpc-timeout", "300m")];

    [Fact]
    public async Task Call_that_waits_for_a_quorum_ends_with_the_clients_deadline()
    {
        await using ThreeNodeCluster cluster = await ThreeNodeCluster.StartAsync(SpecEnvironment.ServerUnderTest);
        await cluster.GuardAsync(async () =>
        {
            await cluster.Members[1].KillAsync();
            await cluster.Members[2].KillAsync();

            // Grpc.Net.Client would not wait for the server's response.
            await using GrpcChannel channel = await GrpcChannel.ConnectAsync("127.0.0.1", cluster.Members[0].Settings.ClientPort);

            // All at once, because after some seconds the member refuses new calls.
            await Task.WhenAll(
                AssertDeadlineAsync(channel, EtcdMethods.Put, new PutRequest { Key = ByteString.CopyFromUtf8("a") }),
                AssertDeadlineAsync(channel, EtcdMethods.Range, new RangeRequest { Key = ByteString.CopyFromUtf8("a") }),
                AssertDeadlineAsync(channel, EtcdMethods.LeaseGrant, new LeaseGrantRequest { TTL = 100 }),
                AssertDeadlineAsync(channel, EtcdMethods.MemberList, new MemberListRequest { Linearizable = true }),
                AssertDeadlineAsync(channel, EtcdMethods.Alarm, new AlarmRequest
                {
                    Action = AlarmRequest.Types.AlarmAction.Deactivate,
                    Alarm = AlarmType.Nospace,
                }),
                AssertDeadlineAsync(channel, EtcdMethods.Downgrade, new DowngradeRequest { Action = DowngradeAction.Validate, Version = "3.6" }),
                AssertDeadlineAsync(channel, EtcdMethods.Downgrade, new DowngradeRequest { Action = DowngradeAction.Cancel }));

            // The member's own timeout has the same status, and would have counted the reads that the calls began.
            using var http = new HttpClient();
            string metrics = await http.GetStringAsync(new Uri(cluster.Members[0].Settings.ClientUrl + "/metrics"));
            Assert.Contains("etcd_server_read_indexes_failed_total 0", metrics, StringComparison.Ordinal);
        });
    }

    private static async Task AssertDeadlineAsync<TRequest, TResponse>(
        GrpcChannel channel, GrpcMethod<TRequest, TResponse> method, TRequest request)
    {
        var refusal = await Assert.ThrowsAsync<GrpcCallException>(() => channel.UnaryAsync(method, request, metadata: Deadline).AsTask());
        var expected = request is RangeRequest or MemberListRequest ? GrpcStatus.DeadlineExceeded : EtcdErrors.Timeout;
        Assert.Equal((method, expected.Code, expected.Message), (method, refusal.Code, refusal.Detail));
    }
}
