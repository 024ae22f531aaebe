using System.Net;
using ActorEtcd.Host.Protos.Actoretcdpb;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Gateway;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Observability.Metrics;
using ActorEtcd.Host.Server.Observability.Usage;
using ActorEtcd.Specs.Host.Support;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Observability.Usage;

/// <summary>The seed is fixed, because the estimates are only very likely to be within the asserted ranges.</summary>
public sealed class LoadMeterSpec
{
    private static readonly ByteString Key = ByteString.CopyFromUtf8("/the/key");
    private static readonly ByteString LargeValue = ByteString.CopyFrom(new byte[5000]);

    private readonly FakeTimeProvider _time = new();
    private readonly LoadMeter _meter;

    public LoadMeterSpec() => _meter = new LoadMeter(static _ => "", _time, new Random(1));

    [Fact]
    public void Light_load_is_counted_exactly_and_leaves_with_the_window()
    {
        for (int i = 0; i < 300; i++)
        {
            _time.Advance(TimeSpan.FromMilliseconds(10));
            Request(i % 3 == 0 ? "a/k" : "b/k", "alice", bytes: 100);
        }

        Assert.Equal(10, Row(Tables().Prefixes, "a/").RequestsPerSecond, precision: 6);
        Assert.Equal(3000, Row(Tables().Users, "alice").ReceivedBytesPerSecond, precision: 6);
        _time.Advance(MessageSampler.Window + TimeSpan.FromSeconds(1));
        Assert.Empty(Tables().Prefixes.Rows);
    }

    [Fact]
    public void Heavy_hitters_survive_a_stream_of_unique_keys_users_and_addresses()
    {
        int sampled = 0;
        for (int i = 0; i < 240_000; i++)
        {
            _time.Advance(TimeSpan.FromMicroseconds(50));
            bool isSampled = i % 10 == 0 ? Request("hot/k", "hot", bytes: 50)
                : i == 150_001 ? Request("large/k", "large", bytes: 1_000_000)
                : Request($"{i}/k", $"user{i}", bytes: 50, new IPAddress(i));
            sampled += isSampled ? 1 : 0;
        }

        UsageTables tables = Tables();
        Assert.InRange(sampled, 5000, 9000);
        Assert.InRange(tables.Prefixes.Total.RequestsPerSecond, 19_000, 21_000);
        Assert.InRange(Row(tables.Prefixes, "hot/").RequestsPerSecond, 1700, 2300);
        Assert.InRange(Row(tables.Users, "hot").RequestsPerSecond, 1700, 2300);
        Assert.InRange(Row(tables.Addresses, "127.0.0.1").RequestsPerSecond, 1700, 2300);
        Assert.Equal(100_000, Row(tables.Users, "large").ReceivedBytesPerSecond, precision: 6);
        Assert.All([tables.Prefixes, tables.Users, tables.Addresses], static table => Assert.InRange(table.Rows.Count, 1, 2 * UsageTables.RowsPerMeasure));
    }

    [Fact]
    public void Bursts_that_fill_the_ring_are_averaged_over_the_time_that_it_covers()
    {
        for (int i = 0; i < 3 * MessageSampler.Capacity; i++)
        {
            _time.Advance(TimeSpan.FromMicroseconds(250));
            _meter.Requests.Add(messages: 1, bytes: 0, "", address: null, key: default);
        }

        Assert.InRange(Row(Tables().Addresses, "").RequestsPerSecond, 3990, 4010);
    }

    [Fact]
    public void Every_request_is_sampled_again_after_a_flood()
    {
        Assert.Contains(false, Enumerable.Range(0, 10_000).Select(_ => Request("flood", "", bytes: 0)).ToArray());
        for (int i = 0; i < 3; i++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.All(Enumerable.Range(0, 100), _ => Assert.True(Request("calm", "", bytes: 0)));
    }

    [Fact]
    public async Task Observing_messages_allocates_nothing()
    {
        const int Messages = 100_000;
        var meter = new LoadMeter(static _ => "", TimeProvider.System, new Random(1));
        long allocated = -1;
        var table = new GrpcMethodTable(new MetricRegistry()).Add("etcdserverpb.KV", "Put", GrpcMethodType.Unary, call =>
        {
            meter.Received(call);
            long before = GC.GetAllocatedBytesForCurrentThread();
            for (int i = 0; i < Messages; i++)
            {
                meter.Received(call);
                meter.Sent(call, 100);
            }

            allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            return ValueTask.CompletedTask;
        });
        table.Freeze();
        var put = new LoopbackCall(GatewayRoutes.All["kv/put"], new HeaderDictionary(), connection: null, account: null, CancellationToken.None);
        await put.SendAsync(new PutRequest { Key = Key });
        await put.CompleteRequestsAsync();
        await put.RunAsync(table, new GrpcOptions(), NullLogger.Instance);

        // At least a thousand messages are sampled, and an object has at least 24 bytes.
        Assert.InRange(allocated, 0, 20_000);
    }

    [Fact]
    public void First_key_is_found_in_each_kind_of_request_however_it_is_truncated()
    {
        var put = new RequestOp { RequestPut = new PutRequest { Key = Key, Value = LargeValue } };
        (string Service, string Method, IMessage Request)[] requests =
        [
            ("etcdserverpb.KV", "Put", put.RequestPut),
            ("etcdserverpb.KV", "Range", new RangeRequest { Key = Key, Limit = 5 }),
            ("etcdserverpb.KV", "Txn", new TxnRequest { Compare = { new Compare { Target = Compare.Types.CompareTarget.Mod, Key = Key } } }),
            ("etcdserverpb.KV", "Txn", new TxnRequest { Failure = { put } }),
            ("etcdserverpb.KV", "Txn", new TxnRequest { Success = { new RequestOp { RequestTxn = new TxnRequest { Success = { put } } } } }),
            ("etcdserverpb.Watch", "Watch", new WatchRequest { CreateRequest = new WatchCreateRequest { Key = Key } }),
            ("v3lockpb.Lock", "Lock", new ActorEtcd.Host.Protos.V3lockpb.LockRequest { Name = Key, Lease = 1 }),
        ];
        foreach (var (service, method, request) in requests)
        {
            byte[] head = [.. request.ToByteArray().Take(RequestKey.HeadBytes)];
            Assert.Equal(Key.ToByteArray(), RequestKey.Of(service, method, head).ToArray());
            Assert.All(Enumerable.Range(0, head.Length), length => Assert.True(Key.Span.StartsWith(RequestKey.Of(service, method, head.AsSpan(0, length)))));
        }

        Assert.True(RequestKey.Of("etcdserverpb.Auth", "Authenticate", new AuthenticateRequest { Name = "n" }.ToByteArray()).IsEmpty);
        Assert.True(RequestKey.Of("etcdserverpb.KV", "Txn", [0x12, .. Enumerable.Repeat((byte)0xff, 20)]).IsEmpty);
    }

    private static UsageRow Row(UsageTable table, string name) => table.Rows.Single(row => row.Name.ToStringUtf8() == name);

    private bool Request(string key, string user, long bytes, IPAddress? address = null)
    {
        bool isSampled = _meter.Requests.ShouldSample(bytes, out double messages);
        if (isSampled)
        {
            _meter.Requests.Add(messages, bytes, user, address ?? IPAddress.Loopback.MapToIPv6(), Bytes.FromUtf8(key).Span);
        }

        return isSampled;
    }

    private UsageTables Tables()
    {
        var tables = new UsageTables(Bytes.Empty, []);
        tables.Add(_meter);
        return tables;
    }
}
