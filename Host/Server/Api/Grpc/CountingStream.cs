using System.Buffers;

namespace ActorEtcd.Host.Server.Api.Grpc;

/// <summary>Counts the bytes written, and forwards them if there is an output.</summary>
internal sealed class CountingStream(IBufferWriter<byte>? output) : Stream
{
    public long Written { get; private set; }

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => Written;

    public override long Position
    {
        get => Written;
        set => throw new NotSupportedException();
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        output?.Write(buffer);
        Written += buffer.Length;
    }

    public override void Flush()
    {
        // The owner of the output flushes it.
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();
}
