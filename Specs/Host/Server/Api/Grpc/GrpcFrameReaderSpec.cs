using System.Buffers.Binary;
using System.IO.Pipelines;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Net.Budgets;
using ActorEtcd.Host.Server.Observability.Metrics;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Api.Grpc;

public sealed class GrpcFrameReaderSpec
{
    private const int Size = 64 << 10;

    [Fact]
    public async Task Request_is_not_charged_again_for_the_bytes_that_its_body_holds()
    {
        var limits = new ClientLimits(Connections: 9, Streams: 9, Watchers: 9, BufferedBytes: 24 << 20);
        var budgets = new ClientBudgets(limits, new MetricRegistry(), NullLogger.Instance, TimeProvider.System);
        var charge = new BufferCharge(budgets.TryOpen(null)!);
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 0));
        var reader = new GrpcFrameReader(charge);
        reader.Begin(pipe.Reader, Size, gzip: false);
        byte[] frame = new byte[5 + Size];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), Size);

        await pipe.Writer.WriteAsync(frame.AsMemory(0, 5));
        Task<bool> reading = reader.ReadAsync().AsTask();
        Assert.Equal(3 * Size, charge.Bytes);

        await pipe.Writer.WriteAsync(frame.AsMemory(5));
        Assert.True(await reading);

        // The body's buffer has its own charge, of up to two copies.
        Assert.Equal(Size, charge.Bytes);

        reader.Release();
        Assert.Equal(3 * Size, charge.Bytes);
    }

    [Fact]
    public async Task Lost_client_ends_the_requests_only_of_the_call_that_asked_for_that()
    {
        var reader = new GrpcFrameReader();

        Assert.False(await ReadUntilLostAsync(endsWhenLost: true));
        Assert.True(reader.IsLost);

        await Assert.ThrowsAsync<IOException>(() => ReadUntilLostAsync(endsWhenLost: false));
        Assert.False(reader.IsLost);

        async Task<bool> ReadUntilLostAsync(bool endsWhenLost)
        {
            var pipe = new Pipe();
            reader.Begin(pipe.Reader, Size, gzip: false);
            reader.EndsWhenLost |= endsWhenLost;
            var reading = reader.ReadAsync().AsTask();
            await pipe.Writer.CompleteAsync(new IOException("reset"));
            return await reading;
        }
    }
}
