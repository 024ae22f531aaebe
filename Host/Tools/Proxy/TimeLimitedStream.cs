using ActorEtcd.Wire;

namespace ActorEtcd.Host.Tools.Proxy;

/// <summary>
/// Applies a timeout to each read and write, not to the whole request (etcd: <c>transport.NewTimeoutTransport</c>). Without a read
/// timeout, a watch can wait indefinitely.
/// </summary>
/// <param name="inner">The underlying connection, disposed with this stream.</param>
/// <param name="readTimeout">The read timeout; zero for none.</param>
/// <param name="writeTimeout">The write timeout; zero for none.</param>
internal sealed class TimeLimitedStream(Stream inner, TimeSpan readTimeout, TimeSpan writeTimeout)
    : SequentialStream(FileAccess.ReadWrite)
{
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (readTimeout == TimeSpan.Zero)
        {
            return await inner.ReadAsync(buffer, cancellationToken);
        }

        using var limit = Limit(readTimeout, cancellationToken);
        try
        {
            return await inner.ReadAsync(buffer, limit.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new IOException($"read timed out after {readTimeout.TotalMilliseconds} ms");
        }
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (writeTimeout == TimeSpan.Zero)
        {
            await inner.WriteAsync(buffer, cancellationToken);
            return;
        }

        using var limit = Limit(writeTimeout, cancellationToken);
        try
        {
            await inner.WriteAsync(buffer, limit.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new IOException($"write timed out after {writeTimeout.TotalMilliseconds} ms");
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken)
        => ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken)
        => WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) => inner.Read(buffer, offset, count);

    public override void Write(byte[] buffer, int offset, int count) => inner.Write(buffer, offset, count);

    public override void Flush() => inner.Flush();

    public override Task FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            inner.Dispose();
        }

        base.Dispose(disposing);
    }

    private static CancellationTokenSource Limit(TimeSpan timeout, CancellationToken cancellation)
    {
        var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(timeout);
        return limit;
    }
}
