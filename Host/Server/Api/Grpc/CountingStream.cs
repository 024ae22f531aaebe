using System.Buffers;
using ActorEtcd.Wire;

namespace ActorEtcd.Host.Server.Api.Grpc;

/// <summary>Counts the bytes written, and forwards them if there is an output.</summary>
internal sealed class CountingStream(IBufferWriter<byte>? output) : SequentialStream(FileAccess.Write)
{
    public long Written { get; private set; }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        output?.Write(buffer);
        Written += buffer.Length;
    }
}
