using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Connections;

namespace ActorEtcd.Host.Server.Net.Http2;

/// <summary>A byte stream over a Kestrel connection's pipes.</summary>
internal abstract class PipeBytes(ConnectionContext connection) : IByteStream
{
    private readonly PipeReader _input = connection.Transport.Input;
    private readonly PipeWriter _output = connection.Transport.Output;
    private volatile bool _isClosed;

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<int> ReceiveAsync(Memory<byte> buffer)
    {
        ReadResult result = await _input.ReadAsync();
        while (result.IsCanceled && !_isClosed)
        {
            _input.AdvanceTo(result.Buffer.Start);
            await OnReadInterruptedAsync();
            if (_isClosed)
            {
                return 0;
            }

            result = await _input.ReadAsync();
        }

        int count = result.IsCanceled ? 0 : (int)Math.Min(result.Buffer.Length, buffer.Length);
        ReadOnlySequence<byte> taken = result.Buffer.Slice(0, count);
        taken.CopyTo(buffer.Span);
        _input.AdvanceTo(taken.End);
        return count;
    }

    public virtual async ValueTask SendAsync(ReadOnlyMemory<byte> bytes)
    {
        FlushResult result = await _output.WriteAsync(bytes);
        if (result.IsCompleted)
        {
            throw new IOException("the client disconnected");
        }
    }

    public abstract void EndOutput();

    public void Close()
    {
        _isClosed = true;
        InterruptRead();
    }

    public void Abort() => connection.Abort();

    /// <summary>Makes the pending or the next read call <see cref="OnReadInterruptedAsync"/> before it continues.</summary>
    protected void InterruptRead() => _input.CancelPendingRead();

    protected virtual Task OnReadInterruptedAsync() => Task.CompletedTask;
}
