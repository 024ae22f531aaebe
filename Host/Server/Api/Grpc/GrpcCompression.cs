using System.Buffers;
using System.IO.Compression;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Persistence;
using ActorEtcd.Wire;

namespace ActorEtcd.Host.Server.Api.Grpc;

/// <summary>gzip, the one compression that gRPC clients use.</summary>
internal static class GrpcCompression
{
    public const string Gzip = "gzip";

    /// <summary>
    /// The message in an array of the shared pool. <paramref name="length"/> is negative when it would be longer than
    /// <paramref name="maxBytes"/>, whatever the compressed bytes claim.
    /// </summary>
    /// <exception cref="GrpcStatusException">The payload is truncated or corrupt, or has trailing bytes.</exception>
    public static byte[] Inflate(in ReadOnlySequence<byte> payload, int maxBytes, out int length)
    {
        maxBytes = Math.Min(maxBytes, Array.MaxLength);
        byte[] output = BufferPool.Rent((int)Math.Min(Math.Max(payload.Length * 4, 1024), maxBytes));
        try
        {
            using var source = new CompressedInput(payload);
            using var gzip = new GZipStream(source, CompressionMode.Decompress);
            length = 0;
            for (int read = -1; read != 0 && length < maxBytes; length += read)
            {
                if (length == output.Length)
                {
                    output = Grow(output, maxBytes);
                }

                read = gzip.Read(output, length, Math.Min(output.Length, maxBytes) - length);
            }

            if (length == maxBytes && gzip.ReadByte() >= 0)
            {
                length = -1;
                return output;
            }

            return source.IsCompleteGzip ? output : throw new InvalidDataException("the gzip data is truncated or has trailing bytes");
        }
        catch (InvalidDataException error)
        {
            BufferPool.Return(output);
            throw new GrpcStatusException(StatusCode.Internal, $"grpc: failed to decompress the message: {error.Message}");
        }
    }

    public static ReadOnlyMemory<byte> Deflate(ReadOnlySpan<byte> message)
    {
        var output = new MemoryStream();
        using (var gzip = new GZipStream(output, CompressionLevel.Fastest, leaveOpen: true))
        {
            gzip.Write(message);
        }

        return output.GetBuffer().AsMemory(0, (int)output.Length);
    }

    /// <summary>
    /// Compresses the pieces lazily. After each step the output holds all input so far, except a bounded remainder.
    /// The same pieces give the same bytes.
    /// </summary>
    public static IEnumerable<int> DeflateSteps(IEnumerable<ReadOnlyMemory<byte>> pieces, Stream output, int stepBytes)
    {
        using var gzip = new GZipStream(output, CompressionLevel.Fastest, leaveOpen: true);
        foreach (ReadOnlyMemory<byte> piece in pieces)
        {
            for (int start = 0; start < piece.Length; start += stepBytes)
            {
                int count = Math.Min(stepBytes, piece.Length - start);
                gzip.Write(piece.Span.Slice(start, count));
                yield return count;
            }
        }
    }

    private static byte[] Grow(byte[] array, int maxBytes)
    {
        byte[] larger = BufferPool.Rent((int)Math.Min(array.Length * 2L, maxBytes));
        array.CopyTo(larger, 0);
        BufferPool.Return(array);
        return larger;
    }
}
