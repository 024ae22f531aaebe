using ActorEtcd.Host.Client.Http2;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Net.Http2;

public sealed class OutputBufferSpec
{
    [Fact]
    public void Buffer_that_is_never_empty_keeps_only_what_is_left()
    {
        const int PartBytes = 1000;
        var buffer = new OutputBuffer(isShared: true);
        buffer.Append(new byte[PartBytes]);
        for (int part = 1; part < 10_000; part++)
        {
            byte[] next = new byte[PartBytes];
            Array.Fill(next, (byte)part);
            buffer.Append(next);
            buffer.Take(PartBytes);
            Assert.Equal(next, buffer.Left.ToArray());
            Assert.InRange(buffer.Count, PartBytes, 16 * PartBytes);
        }
    }
}
