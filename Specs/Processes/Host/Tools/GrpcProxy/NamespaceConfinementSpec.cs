using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Protos.V3electionpb;
using ActorEtcd.Host.Protos.V3lockpb;
using ActorEtcd.Host.Tools.GrpcProxy;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Host.Server.Api.Forwarding;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Xunit;
using ClientMethod = ActorEtcd.Host.Client.GrpcClient.GrpcMethod;

namespace ActorEtcd.Specs.Processes.Host.Tools.GrpcProxy;

/// <summary>A namespace confines every RPC or refuses it.</summary>
public sealed class NamespaceConfinementSpec(NamespaceSpec.Stage stage) : IClassFixture<NamespaceSpec.Stage>
{
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(60);

    private static readonly string[] Served =
    [
        "KV.Range", "KV.RangeStream", "KV.Put", "KV.DeleteRange", "KV.Txn", "Watch.Watch",
        "Lease.LeaseGrant", "Lease.LeaseRevoke", "Lease.LeaseKeepAlive", "Lease.LeaseTimeToLive",
        "Cluster.MemberList", "Maintenance.Alarm", "Maintenance.Status", "Auth.AuthStatus", "Auth.Authenticate", "Lock.Lock", "Lock.Unlock",
        "Election.Campaign", "Election.Proclaim", "Election.Leader", "Election.Observe", "Election.Resign",
        "Health.Check", "Health.List", "Health.Watch", "ServerReflection.ServerReflectionInfo", "ServerReflection.ServerReflectionInfo",
    ];

    [Fact]
    public async Task Every_rpc_is_refused_or_leaves_the_keys_outside_unseen_and_unchanged()
    {
        await using SingleServer server = await SingleServer.StartAsync(SpecEnvironment.ServerUnderTest);
        await using ProxyProcess proxy = await ProxyProcess.StartAsync(ServerKind.ActorEtcd, server.Process.Endpoint, "--namespace", "ns/");
        await using EtcdChannel inside = await proxy.ConnectAsync();
        foreach (string key in new[] { "KVk", "Lockk", "Electionk/1" })
        {
            await server.Channel.UnaryAsync(EtcdMethods.Put, new PutRequest { Key = Key(key), Value = Key("secret") });
        }

        var outside = new RangeRequest { Key = Key("\0"), RangeEnd = Key("ns/") };
        RangeResponse before = await server.Channel.UnaryAsync(EtcdMethods.Range, outside);
        List<string> served = [];
        foreach (MethodDescriptor method in AnyCall.Methods)
        {
            string outcome = await AnyCall.OutcomeAsync(inside, method, "k", GuardedServer.Anonymous);
            Assert.DoesNotContain(Key("secret").ToBase64(), outcome, StringComparison.Ordinal);
            if (!outcome.Contains("cannot be confined to a namespace", StringComparison.Ordinal))
            {
                served.Add($"{method.Service.Name}.{method.Name}");
            }
        }

        Assert.Equal(Served, served);
        Assert.Equal(before.Kvs, (await server.Channel.UnaryAsync(EtcdMethods.Range, outside)).Kvs);
        var alarm = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Nospace };
        Assert.Equal(StatusCode.PermissionDenied, (await Assert.ThrowsAsync<GrpcCallException>(() => inside.UnaryAsync(EtcdMethods.Alarm, alarm))).Code);
    }

    [Fact]
    public async Task Unknown_method_is_not_forwarded()
    {
        await using EtcdChannel inside = await stage.Proxy.ConnectAsync();
        var unknown = ClientMethod.Protobuf<StatusRequest, StatusResponse>("made.Up", "Call");
        GrpcCallException failure = await Assert.ThrowsAsync<GrpcCallException>(() => inside.UnaryAsync(unknown, new StatusRequest()));
        Assert.Equal(StatusCode.Unimplemented, failure.Code);
        Assert.DoesNotContain("\"others\"", await ProxyProcess.GetAsync(stage.Proxy.Endpoint, "/proxy/metrics"), StringComparison.Ordinal);
    }

    [Fact]
    public void Operation_of_a_later_version_is_dropped_with_its_key()
    {
        var request = new TxnRequest { Success = { RequestOp.Parser.ParseFrom([(15 << 3) | 2, 1, (byte)'k']) } };
        Assert.Equal(0, new KeyNamespace("ns/").ParserOf(TxnRequest.Parser).ParseFrom(request.ToByteArray()).Success[0].CalculateSize());
        Assert.Equal(request, new KeyNamespace("").ParserOf(TxnRequest.Parser).ParseFrom(request.ToByteArray()));
    }

    [Fact]
    public async Task Lease_whose_keys_are_outside_is_not_found()
    {
        await using EtcdChannel inside = await stage.Proxy.ConnectAsync();
        long lease = (await stage.Server.Channel.UnaryAsync(EtcdMethods.LeaseGrant, new LeaseGrantRequest { TTL = 600 })).ID;
        await stage.Server.Channel.UnaryAsync(EtcdMethods.Put, new PutRequest { Key = Key("theirs"), Lease = lease });
        var put = new PutRequest { Key = Key("mine"), Lease = lease };
        var nested = new TxnRequest { Success = { new RequestOp { RequestTxn = new TxnRequest { Success = { new RequestOp { RequestPut = put } } } } } };
        Func<Task>[] uses =
        [
            () => inside.UnaryAsync(EtcdMethods.Put, put),
            () => inside.UnaryAsync(EtcdMethods.Txn, nested),
            () => inside.UnaryAsync(ClientMethod.Protobuf<LockRequest, LockResponse>("v3lockpb.Lock", "Lock"), new LockRequest { Name = Key("l"), Lease = lease }),
            () => inside.UnaryAsync(
                ClientMethod.Protobuf<CampaignRequest, CampaignResponse>("v3electionpb.Election", "Campaign"), new CampaignRequest { Name = Key("e"), Lease = lease }),
            () => inside.UnaryAsync(
                ClientMethod.Protobuf<ProclaimRequest, ProclaimResponse>("v3electionpb.Election", "Proclaim"),
                new ProclaimRequest { Leader = new LeaderKey { Name = Key("e"), Key = Key("e/1"), Lease = lease } }),
            () => inside.UnaryAsync(EtcdMethods.LeaseRevoke, new LeaseRevokeRequest { ID = lease }),
        ];
        foreach (Func<Task> use in uses)
        {
            Assert.Equal(EtcdErrors.LeaseNotFound.Message, (await Assert.ThrowsAsync<GrpcCallException>(use)).Detail);
        }

        var remaining = new LeaseTimeToLiveRequest { ID = lease, Keys = true };
        Assert.Equal(-1, (await inside.UnaryAsync(EtcdMethods.LeaseTimeToLive, remaining)).TTL);
        await using EtcdStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse> renewals = inside.Duplex(EtcdMethods.LeaseKeepAlive);
        long own = (await inside.UnaryAsync(EtcdMethods.LeaseGrant, new LeaseGrantRequest { TTL = 600 })).ID;
        foreach ((long id, long ttl) in new[] { (lease, 0L), (own, 600L) })
        {
            await renewals.WriteAsync(new LeaseKeepAliveRequest { ID = id });
            Assert.Equal(ttl, (await renewals.ReadAsync().WaitAsync(Within)).TTL);
        }

        Assert.Equal([Key("theirs")], (await stage.Server.Channel.UnaryAsync(EtcdMethods.LeaseTimeToLive, remaining)).Keys);
    }

    private static ByteString Key(string text) => ByteString.CopyFromUtf8(text);
}
