using ActorEtcd.Wire;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Actors.Wire;

public sealed class VarintSpec
{
    [Fact]
    public void Number_of_every_bit_length_has_the_bytes_of_protobuf()
    {
        foreach (ulong value in Enumerable.Range(0, 64).SelectMany(static bit => new[] { (1UL << bit) - 1, 1UL << bit }).Append(ulong.MaxValue))
        {
            var expected = new byte[CodedOutputStream.ComputeUInt64Size(value)];
            using var reference = new CodedOutputStream(expected);
            reference.WriteUInt64(value);

            var written = new byte[Varint.Size(value)];
            Assert.Equal(expected.Length, Varint.Write(written, value));
            Assert.Equal(expected, written);

            ReadOnlySpan<byte> rest = written;
            Assert.Equal(value, Varint.Read(ref rest));
            Assert.True(rest.IsEmpty);
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("80")]
    [InlineData("8080808080808080808000")]
    public void Truncated_or_overlong_number_is_rejected(string hex)
    {
        ReadOnlySpan<byte> bytes = Convert.FromHexString(hex);
        Assert.False(Varint.TryRead(ref bytes, out _));
    }
}
