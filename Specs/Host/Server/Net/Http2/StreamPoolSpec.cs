using System.Diagnostics.CodeAnalysis;
using ActorEtcd.Host.Server.Net.Budgets;
using ActorEtcd.Host.Server.Net.Http2;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Net.Http2;

[SuppressMessage("Reliability", "CA1001", Justification = "xunit calls DisposeAsync.")]
public sealed class StreamPoolSpec : IAsyncLifetime
{
    private readonly MemoryConnection _peer = new();
    private readonly ClientAccount _account;
    private readonly StreamPool _pool;

    public StreamPoolSpec()
    {
        var limits = new ConnectionLimits(1000, TimeSpan.Zero, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        var budgets = new ClientBudgets(new(9, Streams: 900, 9, 1 << 20), new(), NullLogger.Instance, _peer.Time);
        _account = budgets.TryOpen(remote: null)!;
        var client = new FeatureCollection();
        client.Set(_account);
        var idle = new ServerConnection(_peer, client, _peer, limits, _peer.Time);
        _pool = new StreamPool(idle, _peer, _account);
    }

    private long Charged => _account[ClientResource.Streams];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _peer.DisposeAsync();

    [Fact]
    public void Stream_is_reused_only_after_its_request_and_at_no_further_charge()
    {
        ServerStream[] first = Take(2);
        Assert.NotSame(first[0], first[1]);

        Recycle(first[0]);

        Assert.Same(first[0], _pool.Take());
        Assert.Equal(2, Charged);
    }

    [Fact]
    public void Streams_beyond_the_idle_limit_are_discarded()
    {
        Recycle(Take(StreamPool.IdleMax + 3));

        Assert.Equal(StreamPool.IdleMax, Charged);
    }

    [Fact]
    public void Streams_that_no_request_has_needed_between_two_checks_are_discarded()
    {
        Recycle(Take(5));
        _pool.DiscardUnused();
        Recycle(Take(2));
        Assert.Equal(5, Charged);

        _pool.DiscardUnused();

        Assert.Equal(2, Charged);
        Take(3);
        Assert.Equal(3, Charged);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(StreamPool.IdleMax + 1)]
    public void Discarded_stream_gives_back_the_memory_of_its_headers(int count)
    {
        ServerStream[] streams = Take(count);
        RequestHead head = RequestHeadSpec.Read((":method", "GET"), (":scheme", "http"), (":path", new('/', 4096)));
        streams[^1].Begin(id: 1, head, sendWindow: 0);
        Assert.NotEqual(0, _account[ClientResource.BufferedBytes]);

        Recycle(streams);
        _pool.DiscardUnused();
        _pool.DiscardUnused();

        Assert.Equal(0, _account[ClientResource.BufferedBytes]);
    }

    private ServerStream[] Take(int count) => [.. Enumerable.Range(0, count).Select(_ => _pool.Take()!)];

    private void Recycle(params ServerStream[] streams)
    {
        foreach (ServerStream stream in streams)
        {
            stream.IsClosed = stream.HasResponded = true;
            _pool.Recycle(stream);
        }
    }
}
