using System.Globalization;
using System.Net;
using System.Net.Http;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Protos.V3electionpb;
using ActorEtcd.Host.Protos.V3lockpb;
using ActorEtcd.Specs.Host.Client.GrpcClient;
using ActorEtcd.Specs.Processes.Host.Cluster.Abuse;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;
using Xunit.Abstractions;
using ClientMethod = ActorEtcd.Host.Client.GrpcClient.GrpcMethod;

namespace ActorEtcd.Specs.Processes.Host.Tools.GrpcProxy;

/// <summary>All clients of a proxy share its connection to a member. None of them can break it or use it up.</summary>
public sealed class SharedUpstreamSpec(SharedUpstreamSpec.Stage stage, ITestOutputHelper output) : IClassFixture<SharedUpstreamSpec.Stage>
{
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(120);
    private static readonly GrpcMethod<LockRequest, LockResponse> Lock = ClientMethod.Protobuf<LockRequest, LockResponse>("v3lockpb.Lock", "Lock");
    private static readonly GrpcMethod<UnlockRequest, UnlockResponse> Unlock = ClientMethod.Protobuf<UnlockRequest, UnlockResponse>("v3lockpb.Lock", "Unlock");
    private static readonly PutRequest Put = new() { Key = ByteString.CopyFromUtf8("key") };

    [Fact]
    public async Task Random_paths_and_metadata_leave_a_waiting_lock_alone()
    {
        int seed = SpecEnvironment.NextSeed();
        output.WriteLine($"seed {seed}");
        var headers = new RandomHeaders(new Random(seed));
        await using GrpcChannel innocent = await ConnectAsync();
        LockResponse held = await innocent.UnaryAsync(Lock, await LockRequestAsync(innocent, "random"), Within);
        Task<LockResponse> waiting = innocent.UnaryAsync(Lock, await LockRequestAsync(innocent, "random")).AsTask();

        // Unlike our own client, this one sends headers that need several frames.
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = Within };
        for (int step = 0; step < 200; step++)
        {
            (string service, var metadata) = headers.Next();
            string path = headers.Pick([$"{service}/Call", $"{service}/Call", "etcdserverpb.Auth/AuthStatus", "etcdserverpb.KV/RangeStream"]);
            using var request = new HttpRequestMessage(HttpMethod.Post, new Uri($"http://{stage.Proxy.Endpoint}/{path}"))
            {
                Version = HttpVersion.Version20,
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
                Content = new ByteArrayContent(new byte[5]) { Headers = { ContentType = new("application/grpc") } },
            };
            metadata.Add(new("grpc-timeout", headers.Pick(["100S", "99999999H"])));
            metadata.ForEach(pair => request.Headers.TryAddWithoutValidation(pair.Key, pair.Value));
            using HttpResponseMessage response = await http.SendAsync(request);
            string status = response.Headers.Concat(response.TrailingHeaders).Single(static header => header.Key == "grpc-status").Value.Single();

            // OK, InvalidArgument, ResourceExhausted, Unimplemented or Unauthenticated.
            Assert.Matches("^(0|3|8|12|16)$", status);
            await innocent.UnaryAsync(EtcdMethods.Range, new RangeRequest { Key = Put.Key }, Within);
        }

        await innocent.UnaryAsync(Unlock, new UnlockRequest { Key = held.Key }, Within);
        await waiting.WaitAsync(Within);
    }

    [Theory]
    [InlineData("grpc.health.v1.Health", "Watch", new byte[0], 3)]
    [InlineData("grpc.reflection.v1.ServerReflection", "ServerReflectionInfo", new byte[] { 0x3a, 0 }, 6)]
    public async Task Idle_streams_that_need_no_user_hold_no_streams_of_the_member(string service, string name, byte[] request, int connections)
    {
        var method = ClientMethod.Encoded(service, name, static bytes => bytes.Length);
        List<GrpcChannel> channels = [];
        try
        {
            while (channels.Count < connections)
            {
                GrpcChannel channel = await ConnectAsync();
                channels.Add(channel);

                // More in all than the member allows the proxy.
                for (int count = 0; count < 2160 / connections; count++)
                {
                    var stream = channel.Duplex(method, Within, metadata: [new("token", $"invalid.{count}")]);
                    await stream.WriteAsync(request);
                    if (name == "Watch")
                    {
                        stream.CompleteRequests();
                    }

                    Assert.True(await stream.ReadAsync() > 0);
                }
            }

            await using GrpcChannel innocent = await ConnectAsync();
            await innocent.UnaryAsync(EtcdMethods.Put, Put, Within);
        }
        finally
        {
            await Task.WhenAll(channels.Select(static channel => channel.DisposeAsync().AsTask()));
        }
    }

    [Fact]
    public async Task Connection_at_its_limit_of_open_calls_can_still_unlock_and_leaves_room_for_others()
    {
        await using GrpcChannel heavy = await ConnectAsync();
        await using GrpcChannel innocent = await ConnectAsync();
        LockResponse held = await heavy.UnaryAsync(Lock, await LockRequestAsync(heavy, "limit"), Within);

        // The holder of a lock is the leader of the election with that name.
        var observe = ClientMethod.Protobuf<LeaderRequest, LeaderResponse>("v3electionpb.Election", "Observe");
        var request = new LeaderRequest { Name = ByteString.CopyFromUtf8("limit") };
        for (int count = 0; count < Stage.StreamsMax / 8; count++)
        {
            await heavy.ServerStreaming(observe, request, Within).ReadAsync();
        }

        GrpcCallException refusal = await Assert.ThrowsAsync<GrpcCallException>(async () => await heavy.ServerStreaming(observe, request, Within).ReadAsync());
        Assert.Equal("etcdserver: too many requests", refusal.Detail);
        await innocent.ServerStreaming(observe, request, Within).ReadAsync();

        // Brief calls beyond their limit wait for their turn.
        await Task.WhenAll(Enumerable.Range(0, Stage.StreamsMax / 4).Select(_ => heavy.UnaryAsync(EtcdMethods.Put, Put, Within).AsTask()));
        await heavy.UnaryAsync(Unlock, new UnlockRequest { Key = held.Key }, Within);
    }

    private static async Task<LockRequest> LockRequestAsync(GrpcChannel channel, string name) => new()
    {
        Name = ByteString.CopyFromUtf8(name),
        Lease = (await channel.UnaryAsync(EtcdMethods.LeaseGrant, new LeaseGrantRequest { TTL = 3600 }, Within)).ID,
    };

    private Task<GrpcChannel> ConnectAsync() => GrpcChannel.ConnectAsync("127.0.0.1", stage.Proxy.Port, new() { ConnectTimeout = Within });

    /// <summary>A proxy with a 256 MiB heap, and a member that allows as many streams as it would with that heap.</summary>
    public sealed class Stage : IAsyncLifetime, IDisposable
    {
        internal const int StreamsMax = 4096;

        private readonly TempDir _dir = new();
        private MemberProcess _member = null!;

        internal ProxyProcess Proxy { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            _member = MemberProcess.Of(ServerKind.ActorEtcd, MemberSettings.Alone(_dir.Path, "a") with
            {
                ExtraArguments = ["--max-client-streams", StreamsMax.ToString(CultureInfo.InvariantCulture)],
            });
            _member.Start();
            await _member.WaitUntilReadyAsync();
            Proxy = await ProxyProcess.StartAsync(SmallHeapCluster.Environment, _member.Endpoint);
        }

        public async Task DisposeAsync()
        {
            await (Proxy?.DisposeAsync() ?? ValueTask.CompletedTask);
            await _member.DisposeAsync();
        }

        public void Dispose() => _dir.Dispose();
    }
}
