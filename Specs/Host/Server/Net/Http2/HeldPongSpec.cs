using System.Threading.Channels;
using ActorEtcd.Host.Client.Http2;
using ActorEtcd.Host.Server.Net.Http2;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static ActorEtcd.Specs.Host.Server.Net.Http2.Http2Client;

namespace ActorEtcd.Specs.Host.Server.Net.Http2;

/// <summary>The timing of the ack for a ping that arrives with a request, as grpc-go's pings do.</summary>
public sealed class HeldPongSpec
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan HoldMax = TimeSpan.FromMilliseconds(10);

    private static readonly byte[] Ping = Frame(Frames.Ping, 0, 0, new byte[8]);
    private static readonly byte[] Pong = Frame(Frames.Ping, Frames.Ack, 0, new byte[8]);
    private static readonly byte[] Request = Frame(Frames.Headers, Frames.EndHeaders | Frames.EndStream, 1, HeadOf("/spec/Wait"));

    private readonly FakeTimeProvider _time = new();
    private readonly Client _client = new();
    private readonly Handler _handler = new();
    private readonly Task _run;

    public HeldPongSpec()
    {
        var limits = new ConnectionLimits(StreamsMax: 100, PingMinTime: WaitTimeout, Timeout.InfiniteTimeSpan, WaitTimeout);
        _run = new ServerConnection(_client, new FeatureCollection(), _handler, limits, _time).RunAsync();
    }

    [Fact]
    public async Task Pong_leaves_with_the_response()
    {
        await SendFirstAsync([.. Request, .. Ping]);
        _handler.Completion.SetResult();
        byte[] sent = await _client.SentAsync();
        Assert.Equal(Pong, sent[..Pong.Length]);
        Assert.Equal(Frames.Headers, sent[Pong.Length + 3]);
        await EndAsync();
    }

    [Fact]
    public async Task Pong_does_not_wait_long_for_the_response()
    {
        await SendFirstAsync([.. Request, .. Ping]);
        _time.Advance(HoldMax);
        Assert.Equal(Pong, await _client.SentAsync());
        _handler.Completion.SetResult();
        await EndAsync();
    }

    [Fact]
    public async Task Pong_without_a_request_leaves_at_once()
    {
        await SendFirstAsync(Ping);
        Assert.Equal(Pong, await _client.SentAsync());
        await EndAsync();
    }

    // Waits for the response to the connection preface, so that it does not share a packet with later responses.
    private async Task SendFirstAsync(byte[] frames)
    {
        await _client.SentAsync();
        _client.Send([.. Frames.Preface, .. Frame(Frames.Settings, 0, 0)]);
        await _client.SentAsync();
        _client.Send(frames);
        await _client.TakenAsync();
    }

    private async Task EndAsync()
    {
        _client.Close();
        await _run.WaitAsync(WaitTimeout);
    }

    private sealed class Handler : IRequestHandler
    {
        public TaskCompletionSource Completion { get; } = new();

        public Task ServeAsync(ServerStream request) => Completion.Task;
    }

    private sealed class Client : IByteStream
    {
        private readonly Channel<byte[]> _toServer = Channel.CreateUnbounded<byte[]>();
        private readonly Channel<byte[]> _fromServer = Channel.CreateUnbounded<byte[]>();
        private readonly Channel<bool> _asked = Channel.CreateUnbounded<bool>();

        public void Send(byte[] bytes) => _toServer.Writer.TryWrite(bytes);

        public Task<byte[]> SentAsync() => _fromServer.Reader.ReadAsync().AsTask().WaitAsync(WaitTimeout);

        /// <summary>Waits for the server's third read, which shows that it has handled the preface and one more packet.</summary>
        public async Task TakenAsync()
        {
            for (int i = 0; i < 3; i++)
            {
                await _asked.Reader.ReadAsync().AsTask().WaitAsync(WaitTimeout);
            }
        }

        public async ValueTask<int> ReceiveAsync(Memory<byte> buffer)
        {
            _asked.Writer.TryWrite(true);
            if (!await _toServer.Reader.WaitToReadAsync() || !_toServer.Reader.TryRead(out byte[]? bytes))
            {
                return 0;
            }

            bytes.CopyTo(buffer);
            return bytes.Length;
        }

        public ValueTask SendAsync(ReadOnlyMemory<byte> bytes)
        {
            _fromServer.Writer.TryWrite(bytes.ToArray());
            return ValueTask.CompletedTask;
        }

        public void EndOutput()
        {
        }

        public void Close() => _toServer.Writer.TryComplete();

        public void Abort() => Close();
    }
}
