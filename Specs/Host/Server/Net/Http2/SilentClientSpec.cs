using ActorEtcd.Host.Server.Net.Http2;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Net.Http2;

/// <summary>A client whose host has died: it neither responds nor reads.</summary>
public sealed class SilentClientSpec
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PingTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    [Fact]
    public async Task Connection_closes_soon_after_the_ping_timeout_though_goaway_cannot_be_sent()
    {
        var time = new FakeTimeProvider();
        var client = new GoneClient();
        var limits = new ConnectionLimits(StreamsMax: 100, PingMinTime: Interval, Interval, PingTimeout);
        Task run = new ServerConnection(client, new FeatureCollection(), new Nothing(), limits, time).RunAsync();

        time.Advance(Interval);
        time.Advance(PingTimeout);
        Assert.False(client.IsAborted);
        time.Advance(Grace);

        Assert.True(client.IsAborted);
        await run;
    }

    [Theory]
    [InlineData(0)]
    [InlineData(Timeout.Infinite)]
    public async Task Connection_stays_open_without_a_ping_timeout(int milliseconds)
    {
        var time = new FakeTimeProvider();
        var client = new GoneClient();
        var limits = new ConnectionLimits(StreamsMax: 100, PingMinTime: Grace, Grace, TimeSpan.FromMilliseconds(milliseconds));
        Task run = new ServerConnection(client, new FeatureCollection(), new Nothing(), limits, time).RunAsync();

        for (int i = 0; i < 10; i++)
        {
            time.Advance(Grace);
        }

        Assert.False(client.IsAborted);
        client.Abort();
        await run;
    }

    private sealed class GoneClient : IByteStream
    {
        private readonly TaskCompletionSource<int> _end = new();

        public bool IsAborted { get; private set; }

        public ValueTask<int> ReceiveAsync(Memory<byte> buffer) => new(_end.Task);

        public async ValueTask SendAsync(ReadOnlyMemory<byte> bytes) => await _end.Task;

        public void EndOutput()
        {
        }

        public void Close() => _end.TrySetResult(0);

        public void Abort()
        {
            IsAborted = true;
            _end.TrySetException(new IOException("gone"));
        }
    }

    private sealed class Nothing : IRequestHandler
    {
        public Task ServeAsync(ServerStream request) => Task.CompletedTask;
    }
}
