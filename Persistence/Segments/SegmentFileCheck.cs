using System.Buffers;
using ActorEtcd.Persistence.Platform;
using ActorEtcd.Store;
using Microsoft.Win32.SafeHandles;

namespace ActorEtcd.Persistence.Segments;

/// <summary>Verifies a segment's file without loading it into memory.</summary>
internal static class SegmentFileCheck
{
    private const int ChunkBytes = 256 * 1024;

    /// <summary>
    /// Verifies the file on disk, after evicting it from the page cache. Throws <see cref="SegmentCorruptedException"/> or an I/O
    /// exception.
    /// </summary>
    public static void Verify(string path, SegmentInfo info)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        SystemCalls.DropCache(file);
        if (Checksum(path, file, info.Length) == info.Crc)
        {
            return;
        }

        // Read the file again to find the offset. If it is intact now, the corruption happened in transit and not on disk.
        SystemCalls.DropCache(file);
        var bytes = new byte[info.Length];
        FileBytes.ReadExactly(file, bytes);
        SegmentCheck.Verify(path, bytes, info);
    }

    public static uint Checksum(string path, SafeFileHandle file, int length)
    {
        var chunk = ArrayPool<byte>.Shared.Rent(Math.Min(length, ChunkBytes));
        try
        {
            var crc = 0u;
            for (var position = 0; position < length;)
            {
                var wanted = Math.Min(chunk.Length, length - position);
                var count = RandomAccess.Read(file, chunk.AsSpan(0, wanted), position);
                if (count == 0)
                {
                    throw new SegmentCorruptedException(path, position, $"truncated: expected {length} bytes");
                }

                crc = Crc32C.Append(crc, chunk.AsSpan(0, count));
                position += count;
            }

            return crc;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(chunk);
        }
    }
}
