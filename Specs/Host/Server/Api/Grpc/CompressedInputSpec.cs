using System.Buffers;
using System.IO.Compression;
using ActorEtcd.Apply;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Wire;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Api.Grpc;

public sealed class CompressedInputSpec
{
    private const int BytesMax = 100_000;

    private static readonly byte[] Message = [.. "a key, a value, and a value again"u8];

    [Theory]
    [InlineData(CompressionLevel.NoCompression)]
    [InlineData(CompressionLevel.Optimal)]
    public void Gzip_cut_at_any_byte_is_refused(CompressionLevel level)
    {
        byte[] whole = Gzip(Message, level);

        Assert.Equal(Message, Inflate(whole));
        Assert.All(Enumerable.Range(0, whole.Length), cut => AssertRefused(whole[..cut]));
        Assert.All(Enumerable.Range(1, whole.Length - 1), cut => AssertRefused([.. whole, .. whole[..cut]]));
    }

    [Fact]
    public void Gzip_with_a_wrong_trailer_or_trailing_bytes_is_refused()
    {
        byte[] whole = Gzip(Message);

        Assert.All(Enumerable.Range(whole.Length - 8, 8), at => AssertRefused([.. whole[..at], (byte)~whole[at], .. whole[(at + 1)..]]));
        Assert.All(Enumerable.Range(0, 256), next => AssertRefused([.. whole, (byte)next]));
    }

    [Fact]
    public void Gzip_of_several_members_is_their_concatenation()
        => Assert.Equal([.. Message, .. Message], Inflate([.. Gzip(Message), .. Gzip(Message)])!);

    [Fact]
    public void Gzip_that_ends_near_the_decompressors_buffer_size_is_accepted()
        => Assert.All(Enumerable.Range(8192 - 40, 50), size => Assert.Equal(size, Inflate(Gzip(new byte[size], CompressionLevel.NoCompression))!.Length));

    [Fact]
    public void Gzip_inflates_up_to_the_limit_and_no_further()
    {
        Assert.Equal(BytesMax, Inflate(Gzip(new byte[BytesMax]))!.Length);
        Assert.Null(Inflate(Gzip(new byte[BytesMax + 1])));
        AssertRefused(Gzip(new byte[BytesMax])[..^1]);

        const int PowerOfTwo = 1 << 16;
        Assert.Equal(PowerOfTwo, GrpcCompression.Inflate(new ReadOnlySequence<byte>(Gzip(new byte[1 << 20])), PowerOfTwo, out _).Length);
    }

    [Fact]
    public void Deflated_v2_store_without_its_last_block_is_refused()
    {
        using var packed = new MemoryStream();
        using var deflate = new DeflateStream(packed, CompressionLevel.Fastest);
        deflate.Write(ActorEtcd.V2.V2StateCodec.Encode(ActorEtcd.V2.V2State.Initial));
        deflate.Flush();
        byte[] cut = packed.ToArray();
        deflate.Close();

        Assert.NotNull(ReplicatedStateCodec.Decode(StateWith(packed.ToArray())));
        Assert.Throws<MalformedMessageException>(() => ReplicatedStateCodec.Decode(StateWith(cut)));
    }

    internal static byte[] Gzip(byte[] bytes, CompressionLevel level = CompressionLevel.Optimal)
    {
        var output = new MemoryStream();
        using (var gzip = new GZipStream(output, level))
        {
            gzip.Write(bytes);
        }

        return output.ToArray();
    }

    private static byte[] StateWith(byte[] deflatedV2)
    {
        var bytes = new MemoryStream();
        using (var writer = new CodedOutputStream(bytes))
        {
            writer.WriteTag(9, WireFormat.WireType.LengthDelimited);
            writer.WriteBytes(ByteString.CopyFrom(deflatedV2));
        }

        return bytes.ToArray();
    }

    private static byte[]? Inflate(byte[] gzip)
    {
        byte[] output = GrpcCompression.Inflate(new ReadOnlySequence<byte>(gzip), BytesMax, out int length);
        return length < 0 ? null : output[..length];
    }

    private static void AssertRefused(byte[] gzip)
        => Assert.Equal(StatusCode.Internal, Assert.Throws<GrpcStatusException>(() => Inflate(gzip)).Status.Code);
}
