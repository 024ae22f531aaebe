using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Text;
using ActorEtcd.Host.Server.Api.Gateway;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Api.Grpc.Wire;
using ActorEtcd.Host.Server.Net.Http;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Host.Server.Api.Grpc;
using ActorEtcd.Specs.Host.Support;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using Proto = ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Specs.Host.Server.Api.Gateway;

/// <summary>Malformed, oversized and extreme requests get a complete response, and a failure never looks like a success.</summary>
public sealed class GatewayFaultSpec
{
    [Theory]
    [InlineData(0)]
    [InlineData(2 << 20)]
    public async Task Deepest_transaction_gets_its_whole_response(int paddingBytes)
    {
        OpResult deep = new TxnResult(1, Succeeded: true, [RangeOf(1)]);
        for (int depth = 2; depth < KvCodec.TxnDepthMax; depth++)
        {
            deep = new TxnResult(1, Succeeded: true, [deep]);
        }

        var response = new OpResponse(new(1, 2, 3, 4), new TxnResult(1, Succeeded: true, [RangeOf(paddingBytes), deep]));
        GrpcMethodTable methods = null!;
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(
            table => methods = table.Add("etcdserverpb.KV", "Txn", GrpcMethodType.Unary, call => call.RespondAsync(response)),
            routes: router => new JsonGateway(methods, new GrpcOptions(), "3.7.0", NullLoggerFactory.Instance).Map(router));
        using var client = new GrpcTestClient(server.EndPoint);

        using HttpResponseMessage reply = await client.Http.PostAsync("/v3/kv/txn", new StringContent("{}"));

        Assert.Equal(KvCodec.TxnDepthMax, (await reply.Content.ReadAsStringAsync()).Split("\"succeeded\":true").Length - 1);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Handler_that_fails_never_looks_like_a_success(int httpVersion)
    {
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(_ => { }, routes: router => router
            .Map("/io", _ => throw new IOException())
            .Map("/cancelled", _ => throw new OperationCanceledException())
            .Map("/late", async call =>
            {
                await call.ResponseBody.WriteAsync("{"u8.ToArray());
                throw new IOException();
            }));
        using var client = new GrpcTestClient(server.EndPoint);
        client.Http.DefaultRequestVersion = httpVersion == 1 ? HttpVersion.Version11 : HttpVersion.Version20;

        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await client.Http.GetAsync("/io")).StatusCode);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await client.Http.GetAsync("/cancelled")).StatusCode);
        await Assert.ThrowsAsync<HttpRequestException>(() => client.Http.GetAsync("/late"));
    }

    [Fact]
    public async Task Malformed_chunked_body_is_a_bad_request()
    {
        await using GrpcTestServer server = await ToyGateway.StartAsync("3.7.0");
        using var client = new TcpClient();
        await client.ConnectAsync(server.EndPoint);
        await client.GetStream().WriteAsync("POST /v3/kv/put HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n"u8.ToArray());

        using var lines = new StreamReader(client.GetStream());

        Assert.Equal("HTTP/1.1 400 Bad Request", await lines.ReadLineAsync().WaitAsync(GrpcTestClient.WaitTimeout));
    }

    [Fact]
    public async Task Error_that_quotes_half_of_a_long_value_is_still_a_bad_request()
    {
        await using GrpcTestServer server = await ToyGateway.StartAsync("3.7.0");
        using var client = new GrpcTestClient(server.EndPoint);
        using var body = new StringContent($$"""{"lease":"{{new string('x', 62)}}{{char.ConvertFromUtf32(0x1F600)}}"}""");

        Assert.Equal(HttpStatusCode.BadRequest, (await client.Http.PostAsync("/v3/kv/put", body)).StatusCode);
    }

    [Theory]
    [InlineData("kv/put", 5 << 20, 429)]
    [InlineData("lease/keepalive", 2000, 400)]
    [InlineData("nope", 2000, 404)]
    public async Task Refused_body_is_read_to_its_end_before_the_response(string path, int bytes, int status)
    {
        // Without schedulers, each write runs the gateway until it waits again.
        var request = new Pipe(new PipeOptions(null, PipeScheduler.Inline, PipeScheduler.Inline, 0, 0, useSynchronizationContext: false));
        var response = new HttpResponseFeature();
        await request.Writer.WriteAsync(Enumerable.Repeat((byte)'}', bytes).ToArray());

        Task serving = ServeAsync(path, request.Reader, bytes + 1, response);
        Assert.False(serving.IsCompleted);
        await request.Writer.CompleteAsync();
        await serving.WaitAsync(GrpcTestClient.WaitTimeout);

        Assert.Equal(status, response.StatusCode);
    }

    [Fact]
    public async Task Call_that_is_refused_before_it_reads_ends_without_an_exception()
    {
        var response = new HttpResponseFeature();

        await ServeAsync("auth/status", PipeReader.Create(Stream.Null), 0, response).WaitAsync(GrpcTestClient.WaitTimeout);

        Assert.Equal(501, response.StatusCode);
    }

    [Fact]
    public async Task Discarding_a_body_that_never_ends_stops_at_the_deadline()
    {
        var time = new FakeTimeProvider();
        Task discarding = UnreadBody.DiscardAsync(new Pipe().Reader, time).AsTask();
        Assert.False(discarding.IsCompleted);

        time.Advance(UnreadBody.Timeout);

        await discarding.WaitAsync(GrpcTestClient.WaitTimeout);
    }

    [Fact]
    public async Task Discarding_a_body_that_never_ends_stops_at_the_limit()
    {
        var pipe = new Pipe();
        Task discarding = UnreadBody.DiscardAsync(pipe.Reader, new FakeTimeProvider()).AsTask();
        byte[] chunk = new byte[1 << 20];
        for (long sent = 0; sent < UnreadBody.BytesMax; sent += chunk.Length)
        {
            await pipe.Writer.WriteAsync(chunk).AsTask().WaitAsync(GrpcTestClient.WaitTimeout);
        }

        await discarding.WaitAsync(GrpcTestClient.WaitTimeout);
    }

    [Fact]
    public async Task Large_message_in_small_fragments_is_parsed_in_linear_time()
    {
        var pipe = new Pipe(new PipeOptions(null, PipeScheduler.Inline, PipeScheduler.Inline, 0, 0, useSynchronizationContext: false));
        var requests = new JsonBodyReader(pipe.Reader, GatewayRoutes.All["lease/keepalive"], new ProtoJsonReader(isGatewayV2: true), 1 << 20);
        byte[] body = Encoding.UTF8.GetBytes($$"""{"other":["\"}]\\","{{new string('}', 100_000)}}"],"ID":7}""");
        Task<Google.Protobuf.IMessage?> reading = requests.NextAsync(CancellationToken.None).AsTask();
        foreach (byte[] fragment in body.Chunk(100))
        {
            await pipe.Writer.WriteAsync(fragment);
        }

        Assert.Equal(new Proto.LeaseKeepAliveRequest { ID = 7 }, await reading.WaitAsync(GrpcTestClient.WaitTimeout));
        Assert.InRange(requests.ParsedBytes, body.Length, 2 * body.Length);
    }

    /// <summary>Serves a request in memory, by a gateway without methods and with a fake clock.</summary>
    private static Task ServeAsync(string path, PipeReader body, long declaredBytes, HttpResponseFeature response)
    {
        var pipes = new LoopbackFeatures(body, new Pipe().Writer, CancellationToken.None);
        var features = new FeatureCollection();
        features.Set<IHttpRequestFeature>(new HttpRequestFeature { Method = "POST", Headers = new HeaderDictionary { ContentLength = declaredBytes } });
        features.Set<IHttpResponseFeature>(response);
        features.Set<IHttpResponseBodyFeature>(pipes);
        features.Set<IRequestBodyPipeFeature>(pipes);
        features.Set<IHttpRequestLifetimeFeature>(pipes);
        var methods = new GrpcMethodTable(new());
        methods.Freeze();
        var gateway = new JsonGateway(methods, new GrpcOptions(), "3.7.0", NullLoggerFactory.Instance) { Time = new FakeTimeProvider() };
        return gateway.ServeAsync(new HttpCall(features), path).AsTask();
    }

    private static RangeResult RangeOf(int valueBytes)
    {
        var record = new ActorEtcd.Host.Protos.Mvccpb.KeyValue { Version = 1, Value = Google.Protobuf.ByteString.CopyFrom(new byte[valueBytes]) };
        return new RangeResult(1, [Google.Protobuf.MessageExtensions.ToByteArray(record)], More: false, 1);
    }
}
