using System.IO.Pipelines;
using System.Threading.Tasks.Sources;
using ActorEtcd.Persistence;

namespace ActorEtcd.Host.Server.Net.Http2;

/// <summary>The response bytes that a handler has written since its last flush.</summary>
internal sealed class ResponseBody(ServerStream stream) : PipeWriter, IValueTaskSource<FlushResult>
{
    private const int KeepBytesMax = 4096;
    private const int BytesMin = 512;

    private ManualResetValueTaskSourceCore<FlushResult> _flush = new() { RunContinuationsAsynchronously = true };
    private byte[] _bytes = [];
    private int _count;

    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => _count;

    public ReadOnlySpan<byte> Written => _bytes.AsSpan(0, _count);

    /// <summary>Discards the buffer after it was sent or the stream was closed.</summary>
    public void Clear()
    {
        _count = 0;
        if (_bytes.Length > KeepBytesMax)
        {
            BufferPool.Return(_bytes);
            _bytes = [];
        }
    }

    public override Memory<byte> GetMemory(int sizeHint = 0)
    {
        EnsureCapacity(sizeHint);
        return _bytes.AsMemory(_count);
    }

    public override Span<byte> GetSpan(int sizeHint = 0)
    {
        EnsureCapacity(sizeHint);
        return _bytes.AsSpan(_count);
    }

    public override void Advance(int bytes) => _count += bytes;

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) => stream.FlushAsync();

    public override void CancelPendingFlush()
    {
        // A pending flush completes only when the client reads or disconnects.
    }

    public override void Complete(Exception? exception = null)
    {
        // Does nothing: the response completes when its handler returns.
    }

    /// <summary>A flush that waits for <see cref="Flushed"/>.</summary>
    public ValueTask<FlushResult> WaitAsync()
    {
        _flush.Reset();
        return new ValueTask<FlushResult>(this, _flush.Version);
    }

    public void Flushed(bool isGone) => _flush.SetResult(new FlushResult(isCanceled: false, isCompleted: isGone));

    FlushResult IValueTaskSource<FlushResult>.GetResult(short token) => _flush.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<FlushResult>.GetStatus(short token) => _flush.GetStatus(token);

    void IValueTaskSource<FlushResult>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags)
        => _flush.OnCompleted(continuation, state, token, flags);

    private void EnsureCapacity(int sizeHint)
    {
        int needed = _count + Math.Max(1, sizeHint);
        if (needed > _bytes.Length)
        {
            byte[] larger = BufferPool.Rent(Math.Max(BytesMin, Math.Max(needed, _bytes.Length * 2)));
            Written.CopyTo(larger);
            if (_bytes.Length > 0)
            {
                BufferPool.Return(_bytes);
            }

            _bytes = larger;
        }
    }
}
