using System.Net;
using System.Net.Sockets;
using ActorEtcd.Host.Tools.Proxy;
using Xunit;

namespace ActorEtcd.Specs.Host.Tools.Proxy;

public sealed class TimeLimitedStreamSpec : IDisposable
{
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(100);

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly TcpClient _near = new();
    private readonly TcpClient _far;

    public TimeLimitedStreamSpec()
    {
        _listener.Start();
        _near.Connect((IPEndPoint)_listener.LocalEndpoint);
        _far = _listener.AcceptTcpClient();
    }

    [Fact]
    public async Task Idle_read_times_out_unless_it_has_no_limit()
    {
        await using var limited = new TimeLimitedStream(_near.GetStream(), Soon, TimeSpan.Zero);
        IOException failure = await Assert.ThrowsAsync<IOException>(async () => await limited.ReadAsync(new byte[1]).AsTask().WaitAsync(Within));
        Assert.Equal("read timed out after 100 ms", failure.Message);
        await using var unlimited = new TimeLimitedStream(_far.GetStream(), TimeSpan.Zero, Soon);
        Task<int> read = unlimited.ReadAsync(new byte[1]).AsTask();
        Assert.False(read.IsCompleted);
        await limited.WriteAsync(new byte[1]);
        Assert.Equal(1, await read.WaitAsync(Within));
    }

    [Fact]
    public async Task Write_that_is_not_read_in_time_fails()
    {
        await using var limited = new TimeLimitedStream(_near.GetStream(), TimeSpan.Zero, Soon);
        byte[] piece = new byte[1 << 20];
        IOException failure = await Assert.ThrowsAsync<IOException>(async () =>
        {
            while (true)
            {
                await limited.WriteAsync(piece).AsTask().WaitAsync(Within);
            }
        });
        Assert.Equal("write timed out after 100 ms", failure.Message);
    }

    [Fact]
    public async Task Cancellation_is_reported_as_such_and_not_as_a_timeout()
    {
        await using var limited = new TimeLimitedStream(_near.GetStream(), Within, Within);
        using var cancellation = new CancellationTokenSource();
        Task<int> read = limited.ReadAsync(new byte[1], cancellation.Token).AsTask();
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => read.WaitAsync(Within));
    }

    public void Dispose()
    {
        _near.Dispose();
        _far.Dispose();
        _listener.Dispose();
    }
}
