using System.Buffers;
using System.Buffers.Binary;
using System.IO.Compression;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Specs.Host.Server.Api.Grpc;
using Xunit;

namespace ActorEtcd.Specs.Host.Fuzzing.Targets;

/// <summary>
/// gRPC messages, plain and in gzip, against a model that checks each gzip header and trailer itself (RFC 1952).
/// A part is the compression flag and the payload.
/// </summary>
internal sealed class GrpcFramingTarget : FuzzTarget
{
    private const int MessageBytesMax = 2048;

    public override IEnumerable<FuzzInput> Seeds(Random random)
    {
        byte[] text = [.. "a key, a value, and a value again"u8];
        byte[] gzip = CompressedInputSpec.Gzip(text);
        byte[] letters = [.. Enumerable.Range(0, 300).Select(_ => (byte)random.Next('a', 'h'))];
        yield return new("plain", [0, .. text], [0]);
        yield return new("stored", [1, .. CompressedInputSpec.Gzip(text, CompressionLevel.NoCompression)], [0, .. text]);
        yield return new("members", [1, .. gzip, .. GrpcCompression.Deflate(letters).Span]);
        yield return new("largest", [1, .. CompressedInputSpec.Gzip(new byte[MessageBytesMax])], [1, .. CompressedInputSpec.Gzip(letters)]);
        yield return new("optional fields", [.. (byte[])[1, .. gzip[..3], 4 | 8 | 16, .. gzip[4..10], 2, 0, 7, 7], .. "name\0comment\0"u8, .. gzip[10..]]);
    }

    public override byte[] Assemble(FuzzInput input)
        => Concat(input.Parts.Where(static part => part.Length > 0).Select(static part => GrpcTestClient.Frame(part.AsSpan(1), part[0])));

    public override bool Check(string kind, byte[] bytes)
    {
        List<string?> actual = Feed(bytes, FragmentBytes(bytes), static async pipe =>
        {
            List<string?> messages = [];
            var reader = new GrpcFrameReader();
            reader.Begin(pipe, MessageBytesMax, gzip: true);
            try
            {
                while (await reader.ReadAsync())
                {
                    messages.Add(Convert.ToHexString(reader.Payload.ToArray()));
                }
            }
            catch (GrpcStatusException)
            {
                messages.Add(null);
            }

            reader.End();
            return messages;
        });
        Assert.Equal(Messages(bytes), actual);
        return !actual.Contains(null);
    }

    /// <summary>The messages, and null where the input must be refused.</summary>
    private static List<string?> Messages(byte[] bytes)
    {
        List<string?> messages = [];
        while (bytes.Length > 0 && !messages.Contains(null))
        {
            long length = bytes.Length < 5 ? long.MaxValue : BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(1));
            if (bytes[0] > 1 || length > Math.Min(MessageBytesMax, bytes.Length - 5))
            {
                return [.. messages, null];
            }

            byte[] payload = bytes[5..(5 + (int)length)];
            byte[]? message = bytes[0] == 0 ? payload : Try<byte[], InvalidDataException>(() => Gunzip(payload));
            messages.Add(message is null ? null : Convert.ToHexString(message));
            bytes = bytes[(5 + payload.Length)..];
        }

        return messages;
    }

    private static byte[] Gunzip(byte[] gzip)
    {
        using var input = new ByteByByte(gzip);
        List<byte> output = [];
        do
        {
            SkipHeader(input, gzip);
            using var deflate = new DeflateStream(input, CompressionMode.Decompress, leaveOpen: true);
            byte[] member = new byte[MessageBytesMax + 1];
            member = member[..deflate.ReadAtLeast(member, member.Length, throwOnEndOfStream: false)];
            output.AddRange(member);
            Require(output.Count <= MessageBytesMax && input.Number(4) == Crc32(member) && input.Number(4) == member.Length);
        }
        while (input.Position < gzip.Length);
        return [.. output];
    }

    private static void SkipHeader(ByteByByte input, byte[] gzip)
    {
        int start = (int)input.Position;
        Require(input.Number(3) == 0x08_8B1F);
        long flags = input.Number(1);
        Require(flags < 32);
        _ = input.Number(6);
        for (long extra = (flags & 4) != 0 ? input.Number(2) : 0; extra > 0; extra--)
        {
            _ = input.Number(1);
        }

        for (long texts = long.PopCount(flags & (8 | 16)); texts > 0;)
        {
            texts -= input.Number(1) == 0 ? 1 : 0;
        }

        Require((flags & 2) == 0 || (Crc32(gzip[start..(int)input.Position]) & 0xFFFF) == input.Number(2));
    }

    private static uint Crc32(byte[] bytes)
    {
        uint crc = uint.MaxValue;
        for (int bit = 0; bit < bytes.Length * 8; bit++)
        {
            crc = (crc >> 1) ^ (((crc ^ (uint)(bytes[bit / 8] >> (bit % 8))) & 1) * 0xEDB8_8320);
        }

        return ~crc;
    }

    private static void Require(bool condition) => _ = condition ? 0 : throw new InvalidDataException();

    /// <summary>Keeps the decompressor from reading ahead, so that the position shows where its data ends.</summary>
    private sealed class ByteByByte(byte[] bytes) : MemoryStream(bytes)
    {
        public override bool CanSeek => false;

        public override int Read(byte[] buffer, int offset, int count) => base.Read(buffer, offset, 1);

        public long Number(int size)
        {
            Require(Position + size <= Length);
            return Enumerable.Range(0, size).Sum(index => (long)ReadByte() << (8 * index));
        }
    }
}
